import { hash, randomBytes, timingSafeEqual } from 'node:crypto'
import { scanTokens, TIME_MAX, type TokenRecord } from '@cluster/accounts'
import {
  type AbortOptions,
  type AccessToken,
  ADMIN_ACCOUNT,
  type ChangeOptions,
  ClusterError,
  type NewAccessToken,
  SCOPES,
  TOKEN_PREFIX,
  type TokenOptions,
} from '@cluster/interface'
import { logAccountChange } from '../common/log-lines.ts'
import type { AccountDeps } from './deps.ts'

/** A peer that has been out of sync for longer accepts no tokens. An election takes a few seconds. */
export const STALE_MAX_MS = 30_000
const LABEL_MAX = 200

const ID = /^[0-9a-f]{16}$/
const TOKEN = new RegExp(`^${TOKEN_PREFIX}([0-9a-f]{16})_[0-9a-f]{64}$`)

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })
const withoutHash = ({ hash: _, ...token }: TokenRecord): AccessToken => token

export function authenticate({ store, consensus, clock }: AccountDeps, text: string): AccessToken {
  const id = TOKEN.exec(text)?.[1]
  if (id === undefined || consensus.accountLog === undefined)
    throw new ClusterError('TOKEN_INVALID', { why: 'unknown' })
  const { ageMs = Number.POSITIVE_INFINITY } = consensus.stateAge()
  if (ageMs > STALE_MAX_MS || consensus.divergence() !== undefined)
    throw new ClusterError('TOKENS_SUSPENDED', { limitMs: STALE_MAX_MS })
  const token = store.tables.token(id)
  if (token === undefined || !timingSafeEqual(hash('sha256', text, 'buffer'), Buffer.from(token.hash, 'hex')))
    throw new ClusterError('TOKEN_INVALID', { why: 'unknown' })
  const account = store.tables.account(token.account)
  if (token.revokedAt !== undefined || account === undefined || account.isClosed)
    throw new ClusterError('TOKEN_INVALID', { why: 'revoked' })
  if (token.expiresAt !== undefined && token.expiresAt <= clock.now())
    throw new ClusterError('TOKEN_INVALID', { why: 'expired' })
  return withoutHash(token)
}

export async function listTokens(
  deps: AccountDeps,
  account: string | undefined,
  options: AbortOptions,
): Promise<readonly AccessToken[]> {
  const tokens = (await Array.fromAsync(scanTokens(deps.store.rows, options))).flat()
  return tokens
    .filter((token) => account === undefined || token.account === account)
    .sort((a, b) => a.createdAt - b.createdAt)
    .map(withoutHash)
}

export async function createToken(
  deps: AccountDeps,
  wanted: TokenOptions,
  options: ChangeOptions,
): Promise<NewAccessToken> {
  const { store, clock } = deps
  const { account, label = '' } = wanted
  const createdAt = Math.round(clock.now())
  const expiresAt = wanted.expiresAt === undefined ? undefined : Math.round(wanted.expiresAt)
  const scopes = SCOPES.filter((scope) => wanted.scopes.includes(scope))
  if (scopes.length === 0 || wanted.scopes.some((scope) => !SCOPES.includes(scope)))
    throw badRequest(`invalid scopes ${JSON.stringify(wanted.scopes.join())}: give one or more of ${SCOPES.join(', ')}`)
  if (label.length > LABEL_MAX)
    throw badRequest(`the label has ${label.length} characters: the maximum is ${LABEL_MAX}`)
  if (expiresAt !== undefined && !(expiresAt > createdAt && expiresAt <= TIME_MAX))
    throw badRequest('the expiry of a token must be in the future, and before the year 10000')
  if (account === ADMIN_ACCOUNT)
    throw badRequest(
      `the built-in account "${ADMIN_ACCOUNT}" has no tokens: give another account a token with the scope admin`,
    )
  store.writableLog()
  await deps.policy.catchUp(options)
  store.account(account)
  const id = randomBytes(8).toString('hex')
  const token = `${TOKEN_PREFIX}${id}_${randomBytes(32).toString('hex')}`
  const created = { id, account, label, scopes, createdAt, expiresAt }
  await store.commit({ type: 'token', token: { ...created, hash: hash('sha256', token) } }, options)
  logAccountChange(deps, 'token created', { account, token: id, scopes }, options)
  return { ...created, token }
}

/** Also accepts the token itself, so that a leaked one can be revoked. Errors and logs never repeat its secret. */
export async function revokeToken(deps: AccountDeps, given: string, options: ChangeOptions): Promise<AccessToken> {
  const { store, clock } = deps
  const id = given.startsWith(TOKEN_PREFIX) ? given.slice(TOKEN_PREFIX.length, TOKEN_PREFIX.length + 16) : given
  await deps.policy.catchUp(options)
  const token = ID.test(id) ? store.tables.token(id) : undefined
  if (token === undefined) throw new ClusterError('TOKEN_NOT_FOUND', { id: id.slice(0, 20) })
  await store.commit({ type: 'revoke', id, at: Math.round(clock.now()) }, options)
  logAccountChange(deps, 'token revoked', { account: token.account, token: id }, options)
  return withoutHash(store.tables.token(id) ?? token)
}
