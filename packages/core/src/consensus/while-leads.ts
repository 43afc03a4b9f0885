import { type AbortOptions, ClusterError, type PeerId } from '@cluster/interface'
import type { Membership } from './membership.ts'

/**
 * Calls the leader. If its machine has vanished, no answer comes, and the connection still looks alive for many
 * seconds. So the call ends with RPC_LOST as soon as another peer leads.
 */
export async function whileLeads<T>(
  membership: Pick<Membership, 'leader' | 'onLook'>,
  leader: PeerId,
  { signal }: AbortOptions,
  ask: (options: { signal: AbortSignal }) => Promise<T>,
): Promise<T> {
  const control = new AbortController()
  const leave = () => control.abort(signal?.reason)
  if (signal?.aborted) leave()
  signal?.addEventListener('abort', leave, { once: true })
  const unwatch = membership.onLook(() => {
    const now = membership.leader()
    if (now === undefined || now === leader) return
    const why = `it has not answered, and ${now} leads by now`
    control.abort(new ClusterError('RPC_LOST', { peer: leader, method: 'Consensus', why }))
  })
  try {
    return await ask({ signal: control.signal })
  } finally {
    unwatch()
    signal?.removeEventListener('abort', leave)
  }
}
