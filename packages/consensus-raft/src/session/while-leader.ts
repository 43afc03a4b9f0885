import { type AbortOptions, ClusterError, type PeerId } from '@cluster/interface'
import type { Membership } from './membership.ts'

/**
 * Calls the leader, and fails with RPC_LOST as soon as another peer becomes the leader. Without this, a call to a
 * leader whose host has died would hang for the many seconds that the connection still looks alive.
 */
export async function whileLeader<T>(
  membership: Pick<Membership, 'leader' | 'onLook'>,
  leader: PeerId,
  { signal }: AbortOptions,
  call: (options: { signal: AbortSignal }) => Promise<T>,
): Promise<T> {
  const control = new AbortController()
  const onAbort = () => control.abort(signal?.reason)
  if (signal?.aborted) onAbort()
  signal?.addEventListener('abort', onAbort, { once: true })
  const unwatch = membership.onLook(() => {
    const now = membership.leader()
    if (now === undefined || now === leader) return
    const why = `it did not reply, and ${now} is now the leader`
    control.abort(new ClusterError('RPC_LOST', { peer: leader, method: 'Consensus', why }))
  })
  try {
    return await call({ signal: control.signal })
  } finally {
    unwatch()
    signal?.removeEventListener('abort', onAbort)
  }
}
