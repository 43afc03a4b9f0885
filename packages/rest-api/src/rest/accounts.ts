import type { Operations } from '@cluster/interface'
import {
  type AccountView,
  ADMIN_ACCOUNT,
  badRequest,
  type ChangeOptions,
  type Clock,
  ClusterError,
  contentPath,
  isClusterError,
  isPathNamespace,
  type RequestApi,
  SCOPES,
} from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import type { Credentials } from '../http/authentication.ts'
import { isAdministrator } from '../http/authorization.ts'
import { parseCidText, parseIpfsPath } from '../http/ids.ts'
import { metadataOf } from '../http/pin-options.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { notImplemented, type ServedCluster } from '../http/served-cluster.ts'
import { WriteParameters } from '../http/write-parameters.ts'
import type { Adapters } from './adapter-types.ts'
import { bodyOf } from './json-body.ts'
import { optionsOf } from './options.ts'
import { requestedPinOptions } from './requested-pin-options.ts'

const nameOf = ({ params }: RestRequest): string => params.account ?? ''

/** A request that ends its own token must not be cancelled by that. */
export const writeOf = (request: RestRequest, endsOwnToken: boolean): ChangeOptions =>
  endsOwnToken ? { by: request } : request.write

/** Adapters with which administrators manage accounts. */
export function accountAdapters(api: Operations) {
  const setSuspended = (request: RestRequest, isSuspended: boolean) => {
    const name = nameOf(request)
    return api.accounts.setSuspended(name, isSuspended, writeOf(request, request.token?.account === name))
  }
  return {
    createAccount: async (request) => {
      const { name, quota = {} } = await bodyOf(ROUTES.createAccount, request)
      const limits = Object.entries(quota).filter(([, limit]) => limit !== null)
      return api.accounts.create(name, Object.fromEntries(limits), request.write)
    },
    setQuota: async (request) =>
      api.accounts.setQuota(nameOf(request), (await bodyOf(ROUTES.setQuota, request)).quota, request.write),
    removeAccount: (request) =>
      api.accounts.remove(nameOf(request), {
        ...optionsOf(ROUTES.removeAccount, request.query),
        ...writeOf(request, request.token?.account === nameOf(request)),
      }),
    suspendAccount: (request) => setSuspended(request, true),
    resumeAccount: (request) => setSuspended(request, false),
  } satisfies Partial<Adapters>
}

/** The CID that the `cid` or `path` parameter of a named pin selects. */
async function targetOf(api: Operations, { cid, path }: { cid?: string; path?: string }, signal: AbortSignal) {
  if (cid && !path) return { cid: parseCidText(cid), path: undefined }
  if (cid || !path) throw badRequest('a named pin needs either the parameter cid or path')
  const parsed = pathOf('path', path)
  return { cid: await api.resolve(parsed, { signal, searches: true }), path: parsed }
}

export function pathOf(parameter: string, path: string): string {
  const [, namespace = '', ...rest] = (contentPath(path) ?? '').split('/')
  if (!isPathNamespace(namespace))
    throw badRequest(`parameter ${parameter} invalid: ${JSON.stringify(path)} is not a path such as /ipfs/CID/a`)
  return parseIpfsPath(namespace, rest.join('/'))
}

/** Adapters for the pin requests of `view`. Without a view, they serve an administrator, who sees all accounts. */
export function requestAdapters(
  cluster: ServedCluster,
  api: Operations,
  view: AccountView | undefined,
  clock: Clock,
  credentials: Credentials,
) {
  const requestsOf = (account: string): RequestApi =>
    (cluster.viewOf?.(account, SCOPES) ?? notImplemented('viewOf')).requests
  /** Runs `act` in the account that owns the request with the id in the path. */
  const withOwner = async <T>(request: RestRequest, act: (requests: RequestApi, id: string) => Promise<T>) => {
    const { id = '' } = request.params
    if (view !== undefined) return act(view.requests, id)
    const accounts = await api.accounts.list({ signal: request.signal })
    for (const account of new Set([ADMIN_ACCOUNT, ...accounts.map(({ name }) => name)])) {
      try {
        return await act(requestsOf(account), (await requestsOf(account).get(id)).id)
      } catch (err) {
        if (!isClusterError(err, 'REQUEST_NOT_FOUND')) throw err
      }
    }
    throw new ClusterError('REQUEST_NOT_FOUND', { id })
  }
  return {
    whoAmI: async ({ user = '', token, signal }) => ({
      user,
      isAdministrator: isAdministrator({ token }),
      areAccountsEnabled: credentials.areAccountsEnabled(),
      scopes: token === undefined || isAdministrator({ token }) ? SCOPES : token.scopes,
      token,
      account: await view?.requests.account({ signal }),
    }),
    requests: ({ query, signal }) => {
      const { cids, ...others } = optionsOf(ROUTES.requests, query)
      const wanted = { ...others, cids: cids?.map(parseCidText), metadata: metadataOf(query) }
      return view?.requests.list(wanted, { signal }) ?? api.accounts.requests(wanted, { signal })
    },
    request: (request) => withOwner(request, (requests, id) => requests.get(id, { signal: request.signal })),
    removeRequest: (request) => withOwner(request, (requests, id) => requests.remove(id, request.write)),
    setNamedPin: async (request) => {
      const { name = '' } = request.params
      const options = await requestedPinOptions(request, clock, new WriteParameters(ROUTES.setNamedPin.query))
      if (options.name !== '' && options.name !== name)
        throw badRequest(`parameter name differs from the name in the path: ${JSON.stringify(options.name)}`)
      const { keep, isConfirmed, follow, ...target } = optionsOf(ROUTES.setNamedPin, request.query)
      const requests = view?.requests ?? requestsOf(ADMIN_ACCOUNT)
      if (follow !== undefined) {
        if (target.cid || target.path) throw badRequest('parameter follow takes the path itself: omit cid and path')
        return requests.follow(pathOf('follow', follow), { ...options, name }, { keep, isConfirmed, ...request.write })
      }
      const { cid, path } = await targetOf(view ?? api, target, request.signal)
      return requests.set({ ...options, name, cid }, { keep, isConfirmed, path, ...request.write })
    },
  } satisfies Partial<Adapters>
}
