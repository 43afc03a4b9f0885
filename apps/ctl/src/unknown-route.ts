import { RestError } from '@cluster/rest-api/client'

/**
 * Whether the contacted peer lacks an operation. A Go peer lacks its route, and sends no `code`, unlike with a 404 from a
 * route that exists. A program that serves a part of `ClusterApi` lacks its handler.
 */
export const isUnknownRoute = (err: unknown): err is RestError =>
  err instanceof RestError &&
  (err.code === undefined ? [404, 405].includes(err.status) : err.code === 'NOT_IMPLEMENTED')

/**
 * Awaits an API call. If the contacted peer does not implement the route, replaces the 404 error with one that explains
 * the cause and suggests a fix.
 */
export async function requireRoute<T>(lack: string, call: Promise<T>): Promise<T> {
  try {
    return await call
  } catch (err) {
    if (!isUnknownRoute(err) || err.code !== undefined) throw err
    const why = `the contacted peer ${lack}: it is a Go peer or an older release. Upgrade it, or select another peer with --host`
    throw new RestError(err.status, why, undefined, { cause: err })
  }
}

/** Go peers do not count replicas. */
export const requireReplicaCounts = <T>(call: Promise<T>): Promise<T> => requireRoute('does not count replicas', call)

/** Go peers have no accounts. */
export const requireAccounts = <T>(call: Promise<T>): Promise<T> => requireRoute('has no accounts or named pins', call)

export const requireBuckets = <T>(call: Promise<T>): Promise<T> => requireRoute('has no buckets', call)

/** Go peers have no gateway. */
export const requireGateway = <T>(call: Promise<T>): Promise<T> => requireRoute('has no gateway', call)

/** What Go peers lack, for `requireRoute`. */
export const NO_HISTORY = 'keeps no history'
