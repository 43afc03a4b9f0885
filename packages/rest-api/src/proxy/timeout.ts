import { type AbortOptions, type Clock, ClusterError, parseGoDuration } from '@cluster/interface'
import type { Exchange } from './exchange.ts'

/**
 * A signal for the client's `timeout` parameter, applied to all calls to the cluster. An interrupted write may still
 * succeed. The error message is Kubo's, which clients recognize.
 */
export const timeoutOf = ({ parameters, res }: Exchange, clock: Clock): AbortOptions => {
  const text = parameters.text('timeout')
  if (text === undefined) return {}
  const ms = parseGoDuration(text)
  if (ms === undefined)
    return parameters.reject('timeout', `cannot be ${JSON.stringify(text)}: must be a duration, such as 30s`)
  const control = new AbortController()
  const timer = clock.schedule(ms, () =>
    control.abort(new ClusterError('IPFS_FAILED', { why: 'context deadline exceeded' })),
  )
  res.once('close', () => timer.cancel())
  return { signal: control.signal }
}
