import {
  type AccessToken,
  badRequest,
  ClusterError,
  millisOf,
  parseTypedTime,
  TOKEN_PREFIX,
  type TokenOptions,
} from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { isAdministrator } from '../http/authorization.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { accountsOf, notImplemented, type ServedCluster } from '../http/served-cluster.ts'
import { writeOf } from './accounts.ts'
import type { Adapters } from './adapter-types.ts'
import { bodyOf } from './json-body.ts'
import { optionsOf } from './options.ts'

interface CommonBody {
  readonly account?: string | undefined
  readonly label?: string | undefined
  readonly expires_at?: string | null | undefined
}

/** Keeps an administrator's token from extending its own life through a new one. */
function requireWeaker({ scopes, expiresAt = Number.POSITIVE_INFINITY }: TokenOptions, creator: AccessToken): void {
  const denied = (why: string) => new ClusterError('ACCESS_DENIED', { why })
  if (scopes.includes('admin')) throw denied('an access token cannot create one with the scope "admin": use a password')
  if (creator.expiresAt !== undefined && expiresAt > creator.expiresAt)
    throw denied(
      `the new token would outlive the one that creates it: let it expire by ${new Date(creator.expiresAt).toISOString()}`,
    )
}

function commonOptions({ token }: RestRequest, { account = token?.account, expires_at: expiry, ...rest }: CommonBody) {
  if (account === undefined) throw badRequest('account is missing: name the account that the token is for')
  return { ...rest, account, expiresAt: typeof expiry === 'string' ? expiryOf(expiry) : undefined }
}

async function tokenOptionsOf(request: RestRequest): Promise<TokenOptions> {
  const { scopes, ...body } = await bodyOf(ROUTES.createToken, request)
  const wanted = { ...commonOptions(request, body), scopes }
  if (request.token !== undefined && isAdministrator(request)) requireWeaker(wanted, request.token)
  return wanted
}

function expiryOf(text: string): number {
  const time = parseTypedTime(text, 'utc')
  if (typeof time === 'bigint') return millisOf(time)
  throw badRequest(`expires_at: ${JSON.stringify(text)} is not a time such as 2030-12-31 or 2030-12-31T23:59:59Z`)
}

/** Adapters for access tokens. They use no view, even for an account, since the caller's token limits them. */
export function tokenAdapters(cluster: ServedCluster) {
  const tokens = ({ token }: RestRequest) => (accountsOf(cluster) ?? notImplemented('accounts')).tokensFor(token)
  const issuer = (request: RestRequest) => {
    request.setHeader('cache-control', 'no-store')
    return tokens(request)
  }
  return {
    tokens: (request) =>
      tokens(request).list(optionsOf(ROUTES.tokens, request.query).account, { signal: request.signal }),
    createToken: async (request) => {
      const wanted = await tokenOptionsOf(request)
      return issuer(request).create(wanted, request.write)
    },
    createS3Key: async (request) => {
      const wanted = await tokenOptionsOf(request)
      return issuer(request).createS3Key(wanted, request.write)
    },
    createUploadToken: async (request) => {
      const { max_bytes: maxBytes, publish, ...body } = await bodyOf(ROUTES.createUploadToken, request)
      return issuer(request).create({ ...commonOptions(request, body), maxBytes, publish }, request.write)
    },
    revokeToken: (request) => {
      const { id = '' } = request.params
      if (id.startsWith(TOKEN_PREFIX)) throw badRequest('a token is revoked by its ID, not by the token itself')
      return tokens(request).revoke(id, writeOf(request, request.token?.id === id))
    },
  } satisfies Partial<Adapters>
}
