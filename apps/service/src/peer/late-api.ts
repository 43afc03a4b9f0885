import { type ClusterApi, ClusterError } from '@cluster/interface'

export interface LateApi {
  readonly api: ClusterApi
  /** Forwards all further calls to `cluster`. */
  open(cluster: ClusterApi): void
}

/**
 * A placeholder API for the HTTP servers until the cluster peer exists. The servers must start early, because startup
 * can wait days for other peers and health checks need a response in the meantime. Before `open`, every call throws
 * STARTING, except for the methods in `own`.
 */
export function lateApi(own: Pick<ClusterApi, 'reloadConfig' | 'accounts' | 'gateway'> = {}): LateApi {
  const api: ClusterApi = Object.assign(Object.create(STARTING), own)
  return {
    api,
    open(cluster) {
      // Each method is resolved only once and then cached on `api`.
      const get = (_: object, name: string | symbol): unknown => {
        const member: unknown = Reflect.get(cluster, name, cluster)
        if (typeof member !== 'function') return member
        const value: unknown = member.bind(cluster)
        Object.defineProperty(api, name, { value })
        return value
      }
      Object.setPrototypeOf(api, new Proxy({}, { get }))
    },
  }
}

const STARTING = new Proxy(
  {},
  {
    get(_, name) {
      // This is read for every write request, also for those that a starting peer serves.
      if (name === 'isDistrusted') return false
      throw new ClusterError('STARTING', {})
    },
  },
)
