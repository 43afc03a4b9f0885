import {
  type Clock,
  ClusterError,
  type IpfsConnector,
  type Logger,
  type Pin,
  type ReplicaSource,
} from '@cluster/interface'
import type { TrackerDeps } from './deps.ts'
import type { Run } from './operation.ts'
import { recordProgress } from './run.ts'

export interface RepairDeps extends Pick<TrackerDeps, 'onRepair'> {
  ipfs: Pick<IpfsConnector, 'readBack'>
  copiesOf: (pin: Pin) => ReplicaSource
  clock: Clock
  logger: Logger
}

/**
 * Reads all blocks of a pin and refetches the lost ones. On failure, throws CONTENT_DAMAGED, which names the remedy.
 */
export async function repairBlocks(
  { ipfs, copiesOf, clock, logger, onRepair }: RepairDeps,
  pin: Pin,
  run: Run,
  signal: AbortSignal,
): Promise<void> {
  const { cid } = pin
  if (run.isOffline) throw new ClusterError('CONTENT_NOT_HERE', { cid })
  const onProgress = (progress: { blocks: number | undefined; bytes: number | undefined }) =>
    recordProgress(run, progress, clock)
  const found = await ipfs.readBack?.(pin, { isWhole: true, copiesOf: copiesOf(pin), onProgress, signal })
  if (found === undefined) return
  const { bad, repaired = found.mended, why } = found
  onRepair?.(cid, { repaired, bad })
  if (repaired > 0) logger.info('refetched blocks that IPFS had lost', { cid, blocks: repaired })
  if (bad > 0) throw new ClusterError('CONTENT_DAMAGED', { cid, blocks: bad, why })
}
