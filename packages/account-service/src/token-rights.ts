/** What the holder of a token may do with other tokens. Without a holder, the caller is an administrator. */

import { TIME_MAX, TOKEN_DEPTH_MAX, type TokenRecord } from '@cluster/accounts'
import {
  ADMIN_ACCOUNT,
  badRequest,
  ClusterError,
  SCOPES,
  type Scope,
  type TokenOptions,
  type UploadTokenOptions,
} from '@cluster/interface'

const LABEL_MAX = 200
const DAY_MS = 86_400_000
/** A revoked token is stored until it expires, so that no restore revives it. These limits keep that time finite. */
const DERIVED_LIFETIME = { defaultMs: 30 * DAY_MS, maxMs: 366 * DAY_MS, maxText: '366 days' }
const UPLOAD_LIFETIME = { defaultMs: 15 * 60_000, maxMs: DAY_MS, maxText: '24 hours' }

type Wanted = TokenOptions | UploadTokenOptions

const denied = (why: string): ClusterError => new ClusterError('ACCESS_DENIED', { why })
const isAdmin = ({ scopes }: TokenRecord): boolean => scopes.includes('admin')

/** The account that a call concerns, or undefined for all. Throws ACCESS_DENIED. */
export function permittedAccount(holder: TokenRecord | undefined, account: string | undefined): string | undefined {
  if (holder === undefined || isAdmin(holder)) return account
  if ((account ?? holder.account) === holder.account) return holder.account
  throw denied('only administrators can act in another account')
}

/**
 * Whether the holder may see and revoke a token. A token that was handed to a script or a contractor must not be able
 * to lock out the owner, so only one that an administrator issued with all scopes reaches beyond its descendants.
 */
export function manages(holder: TokenRecord | undefined, token: TokenRecord): boolean {
  if (holder === undefined || isAdmin(holder)) return true
  if (token.account !== holder.account || isAdmin(token)) return false
  if (token.id === holder.id || token.ancestors?.includes(holder.id)) return true
  return holder.ancestors === undefined && SCOPES.every((scope) => scope === 'admin' || holder.scopes.includes(scope))
}

/** Validates a new token, and fills in its defaults. Throws BAD_REQUEST, ACCESS_DENIED, SCOPE_MISSING. */
export function planToken(
  holder: TokenRecord | undefined,
  wanted: Wanted,
  createdAt: number,
): Omit<TokenRecord, 'id' | 'hash'> {
  const { account, label = '' } = wanted
  permittedAccount(holder, account)
  const rights = rightsOf(wanted)
  if (label.length > LABEL_MAX)
    throw badRequest(`the label has ${label.length} characters: the maximum is ${LABEL_MAX}`)
  if (account === ADMIN_ACCOUNT)
    throw badRequest(
      `the built-in account "${ADMIN_ACCOUNT}" has no tokens: give another account a token with the scope admin`,
    )
  // The tokens that an administrator's token issues to customers must survive its rotation.
  const ancestors = holder === undefined || isAdmin(holder) ? undefined : ancestorsBelow(holder, wanted)
  const lifetime = 'maxBytes' in wanted ? UPLOAD_LIFETIME : ancestors && DERIVED_LIFETIME
  const latest = holder?.expiresAt ?? Number.POSITIVE_INFINITY
  const given = wanted.expiresAt ?? (lifetime && Math.min(createdAt + lifetime.defaultMs, latest))
  const expiresAt = given === undefined ? undefined : Math.round(given)
  if (expiresAt !== undefined && !(expiresAt > createdAt && expiresAt <= TIME_MAX))
    throw badRequest(
      `the expiry of a token must be in the future, and before the year 10000: the peer's time is ${new Date(createdAt).toISOString()}`,
    )
  const end = expiresAt ?? Number.POSITIVE_INFINITY
  if (end > latest)
    throw denied(
      `the new token would outlive the one that creates it: let it expire by ${new Date(latest).toISOString()}`,
    )
  if (lifetime !== undefined && end > createdAt + lifetime.maxMs)
    throw badRequest(
      `the token would expire at ${new Date(end).toISOString()}: let it expire within ${lifetime.maxText}`,
    )
  return { account, label, ...rights, createdAt, expiresAt, ancestors }
}

/** An upload token has no scopes, so that code which knows nothing of `maxBytes` grants it nothing. */
function rightsOf(wanted: Wanted): Pick<TokenRecord, 'scopes' | 'maxBytes' | 'mayPublish'> {
  if ('maxBytes' in wanted) {
    const { maxBytes, publish } = wanted
    if (Number.isSafeInteger(maxBytes) && maxBytes > 0)
      return { scopes: [], maxBytes, ...(publish && { mayPublish: true }) }
    throw badRequest(`the size limit is ${maxBytes}, but must be an integer from 1`)
  }
  const scopes = SCOPES.filter((scope) => wanted.scopes.includes(scope))
  if (scopes.length === 0 || wanted.scopes.some((scope) => !SCOPES.includes(scope)))
    throw badRequest(`invalid scopes ${JSON.stringify(wanted.scopes.join())}: give one or more of ${SCOPES.join(', ')}`)
  return { scopes }
}

/** The scopes with which an upload token's one upload runs. A publisher can read its content from a gateway. */
export const scopesOfUpload = (mayPublish = false): readonly Scope[] => (mayPublish ? ['add', 'read'] : ['add'])

function ancestorsBelow({ id, scopes, ancestors = [] }: TokenRecord, wanted: Wanted): readonly string[] {
  const scope = ('maxBytes' in wanted ? scopesOfUpload(wanted.publish) : wanted.scopes).find(
    (each) => !scopes.includes(each),
  )
  if (scope !== undefined) throw new ClusterError('SCOPE_MISSING', { scope })
  if (ancestors.length < TOKEN_DEPTH_MAX) return [...ancestors, id]
  throw denied(`tokens can be nested ${TOKEN_DEPTH_MAX} levels deep: use one of the tokens that this one was made from`)
}
