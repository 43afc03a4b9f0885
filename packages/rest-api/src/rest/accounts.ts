import {
  type AccessToken,
  type AccountsApi,
  type AccountView,
  ADMIN_ACCOUNT,
  type ChangeOptions,
  type Clock,
  type ClusterApi,
  ClusterError,
  contentPath,
  errorText,
  isClusterError,
  isPathNamespace,
  type RequestApi,
  SCOPES,
  TOKEN_PREFIX,
  type TokenOptions,
} from '@cluster/interface'
import type * as z from 'zod'
import type { BODY_SCHEMAS } from '../contract/account-schemas.ts'
import { KEEP, NAMED_CID, NAMED_PATH, REMOVE_REQUESTS, TOKENS_ACCOUNT } from '../contract/parameters.ts'
import type { Credentials } from '../http/authentication.ts'
import { accountsOf, isAdministrator } from '../http/authorization.ts'
import { parseCidText, parseIpfsPath } from '../http/ids.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { parseBoolean } from './boolean-parameter.ts'
import type { Handlers } from './handler-types.ts'
import { integerOf } from './integer-parameter.ts'
import { parseRequestQuery } from './request-query.ts'
import { requestedPinOptions } from './requested-pin-options.ts'

const BODY_LIMIT = 64 * 1024

const badRequest = (why: string, cause?: unknown): ClusterError => new ClusterError('BAD_REQUEST', { why }, { cause })

const unsupported = (): never => {
  throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why: 'this peer does not support accounts' })
}

type Bodies = typeof BODY_SCHEMAS

/** Reads a JSON body. Unknown keys and query parameters are rejected: an ignored expiry or limit would grant too much. */
async function bodyOf<Name extends keyof Bodies>(request: RestRequest, name: Name): Promise<z.output<Bodies[Name]>> {
  const [parameter] = request.query.keys()
  if (parameter !== undefined) throw badRequest(`unknown parameter ${parameter}: this route takes a JSON body`)
  const text = new TextDecoder().decode(await request.body(BODY_LIMIT))
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch (err) {
    throw badRequest(`error decoding request body: ${errorText(err)}`, err)
  }
  // Imported on demand, so that the schemas are not loaded at startup.
  const { data, error } = (await import('../contract/account-schemas.ts')).BODY_SCHEMAS[name].safeParse(json)
  // The cast is safe: `data` is the output of the schema `name`.
  if (error === undefined) return data as z.output<Bodies[Name]>
  const problems = error.issues.map(({ path, message }) => [path.join('.'), message].filter(Boolean).join(': '))
  throw badRequest(`invalid request body: ${problems.join('; ')}`)
}

type ManagementRoute =
  | 'accounts'
  | 'account'
  | 'createAccount'
  | 'setQuota'
  | 'removeAccount'
  | 'tokens'
  | 'createToken'
  | 'revokeToken'

const nameOf = ({ params }: RestRequest): string => params.account ?? ''

/** A request that ends its own token must not be cancelled by that. */
const writeOf = (request: RestRequest, endsOwnToken: boolean): ChangeOptions =>
  endsOwnToken ? { by: request } : request.write

/** Keeps an access token from extending its own life through a new one (docs/security.md#when-access-ends). */
function requireWeaker({ scopes, expiresAt = Number.POSITIVE_INFINITY }: TokenOptions, creator: AccessToken): void {
  const denied = (why: string) => new ClusterError('ACCESS_DENIED', { why })
  if (scopes.includes('admin')) throw denied('an access token cannot create one with the scope "admin": use a password')
  if (creator.expiresAt !== undefined && expiresAt > creator.expiresAt)
    throw denied(
      `the new token would outlive the one that creates it: let it expire by ${new Date(creator.expiresAt).toISOString()}`,
    )
}

/** Handlers with which administrators manage accounts and tokens. */
export function accountHandlers(api: ClusterApi): Pick<Handlers, ManagementRoute> {
  const accounts = (): AccountsApi => accountsOf(api) ?? unsupported()
  return {
    accounts: ({ signal }) => accounts().list({ signal }),
    account: (request) => accounts().get(nameOf(request), { signal: request.signal }),
    createAccount: async (request) => {
      const { name, quota = {} } = await bodyOf(request, 'NewAccount')
      const limits = Object.entries(quota).filter(([, limit]) => limit !== null)
      return accounts().create(name, Object.fromEntries(limits), request.write)
    },
    setQuota: async (request) =>
      accounts().setQuota(nameOf(request), (await bodyOf(request, 'QuotaChange')).quota, request.write),
    removeAccount: (request) =>
      accounts().remove(nameOf(request), {
        isForced: parseBoolean(request.query, REMOVE_REQUESTS),
        ...writeOf(request, request.token?.account === nameOf(request)),
      }),
    tokens: ({ query, signal }) => accounts().tokens(query.get(TOKENS_ACCOUNT.name) || undefined, { signal }),
    createToken: async (request) => {
      const { expires_at: expiry, ...others } = await bodyOf(request, 'TokenOptions')
      const token = { ...others, expiresAt: expiry ? Date.parse(expiry) : undefined }
      if (request.token !== undefined) requireWeaker(token, request.token)
      request.setHeader('cache-control', 'no-store')
      return accounts().createToken(token, request.write)
    },
    revokeToken: (request) => {
      const { id = '' } = request.params
      if (id.startsWith(TOKEN_PREFIX)) throw badRequest('a token is revoked by its ID, not by the token itself')
      return accounts().revokeToken(id, writeOf(request, request.token?.id === id))
    },
  }
}

/** The CID that the `cid` or `path` parameter of a named pin selects. */
async function targetOf(api: ClusterApi, { query, signal }: RestRequest): Promise<string> {
  const [cid, path] = [query.get(NAMED_CID.name), query.get(NAMED_PATH.name)]
  if (cid && !path) return parseCidText(cid)
  if (cid || !path) throw badRequest(`a named pin needs either the parameter ${NAMED_CID.name} or ${NAMED_PATH.name}`)
  const [, namespace = '', ...rest] = (contentPath(path) ?? '').split('/')
  if (!isPathNamespace(namespace))
    throw badRequest(`parameter ${NAMED_PATH.name} invalid: ${JSON.stringify(path)} is not a path such as /ipfs/CID/a`)
  return api.resolve(parseIpfsPath(namespace, rest.join('/')), { signal })
}

/** Handlers for the pin requests of `view`. Without a view, they serve an administrator, who sees all accounts. */
export function requestHandlers(
  api: ClusterApi,
  view: AccountView | undefined,
  clock: Clock,
  credentials: Credentials,
): Pick<Handlers, 'whoAmI' | 'requests' | 'request' | 'removeRequest' | 'setNamedPin'> {
  const requestsOf = (account: string): RequestApi => api.viewOf?.(account, SCOPES).requests ?? unsupported()
  /** Runs `act` in the account that owns the request with the id in the path. */
  const withOwner = async <T>(request: RestRequest, act: (requests: RequestApi, id: string) => Promise<T>) => {
    const { id = '' } = request.params
    if (view !== undefined) return act(view.requests, id)
    const accounts = await (accountsOf(api) ?? unsupported()).list({ signal: request.signal })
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
      const wanted = parseRequestQuery(query)
      return view?.requests.list(wanted, { signal }) ?? (accountsOf(api) ?? unsupported()).requests(wanted, { signal })
    },
    request: (request) => withOwner(request, (requests, id) => requests.get(id, { signal: request.signal })),
    removeRequest: (request) => withOwner(request, (requests, id) => requests.remove(id, request.write)),
    setNamedPin: async (request) => {
      const { name = '' } = request.params
      const options = await requestedPinOptions(request, clock)
      if (options.name !== '' && options.name !== name)
        throw badRequest(`parameter name differs from the name in the path: ${JSON.stringify(options.name)}`)
      const keep = integerOf(request.query, KEEP, 1)
      const cid = await targetOf(api, request)
      return (view?.requests ?? requestsOf(ADMIN_ACCOUNT)).set({ ...options, name, cid }, { keep, ...request.write })
    },
  }
}
