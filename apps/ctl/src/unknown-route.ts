import { RestError } from '@cluster/rest-api/client'

/** Whether the peer lacks a route, as Go peers and earlier releases do. Errors of a known route have a code. */
export const isUnknownRoute = (err: unknown): err is RestError =>
  err instanceof RestError && [404, 405].includes(err.status) && err.code === undefined

/** Awaits a call. Replaces the bare 404 of a peer that lacks its route by the cause and the fix. */
export async function needingRoute<T>(lack: string, call: Promise<T>): Promise<T> {
  try {
    return await call
  } catch (err) {
    if (!isUnknownRoute(err)) throw err
    const why = `the contacted peer ${lack}: it is a Go peer or an older release. Upgrade it, or name another with --host`
    throw new RestError(err.status, why, undefined, { cause: err })
  }
}

export const needingReplicaCounts = <T>(call: Promise<T>): Promise<T> => needingRoute('does not count replicas', call)

export const NO_HISTORY = 'keeps no history'
