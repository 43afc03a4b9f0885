import type { Operations } from '@cluster/interface'
import {
  type AbortOptions,
  badRequest,
  type Clock,
  type GatewayInfo,
  hostRouter,
  type SiteAddress,
} from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import type { RestRequest } from '../http/rest-request.ts'
import { gatewayOf, type ServedCluster } from '../http/served-cluster.ts'
import type { Adapters } from './adapter-types.ts'
import { optionsOf } from './options.ts'
import { abandonUpload } from './upload-errors.ts'

function addressOf({ query }: RestRequest): SiteAddress {
  const { host, subdomain } = optionsOf(ROUTES.removeSite, query)
  if (host !== undefined && subdomain === undefined) return { host }
  if (subdomain !== undefined && host === undefined) return { subdomain }
  throw badRequest('a site is selected by either the parameter host or subdomain')
}

/**
 * Only the peer can tell whether a site has the gateway's own host, since accounts do not see each other's sites.
 * A gateway that serves only what is published serves CIDs on that host all the same.
 */
export async function gatewayInfo(cluster: ServedCluster, options: AbortOptions): Promise<GatewayInfo> {
  const info = { ...gatewayOf(cluster), checksContent: true }
  const host = URL.parse(info.url ?? '')?.hostname ?? ''
  if (info.isPublishedOnly || hostRouter(info.domains ?? [], host)(host).kind !== 'site') return info
  return (await cluster.gatewaySource?.resolveSite({ host }, options)) ? { ...info, isSiteHost: true } : info
}

/** Adapters for sites and takedowns. */
export function gatewayAdapters(api: Operations, clock: Clock) {
  return {
    setSite: ({ query, write }) => {
      const { name, isDryRun, ...address } = optionsOf(ROUTES.setSite, query)
      // An unset shell variable must not publish the site under another address.
      for (const parameter of ['host', 'label'])
        if (query.get(parameter) === '')
          throw badRequest(`parameter ${parameter} is empty: give it a value, or omit it`)
      if (name === undefined) throw badRequest('parameter name is required')
      return api.sites.set({ name, ...address }, { isDryRun, ...write })
    },
    removeSite: (request) => api.sites.remove(addressOf(request), request.write),
    importDenylist: async (request) => {
      const { params, stream, signal } = request
      try {
        return await api.takedowns.importList(params.name ?? '', stream, { signal, by: request })
      } catch (err) {
        await abandonUpload(request, clock)
        throw err
      }
    },
  } satisfies Partial<Adapters>
}
