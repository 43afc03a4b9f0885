import type { AccessToken, AccountsApi, AccountView, Scope } from '@cluster/interface'
import { ADMIN_ACCOUNT, SCOPES } from '@cluster/interface'
import type { Administrator } from '@cluster/peer-kit'
import { lru } from '@cluster/runtime/lru'
import { Accounts } from './admin.ts'
import { VersionComparer } from './compare.ts'
import type { AccountDeps, AccountServiceDeps } from './deps.ts'
import { addRequestCleanup } from './leader/cleanup.ts'
import { NameFollower } from './leader/name-follower.ts'
import { addUsageRecount } from './leader/recount.ts'
import { ChargeSharing } from './leader/sharing.ts'
import { RequestWatcher } from './leader/watcher.ts'
import { allRequests, requestStore } from './request-store.ts'
import { accountRecords } from './restore.ts'
import { AccountStore } from './store.ts'
import { TokenUses } from './token-uses.ts'
import { AccountsUpgrade } from './upgrade.ts'
import type { AdminUpload } from './upload-owner.ts'
import { RequestFeed } from './view/events.ts'
import { AccountRequests } from './view/requests.ts'
import { addWithToken } from './view/token-upload.ts'
import type { RunningBytes } from './view/upload-limit.ts'
import { adminUpload } from './view/uploads.ts'
import { accountView } from './view/view.ts'

const VIEWS_MAX = 10_000

/** Accounts, their tokens and their pin requests (docs/operations/accounts.md). */
export class AccountService {
  readonly api: AccountsApi
  readonly comparer: VersionComparer
  readonly administrator: Administrator
  readonly upload: AdminUpload
  readonly #deps: AccountDeps
  readonly #feed: RequestFeed
  readonly #running: RunningBytes = new Map()
  readonly #views = lru<AccountView>(VIEWS_MAX)

  constructor(given: AccountServiceDeps) {
    const store = new AccountStore(given, (...args) => upgrade.before(...args))
    const deps: AccountDeps = { ...given, store, comparer: new VersionComparer(given), mustSendAll: new Set() }
    const upgrade = new AccountsUpgrade(deps)
    this.#deps = deps
    const uses = new TokenUses(deps)
    this.api = new Accounts(deps, uses, upgrade)
    this.comparer = deps.comparer
    const own = new AccountRequests(deps, ADMIN_ACCOUNT, SCOPES)
    this.administrator = {
      requests: requestStore(own, { isAdmin: true }),
      records: accountRecords(deps),
      allRequests: (options) => allRequests(deps, options),
    }
    this.upload = adminUpload(own)
    this.#feed = new RequestFeed(deps)
    if (deps.consensus.accountLog === undefined) return
    new RequestWatcher(deps)
    addRequestCleanup(deps)
    addUsageRecount(deps)
    new ChargeSharing(deps)
    new NameFollower(deps)
  }

  viewOf(account: string, scopes: readonly Scope[]): AccountView {
    const key = `${scopes} ${account}`
    const known = this.#views.get(key)
    if (known !== undefined) return known
    const requests = new AccountRequests(this.#deps, account, scopes)
    const view = accountView(requests, { feed: this.#feed, running: this.#running })
    this.#views.set(key, view)
    return view
  }

  uploadViewOf(token: AccessToken): AccountView {
    return { ...this.viewOf(token.account, []), add: addWithToken(this.#deps, this.#running, token) }
  }

  /** Ends the event streams. */
  async stop(): Promise<void> {
    this.#feed.stop()
  }
}
