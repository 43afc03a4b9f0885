import type { AbortOptions, StateReader } from '@cluster/interface'
import type { ReadRequest, ReadResult } from '@cluster/peer-kit/rpc'
import type { ReplicaChecker } from '@cluster/replica'

export interface OwnReplicaDeps {
  readonly state: Pick<StateReader, 'get'>
  readonly checker: Pick<ReplicaChecker, 'poll'>
}

/**
 * Checks this peer's replica before another is given up (docs/internals/replication.md#the-safety-invariant). It does
 * not wait for a long read: ask again while the result is `reading`.
 */
export async function readOwnReplica(
  { state, checker }: OwnReplicaDeps,
  { isWhole, ...pin }: ReadRequest,
  options: AbortOptions,
): Promise<ReadResult> {
  const stored = await state.get(pin.cid)
  const poll = (depth: 'root' | 'path' | 'whole') => checker.poll(pin, { ...options, depth, priority: 'handover' })
  if (pin.maxDepth === 0) return replyOf(await poll('root'))
  // The two peers have different versions of the pin, so blocks may be missing for a good reason.
  if (stored !== undefined && pin.maxDepth !== stored.maxDepth) return 'unknown'
  if (!isWhole) return replyOf(await poll('path'))
  const whole = await poll('whole')
  if (whole === 'failed' || (whole !== 'reading' && !whole.isCached)) return replyOf(whole)
  // Reading a path notices a disk that has been replaced since the whole read was requested.
  const ofPath = replyOf(await poll('path'))
  return ofPath === 'intact' ? replyOf(whole) : ofPath
}

function replyOf(polled: Awaited<ReturnType<ReplicaChecker['poll']>>): ReadResult {
  const state = typeof polled === 'string' ? polled : polled.verdict
  return state === 'failed' || state === 'incomplete' ? 'unknown' : state
}
