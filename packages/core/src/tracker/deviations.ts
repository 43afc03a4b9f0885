import type { CidText } from '@cluster/interface'
import { nextTurn } from '@cluster/runtime'
import { isHeldMark, type PinLedger } from './ledger.ts'
import { MOVED_SHAPE, type Operation, type OperationsReader } from './operation.ts'

/**
 * How the IPFS of a peer differs from its allocations.
 * - `unchecked`: not pinned yet, but the content may be here, and may be the only copy.
 * - `fetching`: the content is not here, and is queued or being fetched.
 * - `failed`: the content is not here, and the last attempt failed.
 * - `no-space`: the last attempt failed because the content does not fit.
 * - `repairing`: pinned, but blocks are missing or corrupt, and the first repair has not ended.
 * - `damaged`: the same, and a repair has failed.
 * - `retained`: pinned although it is allocated to other peers, until they confirm their replicas.
 */
export const DEVIATIONS = ['unchecked', 'fetching', 'failed', 'no-space', 'repairing', 'damaged', 'retained'] as const
export type Deviation = (typeof DEVIATIONS)[number]

const CHUNK = 1_000

/** Lists the pins that deviate, in chunks. The cost depends on the operations, not on the pinset. */
export async function* listDeviations(
  operations: OperationsReader,
  ledger: PinLedger,
): AsyncIterable<readonly (readonly [CidText, Deviation])[]> {
  let chunk: [CidText, Deviation][] = []
  let seen = 0
  for (const operation of operations.values()) {
    const deviation = operation.kind === 'remote' ? await ofRemote(operation, ledger) : ofOther(operation)
    if (deviation !== undefined) chunk.push([operation.cid, deviation])
    if (++seen % CHUNK !== 0) continue
    if (chunk.length > 0) yield chunk
    chunk = []
    await nextTurn()
  }
  if (chunk.length > 0) yield chunk
}

async function ofRemote({ cid, isDamaged }: Operation, ledger: PinLedger): Promise<Deviation | undefined> {
  const mark = await ledger.get(cid)
  if (mark === undefined) return undefined
  if (isDamaged) return 'damaged'
  return isHeldMark(mark) ? 'retained' : 'unchecked'
}

function ofOther({ kind, shape, attempts, phase, errorCode, isDamaged }: Operation): Deviation | undefined {
  if (kind !== 'pin') return undefined
  if (isDamaged) return errorCode === undefined ? 'repairing' : 'damaged'
  if (shape === MOVED_SHAPE || errorCode === 'IPFS_UNREACHABLE') return 'unchecked'
  if (errorCode === 'IPFS_NO_SPACE') return 'no-space'
  if (phase === 'error') return 'failed'
  return attempts > 1 ? 'fetching' : 'unchecked'
}
