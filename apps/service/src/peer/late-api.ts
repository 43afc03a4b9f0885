import { type ClusterApi, ClusterError } from '@cluster/interface'

export interface LateApi {
  readonly api: ClusterApi
  /** Passes all further calls to this API. */
  open(cluster: ClusterApi): void
}

/**
 * The API for the HTTP servers while the cluster peer does not exist yet. The servers must run early, because a start
 * may wait for other peers for days, and health checks need an answer meanwhile. Before `open`, each call throws
 * STARTING, but for those of `own`.
 */
export function lateApi(own: Pick<ClusterApi, 'reloadConfig'> = {}): LateApi {
  const api: ClusterApi = Object.assign(Object.create(STARTING), own)
  return {
    api,
    open(cluster) {
      // Each method is looked up only once: then `api` has it.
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
    get() {
      throw new ClusterError('STARTING', {})
    },
  },
)
