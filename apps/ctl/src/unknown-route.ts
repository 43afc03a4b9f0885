import { RestError } from '@cluster/rest-api/client'

/** Whether the peer lacks a route, as Go peers and earlier releases do. Errors of a known route have a code. */
export const isUnknownRoute = (err: unknown): err is RestError =>
  err instanceof RestError && [404, 405].includes(err.status) && err.code === undefined

/** Awaits a call about replicas. Replaces the bare 404 of a peer that does not count them by the cause and the fix. */
export async function needingReplicaCounts<T>(call: Promise<T>): Promise<T> {
  try {
    return await call
  } catch (err) {
    if (!isUnknownRoute(err)) throw err
    const why =
      'the contacted peer does not count replicas: it is a Go peer or an older release. Upgrade it, or name another with --host'
    throw new RestError(err.status, why, undefined, { cause: err })
  }
}
