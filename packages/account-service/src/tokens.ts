import { hash, randomBytes, timingSafeEqual } from 'node:crypto'
import { scanTemporaryTokens, scanTokens, type TokenRecord } from '@cluster/accounts'
import {
  type AbortOptions,
  type AccessToken,
  type ChangeOptions,
  ClusterError,
  type NewAccessToken,
  TOKEN_PREFIX,
  type TokenApi,
  type TokenOptions,
  type UploadTokenOptions,
} from '@cluster/interface'
import { logAccountChange } from '@cluster/peer-kit'
import type { AccountDeps } from './deps.ts'
import { manages, permittedAccount, planToken } from './token-rights.ts'
import type { TokenUses } from './token-uses.ts'

/** A peer that has been out of sync for longer accepts no tokens. An election takes a few seconds. */
export const STALE_MAX_MS = 30_000

const ID = /^[0-9a-f]{16}$/
const TOKEN = new RegExp(`^${TOKEN_PREFIX}([0-9a-f]{16})_[0-9a-f]{64}$`)

const publicToken = ({ hash: _, usedBy: __, ancestors, ...token }: TokenRecord): AccessToken =>
  ancestors === undefined ? token : { ...token, parent: ancestors.at(-1) }

/** An upload token stays valid while its upload runs. The log decides whether another upload may start. */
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
  if (store.tables.revokedAt(token) !== undefined || account === undefined || account.isClosed)
    throw new ClusterError('TOKEN_INVALID', { why: 'revoked' })
  if (token.expiresAt !== undefined && token.expiresAt <= clock.now())
    throw new ClusterError('TOKEN_INVALID', { why: 'expired' })
  if (account.suspendedAt !== undefined) throw new ClusterError('ACCOUNT_SUSPENDED', { account: account.name })
  return publicToken(token)
}

/** The tokens that the holder of one token may manage or, without `holder`, all tokens. */
export class Tokens implements TokenApi {
  readonly #deps: AccountDeps
  readonly #uses: TokenUses
  readonly #holder: TokenRecord | undefined

  constructor(deps: AccountDeps, uses: TokenUses, holder?: AccessToken) {
    this.#deps = deps
    this.#uses = uses
    this.#holder = holder && deps.store.tables.token(holder.id)
    if (holder !== undefined && this.#holder === undefined) throw new ClusterError('TOKEN_INVALID', { why: 'unknown' })
  }

  async list(wanted?: string, options: AbortOptions = {}): Promise<readonly AccessToken[]> {
    const { store, policy, whenReadable } = this.#deps
    const account = permittedAccount(this.#holder, wanted)
    await whenReadable(options)
    if (account !== undefined && store.find(account) === undefined) {
      await policy.catchUp(options)
      store.account(account)
    }
    const found: AccessToken[] = []
    for (const scan of [scanTokens(store.rows, options), scanTemporaryTokens(store.rows, account, options)])
      for await (const tokens of scan)
        for (const token of tokens)
          if (token.account === (account ?? token.account) && manages(this.#holder, token))
            found.push(this.#shown(token))
    return found.sort((a, b) => a.createdAt - b.createdAt)
  }

  async create(wanted: TokenOptions | UploadTokenOptions, options: ChangeOptions = {}): Promise<NewAccessToken> {
    const { store, policy, clock } = this.#deps
    const planned = planToken(this.#holder, wanted, Math.round(clock.now()))
    const { account, scopes } = planned
    store.writableLog()
    await policy.catchUp(options)
    store.account(account)
    const id = randomBytes(8).toString('hex')
    const token = `${TOKEN_PREFIX}${id}_${randomBytes(32).toString('hex')}`
    const record = { id, ...planned, hash: hash('sha256', token) }
    await store.commit({ type: 'token', token: record }, options)
    logAccountChange(this.#deps, 'token created', { account, token: id, scopes }, options)
    return { ...publicToken(record), token }
  }

  /** Also accepts the token itself, so that a leaked one can be revoked. Errors and logs never repeat its secret. */
  async revoke(given: string, options: ChangeOptions = {}): Promise<AccessToken> {
    const { store, policy, clock } = this.#deps
    const id = given.startsWith(TOKEN_PREFIX) ? given.slice(TOKEN_PREFIX.length, TOKEN_PREFIX.length + 16) : given
    await policy.catchUp(options)
    const token = ID.test(id) ? store.tables.token(id) : undefined
    if (token === undefined || !manages(this.#holder, token))
      throw new ClusterError('TOKEN_NOT_FOUND', { id: id.slice(0, 20) })
    await store.commit({ type: 'revoke', id, at: Math.round(clock.now()) }, options)
    logAccountChange(this.#deps, 'token revoked', { account: token.account, token: id }, options)
    return this.#shown(store.tables.token(id) ?? token)
  }

  #shown(token: TokenRecord): AccessToken {
    const revokedAt = this.#deps.store.tables.revokedAt(token)
    return { ...publicToken(token), revokedAt, lastUsedAt: this.#uses.lastOf(token.id) }
  }
}
