import { hash, randomBytes, timingSafeEqual } from 'node:crypto'
import { scanTemporaryTokens, scanTokens, type TokenRecord } from '@cluster/accounts'
import {
  type AbortOptions,
  type AccessToken,
  badRequest,
  type ChangeOptions,
  ClusterError,
  type NewAccessToken,
  type NewS3Key,
  SCOPES,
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

const ACCOUNT_SCOPES = SCOPES.filter((scope) => scope !== 'admin')

const ID = /^[0-9a-f]{16}$/
const TOKEN = new RegExp(`^${TOKEN_PREFIX}([0-9a-f]{16})_[0-9a-f]{64}$`)
const ACCESS_KEY_ID = /^IPFSC([0-9A-F]{16})$/

const accessKeyIdOf = (id: string): string => `IPFSC${id.toUpperCase()}`
const idOfAccessKey = (text: string): string | undefined => ACCESS_KEY_ID.exec(text)?.[1]?.toLowerCase()

const publicToken = ({ hash: _, usedBy: __, secret, ancestors, ...token }: TokenRecord): AccessToken => ({
  ...token,
  ...(ancestors !== undefined && { parent: ancestors.at(-1) }),
  ...(secret !== undefined && { accessKeyId: accessKeyIdOf(token.id) }),
})

const unknownToken = (): ClusterError => new ClusterError('TOKEN_INVALID', { why: 'unknown' })

/** Throws unless this peer has the token, and cannot have missed its revocation. */
function currentRecord({ store, consensus }: AccountDeps, id: string | undefined): TokenRecord {
  if (id === undefined || consensus.accountLog === undefined) throw unknownToken()
  const { ageMs = Number.POSITIVE_INFINITY } = consensus.stateAge()
  if (ageMs > STALE_MAX_MS || consensus.divergence() !== undefined)
    throw new ClusterError('TOKENS_SUSPENDED', { limitMs: STALE_MAX_MS })
  const token = store.tables.token(id)
  if (token === undefined) throw unknownToken()
  return token
}

function validToken({ store, accessClock }: AccountDeps, token: TokenRecord): AccessToken {
  const account = store.tables.account(token.account)
  if (store.tables.revokedAt(token) !== undefined || account === undefined || account.isClosed)
    throw new ClusterError('TOKEN_INVALID', { why: 'revoked' })
  if (token.expiresAt !== undefined && token.expiresAt <= accessClock.now())
    throw new ClusterError('TOKEN_INVALID', { why: 'expired' })
  if (account.suspendedAt !== undefined) throw new ClusterError('ACCOUNT_SUSPENDED', { account: account.name })
  return publicToken(token)
}

/** An upload token stays valid while its upload runs. The log decides whether another upload may start. */
export function authenticate(deps: AccountDeps, text: string): AccessToken {
  const token = currentRecord(deps, TOKEN.exec(text)?.[1])
  if (!timingSafeEqual(hash('sha256', text, 'buffer'), Buffer.from(token.hash, 'hex'))) throw unknownToken()
  return validToken(deps, token)
}

export function authenticateKey(deps: AccountDeps, accessKeyId: string): { token: AccessToken; secret: string } {
  const token = currentRecord(deps, idOfAccessKey(accessKeyId))
  if (token.secret === undefined) throw unknownToken()
  return { token: validToken(deps, token), secret: token.secret }
}

/** The secret has the prefix of a token, so that secret scanners find it, and `revoke` and its callers recognize it. */
function newCredential(secretBytes: number): { id: string; text: string } {
  const id = randomBytes(8).toString('hex')
  return { id, text: `${TOKEN_PREFIX}${id}_${randomBytes(secretBytes).toString('hex')}` }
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
    if (holder !== undefined && this.#holder === undefined) throw unknownToken()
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
          if (token.account === (account ?? token.account) && manages(this.#holder, token) && !this.#isOfFormer(token))
            found.push(this.#shown(token))
    return found.sort((a, b) => a.createdAt - b.createdAt)
  }

  async create(wanted: TokenOptions | UploadTokenOptions, options: ChangeOptions = {}): Promise<NewAccessToken> {
    const { id, text } = newCredential(32)
    return { ...(await this.#add(wanted, { id, hash: hash('sha256', text) }, options)), token: text }
  }

  async createS3Key(wanted: TokenOptions, options: ChangeOptions = {}): Promise<NewS3Key> {
    // The secret is too short to match TOKEN, so it never passes for a bearer token.
    const { id, text: secret } = newCredential(20)
    const scopes = wanted.scopes.flatMap((scope) => (scope === 'admin' ? ACCOUNT_SCOPES : scope))
    if (scopes.every((scope) => scope === 'pin'))
      throw badRequest('an S3 key needs one of the scopes read, add and unpin')
    const key = await this.#add({ ...wanted, scopes }, { id, hash: hash('sha256', secret), secret }, options)
    return { ...key, accessKeyId: accessKeyIdOf(id), secretAccessKey: secret }
  }

  async #add(
    wanted: TokenOptions | UploadTokenOptions,
    credential: Pick<TokenRecord, 'id' | 'hash' | 'secret'>,
    options: ChangeOptions,
  ): Promise<AccessToken> {
    const { store, policy, accessClock } = this.#deps
    const record = { ...credential, ...planToken(this.#holder, wanted, Math.round(accessClock.now())) }
    const { id, account, scopes } = record
    store.writableLog()
    await policy.catchUp(options)
    store.account(account)
    await store.commit({ type: 'token', token: record }, options)
    logAccountChange(this.#deps, 'token created', { account, token: id, scopes }, options)
    return publicToken(record)
  }

  /** Also accepts the token itself, so that a leaked one can be revoked. Errors and logs never repeat its secret. */
  async revoke(given: string, options: ChangeOptions = {}): Promise<AccessToken> {
    const { store, policy, clock } = this.#deps
    const id = given.startsWith(TOKEN_PREFIX)
      ? given.slice(TOKEN_PREFIX.length, TOKEN_PREFIX.length + 16)
      : (idOfAccessKey(given) ?? given)
    await policy.catchUp(options)
    const token = ID.test(id) ? store.tables.token(id) : undefined
    if (token === undefined || !manages(this.#holder, token))
      throw new ClusterError('TOKEN_NOT_FOUND', { id: id.slice(0, 20) })
    await store.commit({ type: 'revoke', id, at: Math.round(clock.now()) }, options)
    logAccountChange(this.#deps, 'token revoked', { account: token.account, token: id }, options)
    return this.#shown(store.tables.token(id) ?? token)
  }

  /** The tokens of a removed account stay stored as revoked, so that no restore brings them back. */
  #isOfFormer(token: TokenRecord): boolean {
    const { tables } = this.#deps.store
    return (tables.revokedAt(token) ?? Infinity) < (tables.account(token.account)?.createdAt ?? 0)
  }

  #shown(token: TokenRecord): AccessToken {
    const revokedAt = this.#deps.store.tables.revokedAt(token)
    return { ...publicToken(token), revokedAt, lastUsedAt: this.#uses.lastOf(token.id) }
  }
}
