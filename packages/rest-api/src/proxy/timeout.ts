import { type AbortOptions, type Clock, ClusterError, parseDuration } from '@cluster/interface'
import type { Exchange } from './exchange.ts'

/**
 * Returns a signal that is aborted when the duration in the client's `timeout` parameter has passed. The signal is
 * passed to every cluster call, but a write that it interrupts may still succeed. The error has the same message as in
 * Kubo, so that clients recognize it. `revoked` aborts the signal too.
 */
export const timeoutOf = (
  { parameters, res }: Exchange,
  clock: Clock,
  revoked: AbortSignal | undefined,
): AbortOptions => {
  const text = parameters.text('timeout')
  if (text === undefined) return revoked ? { signal: revoked } : {}
  const ms = parseDuration(text)
  if (ms === undefined)
    return parameters.reject('timeout', `cannot be ${JSON.stringify(text)}: must be a duration, such as 30s`)
  const control = new AbortController()
  const timer = clock.schedule(ms, () =>
    control.abort(new ClusterError('IPFS_FAILED', { why: 'context deadline exceeded' })),
  )
  res.once('close', () => timer.cancel())
  return { signal: revoked ? AbortSignal.any([control.signal, revoked]) : control.signal }
}
