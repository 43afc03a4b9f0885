import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type GatewayInfo,
  hostRouter,
  type SiteAddress,
} from '@cluster/interface'
import { ROUTES } from '../contract/routes.ts'
import type { CompleteApi } from '../http/complete-api.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { Handlers } from './handler-types.ts'
import { optionsOf } from './options.ts'
import { abandonUpload } from './upload-errors.ts'

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

function required(value: string | undefined, parameter: string): string {
  if (value === undefined) throw badRequest(`parameter ${parameter} is required`)
  return value
}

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
export async function gatewayInfo(api: CompleteApi, options: AbortOptions): Promise<GatewayInfo> {
  const info = { ...api.gateway(), checksContent: true }
  const host = URL.parse(info.url ?? '')?.hostname ?? ''
  if (info.isPublishedOnly || hostRouter(info.domains ?? [], host)(host).kind !== 'site') return info
  return (await api.isSiteHost(host, options)) ? { ...info, isSiteHost: true } : info
}

/** Handlers for sites and takedowns. */
export function gatewayHandlers(api: CompleteApi, clock: Clock) {
  return {
    sites: ({ signal }) => api.sites.list({ signal }),
    async *shares({ query, signal }) {
      yield (await api.sites.shares?.({ ...optionsOf(ROUTES.shares, query), signal })) ?? []
    },
    setSite: ({ query, write }) => {
      const { name, isDryRun, ...address } = optionsOf(ROUTES.setSite, query)
      // An unset shell variable must not publish the site under another address.
      for (const parameter of ['host', 'label'])
        if (query.get(parameter) === '')
          throw badRequest(`parameter ${parameter} is empty: give it a value, or omit it`)
      return api.sites.set({ name: required(name, 'name'), ...address }, { isDryRun, ...write })
    },
    removeSite: (request) => api.sites.remove(addressOf(request), request.write),
    grantHost: ({ query, write }) => {
      const { host, account } = optionsOf(ROUTES.grantHost, query)
      return api.sites.grant(required(host, 'host'), required(account, 'account'), write)
    },
    takedowns: ({ signal }) => api.takedowns.list({ signal }),
    blockPath: ({ query, write }) => {
      const { path, ...options } = optionsOf(ROUTES.blockPath, query)
      return api.takedowns.block(required(path, 'path'), { ...options, ...write })
    },
    unblockPath: ({ query, write }) =>
      api.takedowns.unblock(required(optionsOf(ROUTES.unblockPath, query).path, 'path'), write),
    importDenylist: async (request) => {
      const { params, stream, signal } = request
      try {
        return await api.takedowns.importList(params.name ?? '', stream, { signal, by: request })
      } catch (err) {
        await abandonUpload(request, clock)
        throw err
      }
    },
    removeDenylist: ({ params, write }) => api.takedowns.removeList(params.name ?? '', write),
  } satisfies Partial<Handlers>
}
