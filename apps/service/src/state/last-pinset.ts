import { existsSync } from 'node:fs'
import { cp, rm } from 'node:fs/promises'
import { levelStores, PinState } from '@cluster/core'
import { ClusterError, type Logger } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'

const NOTHING_LEFT =
  'run `ipfs-cluster-service state cleanup` (the old data is renamed, not deleted). Then join or start the other peers, or use `state restore` with a backup. ' +
  'Without either, start this peer: it keeps its content, and lists the CIDs in orphans.txt in its data directory, for `ipfs-cluster-ctl pin import`'

/**
 * Yields what `lines` reads from the stored pinset of a peer whose log or DAG is corrupt. It opens a copy, because
 * opening discards a corrupt pinset, which nothing could then rebuild. Throws DATA_DAMAGED if the pinset is lost too.
 */
export async function* fromLastPinset(
  path: string,
  logger: Logger,
  lines: (pinset: PinState) => AsyncIterable<string>,
): AsyncGenerator<string> {
  const copy = `${path}.export`
  const remove = () => rm(copy, { recursive: true, force: true })
  await remove()
  try {
    if (existsSync(path)) await cp(path, copy, { recursive: true })
    const pinset = await PinState.open({ stores: levelStores(copy), clock: systemClock, logger })
    try {
      if (pinset.appliedIndex() === 0) {
        const why = 'neither this pinset nor the data from which it is rebuilt can be read, so no pins can be exported'
        throw new ClusterError('DATA_DAMAGED', { file: path, offset: 0, why }, { fix: NOTHING_LEFT })
      }
      yield* lines(pinset)
    } finally {
      await pinset.close()
    }
  } finally {
    await remove()
  }
}
