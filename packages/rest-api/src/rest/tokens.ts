import {
  type AccessToken,
  type AccountsApi,
  ClusterError,
  millisOf,
  parseTypedTime,
  TOKEN_PREFIX,
  type TokenApi,
  type TokenOptions,
  type UploadTokenOptions,
} from '@cluster/interface'
import { ROUTES } from '../contract/routes.ts'
import { isAdministrator } from '../http/authorization.ts'
import { type CompleteApi, refuseAccounts } from '../http/complete-api.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { writeOf } from './accounts.ts'
import type { Handlers } from './handler-types.ts'
import { bodyOf } from './json-body.ts'
import { optionsOf } from './options.ts'

interface CommonBody {
  readonly account?: string | undefined
  readonly label?: string | undefined
  readonly expires_at?: string | null | undefined
}

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

/** Keeps an administrator's token from extending its own life through a new one. */
function requireWeaker({ scopes, expiresAt = Number.POSITIVE_INFINITY }: TokenOptions, creator: AccessToken): void {
  const denied = (why: string) => new ClusterError('ACCESS_DENIED', { why })
  if (scopes.includes('admin')) throw denied('an access token cannot create one with the scope "admin": use a password')
  if (creator.expiresAt !== undefined && expiresAt > creator.expiresAt)
    throw denied(
      `the new token would outlive the one that creates it: let it expire by ${new Date(creator.expiresAt).toISOString()}`,
    )
}

/** If a program's `AccountsApi` lacks `tokensFor`, only administrators manage tokens. */
function tokensOf(accounts: AccountsApi, { token }: RestRequest): TokenApi {
  if (accounts.tokensFor !== undefined) return accounts.tokensFor(token)
  if (!isAdministrator({ token })) throw new ClusterError('SCOPE_MISSING', { scope: 'admin' })
  return {
    list: (...args) => accounts.tokens(...args),
    create: (wanted, options) => ('scopes' in wanted ? accounts.createToken(wanted, options) : refuseAccounts()),
    revoke: (...args) => accounts.revokeToken(...args),
  }
}

function commonOptions({ token }: RestRequest, { account = token?.account, expires_at: expiry, ...rest }: CommonBody) {
  if (account === undefined) throw badRequest('account is missing: name the account that the token is for')
  return { ...rest, account, expiresAt: typeof expiry === 'string' ? expiryOf(expiry) : undefined }
}

function expiryOf(text: string): number {
  const time = parseTypedTime(text, 'utc')
  if (typeof time === 'bigint') return millisOf(time)
  throw badRequest(`expires_at: ${JSON.stringify(text)} is not a time such as 2030-12-31 or 2030-12-31T23:59:59Z`)
}

/** Handlers for access tokens. `api` is the whole cluster's even for an account, since the caller's token limits them. */
export function tokenHandlers(api: CompleteApi) {
  const tokens = (request: RestRequest) => tokensOf(api.accounts, request)
  const create = (request: RestRequest, wanted: TokenOptions | UploadTokenOptions) => {
    request.setHeader('cache-control', 'no-store')
    return tokens(request).create(wanted, request.write)
  }
  return {
    tokens: (request) =>
      tokens(request).list(optionsOf(ROUTES.tokens, request.query).account, { signal: request.signal }),
    createToken: async (request) => {
      const { scopes, ...body } = await bodyOf(ROUTES.createToken, request)
      const wanted = { ...commonOptions(request, body), scopes }
      if (request.token !== undefined && isAdministrator(request)) requireWeaker(wanted, request.token)
      return create(request, wanted)
    },
    createUploadToken: async (request) => {
      const { max_bytes: maxBytes, ...body } = await bodyOf(ROUTES.createUploadToken, request)
      return create(request, { ...commonOptions(request, body), maxBytes })
    },
    revokeToken: (request) => {
      const { id = '' } = request.params
      if (id.startsWith(TOKEN_PREFIX)) throw badRequest('a token is revoked by its ID, not by the token itself')
      return tokens(request).revoke(id, writeOf(request, request.token?.id === id))
    },
  } satisfies Partial<Handlers>
}
