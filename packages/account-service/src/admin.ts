import type { Tables } from '@cluster/accounts'
import {
  ACCOUNT_NAME,
  type Command,
  ownerNames,
  queryRequests,
  type StoredAccount,
  scanAccounts,
  scanRequestsAndEntries,
  subjectOfKey,
} from '@cluster/accounts'
import {
  type AbortOptions,
  type AccessToken,
  type Account,
  type AccountRemoval,
  type AccountsApi,
  ADMIN_ACCOUNT,
  badRequest,
  type ChangeOptions,
  ClusterError,
  type FinalizedUpgrade,
  type NewAccessToken,
  QUOTA_NAMES,
  type Quota,
  type QuotaChange,
  type RequestPage,
  type RequestQuery,
  type TokenApi,
  type TokenOptions,
} from '@cluster/interface'
import { formatOperation, logAccountChange, newOperation } from '@cluster/peer-kit'
import type { AccountDeps } from './deps.ts'
import { RateLimiter } from './rate-limiter.ts'
import { publicPage } from './shapes.ts'
import type { TokenUses } from './token-uses.ts'
import { authenticate, authenticateKey, Tokens } from './tokens.ts'
import type { AccountsUpgrade } from './upgrade.ts'

export function accountOf({ store }: AccountDeps, { name, createdAt, quota, suspendedAt }: StoredAccount): Account {
  const { latest, history, credit, entries, ...usage } = store.tables.usage(name)
  return { name, createdAt, quota, usage, ...(suspendedAt !== undefined && { suspendedAt }) }
}

function checkLimits(limits: QuotaChange): void {
  for (const name of QUOTA_NAMES) {
    const limit = limits[name] ?? 1
    const [isValid, rule] =
      name === 'rate'
        ? [Number.isFinite(limit) && limit > 0, 'above 0']
        : name === 'replication'
          ? [Number.isInteger(limit) && limit >= 1 && limit < 2 ** 31, 'an integer from 1']
          : [Number.isSafeInteger(limit) && limit >= 0, 'an integer from 0']
    if (!isValid) throw badRequest(`the limit for ${name} is ${limit}, but must be ${rule}`)
  }
}

/** What administrators do with accounts, and the checks that the APIs need to let a client in. */
export class Accounts implements AccountsApi {
  readonly #deps: AccountDeps
  readonly #uses: TokenUses
  readonly #upgrade: AccountsUpgrade
  readonly #rates: RateLimiter
  readonly #listeners = new Set<() => void>()
  /** Cached, so that a request without credentials never depends on a readable store. */
  #isEnabled: boolean

  constructor(deps: AccountDeps, uses: TokenUses, upgrade: AccountsUpgrade) {
    const { store, consensus, clock } = deps
    this.#deps = deps
    this.#uses = uses
    this.#upgrade = upgrade
    this.#rates = new RateLimiter(clock)
    this.#isEnabled = store.tables.isEnabled
    deps.credentials.setVersion(store.tables.version)
    const notify = () => {
      for (const listener of this.#listeners) listener()
    }
    deps.credentials.onRequired(notify)
    consensus.accountLog?.onRows((writes) => {
      if (writes !== undefined && !writes.some(({ key }) => subjectOfKey(key) === 'access')) return
      this.#isEnabled = store.tables.isEnabled
      deps.credentials.setVersion(store.tables.version)
      notify()
    })
  }

  get isEnabled(): boolean {
    return this.#isEnabled
  }

  get requiresCredentials(): boolean {
    return this.#isEnabled || this.#deps.credentials.isRequired
  }

  get isCaughtUp(): boolean {
    const { accountLog, readiness } = this.#deps.consensus
    return accountLog === undefined || readiness.isCaughtUp
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  authenticate(token: string): AccessToken {
    return authenticate(this.#deps, token)
  }

  authenticateKey(accessKeyId: string): ReturnType<AccountsApi['authenticateKey']> {
    return authenticateKey(this.#deps, accessKeyId)
  }

  catchUp(options: AbortOptions = {}): Promise<void> {
    return this.#deps.policy.catchUp(options)
  }

  async admit(account: string, options: AbortOptions = {}): Promise<void> {
    await this.#rates.wait(account, this.#deps.store.find(account)?.quota.rate, options)
  }

  async list(options: AbortOptions = {}): Promise<readonly Account[]> {
    const deps = this.#deps
    await deps.whenReadable(options)
    const accounts = await Array.fromAsync(scanAccounts(deps.store.rows, options))
    return accounts.flat().map((account) => accountOf(deps, account))
  }

  async get(name: string, options: AbortOptions = {}): Promise<Account> {
    const deps = this.#deps
    await deps.whenReadable(options)
    if (deps.store.find(name) === undefined) await deps.policy.catchUp(options)
    return accountOf(deps, deps.store.account(name))
  }

  async create(name: string, quota: Quota = {}, options: ChangeOptions = {}): Promise<Account> {
    const deps = this.#deps
    const { store, clock } = deps
    store.writableLog()
    if (!ACCOUNT_NAME.test(name))
      throw badRequest(
        `invalid account name ${JSON.stringify(name)}: use up to 128 letters, digits and the characters . _ @ + -, starting with a letter or digit`,
      )
    checkLimits(quota)
    await deps.policy.catchUp(options)
    if (store.find(name) !== undefined) throw new ClusterError('ACCOUNT_EXISTS', { account: name })
    assertMayEnable(store.tables, options)
    await store.commit({ type: 'account', account: { name, createdAt: Math.round(clock.now()), quota } }, options)
    logAccountChange(deps, 'account created', { account: name, ...quota }, options)
    return this.get(name, options)
  }

  async setQuota(name: string, change: QuotaChange, options: ChangeOptions = {}): Promise<Account> {
    checkLimits(change)
    await this.#assertChangeable(name, options)
    await this.#deps.store.commit({ type: 'quota', name, change }, options)
    logAccountChange(this.#deps, 'quota changed', { account: name, ...change }, options)
    return this.get(name, options)
  }

  /** If it is interrupted, the account stays closed: its tokens are refused, and the call can be repeated. */
  async remove(name: string, options: { readonly isForced?: boolean } & ChangeOptions = {}): Promise<AccountRemoval> {
    const deps = this.#deps
    const { store, clock } = deps
    await this.#assertChangeable(name, options)
    // Otherwise an undo or a restore of the account would put its sites online again.
    if (options.isForced || store.tables.usage(name).pins === 0) {
      const sites = deps.sites.of(name)
      for (const site of await sites.list(options)) if (site.name !== undefined) await sites.remove(site, options)
    }
    await store.commit({ type: 'close', name, isForced: options.isForced === true }, options)
    const started = newOperation(deps, 'remove-account', { ...options, hasGrace: true })
    const operation = formatOperation(started)
    const to = options.signal ? { signal: options.signal } : {}
    const tokens = (await this.tokens(name, to)).filter(({ revokedAt }) => revokedAt === undefined)
    await store.commitAll(
      tokens.map(({ id }) => ({ type: 'revoke', id, at: Math.round(clock.now()) })),
      to,
    )
    let requests = 0
    for await (const chunk of scanRequestsAndEntries(store.rows, name, to)) {
      await store.commitAll(
        chunk.map(({ id }): Command => ({ type: 'remove', account: name, id, operation })),
        to,
      )
      requests += chunk.length
    }
    await store.commit({ type: 'drop', name, operation }, to)
    const removal = { operation: started.id, requests, tokens: tokens.length }
    logAccountChange(deps, 'account removed', { account: name, ...removal }, options)
    return removal
  }

  async setSuspended(name: string, isSuspended: boolean, options: ChangeOptions = {}): Promise<Account> {
    const deps = this.#deps
    await this.#assertChangeable(name, options)
    const at = Math.round(deps.clock.now())
    await deps.store.commit(isSuspended ? { type: 'suspend', name, at } : { type: 'resume', name }, options)
    logAccountChange(deps, isSuspended ? 'account suspended' : 'account resumed', { account: name }, options)
    return this.get(name, options)
  }

  finalizeUpgrade(options: AbortOptions = {}): Promise<FinalizedUpgrade> {
    return this.#upgrade.finalize(options)
  }

  tokensFor(holder?: AccessToken): TokenApi {
    return new Tokens(this.#deps, this.#uses, holder)
  }

  recordUse(id: string): void {
    this.#uses.record(id)
  }

  tokens(account?: string, options?: AbortOptions): Promise<readonly AccessToken[]> {
    return this.tokensFor().list(account, options)
  }

  createToken(token: TokenOptions, options?: ChangeOptions): Promise<NewAccessToken> {
    return this.tokensFor().create(token, options)
  }

  revokeToken(id: string, options?: ChangeOptions): Promise<AccessToken> {
    return this.tokensFor().revoke(id, options)
  }

  async requests(query: RequestQuery, options: AbortOptions = {}): Promise<RequestPage> {
    const { store, whenReadable } = this.#deps
    await whenReadable(options)
    return publicPage(await queryRequests(store.rows, await ownerNames(store.rows, options), query, options))
  }

  async #assertChangeable(name: string, options: AbortOptions): Promise<void> {
    if (name === ADMIN_ACCOUNT) throw badRequest(`the built-in account "${name}" cannot be changed or removed`)
    await this.#deps.policy.catchUp(options)
    this.#deps.store.account(name)
  }
}

/** Anonymous access ends with the first account, so its creator must have another way in. */
export function assertMayEnable(tables: Tables, { by }: ChangeOptions): void {
  if (tables.isEnabled || by?.user !== undefined) return
  throw new ClusterError('ACCESS_DENIED', {
    why: 'the first account ends anonymous access to all APIs, so it must be created by an authenticated user: add one to api.restapi.basic_auth_credentials, run `config reload`, and log in',
  })
}
