import type { Operations } from '@cluster/interface'
import { type Clock, ClusterError, type Pin, replicasIn, replicationOf } from '@cluster/interface'
import { REPLICA_TIMEOUTS, replicaPolls } from '@cluster/runtime'

interface WaitOptions {
  /** How many replicas to wait for. Default: one. */
  readonly copies?: number
  /** When the timeouts began. Pins of one request share it, so that their timeouts do not add up. */
  readonly start?: number
  /** A limit that also applies while a peer is pinning. */
  readonly maxMs?: number
  /** Called before the error if `maxMs` ends the wait for a pin that may still succeed. */
  readonly onPending?: () => void
  /** Asked once, if the pin is not held at once. True ends the wait without an error. */
  readonly isExempt?: () => Promise<boolean>
}

/**
 * Resolves once peers have pinned content that a client has stored in the proxied daemon. Until then, the daemon's
 * garbage collection can delete the only copy. Throws IPFS_FAILED if too few peers are going to pin it.
 */
export async function awaitReplicas(
  pin: Pin,
  { api, clock }: { readonly api: Operations; readonly clock: Clock },
  signal: AbortSignal,
  { copies = 1, start = clock.monotonic(), maxMs = Number.POSITIVE_INFINITY, onPending, isExempt }: WaitOptions = {},
): Promise<void> {
  for await (const poll of replicaPolls(clock, signal)) {
    const replicas = replicasIn(await api.status(pin.cid, { signal }), pin.timestamp)
    const { confirmed, required } = replicationOf(Math.max(copies, 1), replicas)
    if (confirmed >= required) return
    if (poll === 0 && (await isExempt?.())) return
    const waited = clock.monotonic() - start
    const timeouts = replicas.map(({ state }) => (state === 'pinned' ? 0 : REPLICA_TIMEOUTS[state]))
    if (waited >= Math.min(maxMs, Math.max(REPLICA_TIMEOUTS.failed, ...timeouts))) {
      if (waited >= maxMs && replicas.some(({ state }) => state === 'pinning' || state === 'queued')) onPending?.()
      const faults = replicas.map(({ name, state, error }) => `${name}: ${error || state}`).join('; ')
      const why =
        confirmed === 0
          ? `${pin.cid} is in the pinset, but no peer has pinned it (${faults}). Keep the original: garbage collection can delete its blocks`
          : `${pin.cid} is in the pinset, but has only ${confirmed} of ${required} required copies (${faults}). Keep the original until these peers are repaired`
      throw new ClusterError('IPFS_FAILED', { why })
    }
  }
}
