import { openComparisons, type StoredRequest, scanNames, subjectOfKey, targetOf } from '@cluster/accounts'
import { type AbortOptions, ADMIN_ACCOUNT, type RowWrite } from '@cluster/interface'
import type { AccountDeps } from '../deps.ts'
import { isLeader } from './watcher.ts'

const INTERVAL_MS = 2_000
/** A name whose versions no peer can compare is tried less and less often. */
const RETRY_MAX_MS = 600_000

interface Due {
  readonly account: string
  readonly name: string
  readonly dueAt: number
  readonly delayMs: number
}

/**
 * On the leader, lowers the charges of versions to what they add to their neighbours: after a removal, a restore, or the
 * switch to version 3 of the accounts. The replicated state tells what is left to do, so the next leader continues.
 */
export class ChargeSharing {
  readonly #deps: AccountDeps
  /** The names that may have open comparisons. Undefined unless this peer is the leader. */
  #names: Map<string, Due> | undefined

  constructor(deps: AccountDeps) {
    const { workers, consensus } = deps
    this.#deps = deps
    workers.add({ name: 'comparing versions', intervalMs: INTERVAL_MS, run: (signal) => this.#run({ signal }) })
    consensus.accountLog?.onRows((writes) => this.#onRows(writes))
  }

  #onRows(writes: readonly RowWrite[] | undefined): void {
    if (writes === undefined) this.#names = undefined
    if (writes === undefined || this.#names === undefined) return
    for (const { key, value, before } of writes) {
      const text = subjectOfKey(key) === 'request' ? (value ?? before) : undefined
      // Most requests are no versions, and parsing all would slow down bulk changes.
      if (text?.includes('"keep"')) this.#add(JSON.parse(text))
    }
  }

  #add({ account, name }: Pick<StoredRequest, 'account' | 'name'>): void {
    if (account !== ADMIN_ACCOUNT)
      this.#names?.set(`${account} ${name}`, { account, name, dueAt: 0, delayMs: INTERVAL_MS })
  }

  async #run(options: AbortOptions): Promise<undefined> {
    const { store, clock } = this.#deps
    if (store.tables.version < 3 || !isLeader(this.#deps)) {
      this.#names = undefined
      return
    }
    const names = this.#names ?? (await this.#takeOver(options))
    // A name that is written meanwhile is visited again, so the names take turns with one comparison each.
    for (const [key, due] of names) {
      if (due.dueAt > clock.monotonic() || !isLeader(this.#deps)) continue
      const isSettled = await this.#compareNext(due, options)
      const latest = names.get(key) ?? due
      names.delete(key)
      const delayMs = Math.min(2 * due.delayMs, RETRY_MAX_MS)
      if (latest !== due) names.set(key, latest)
      else if (!isSettled) names.set(key, { ...due, dueAt: clock.monotonic() + delayMs, delayMs })
    }
  }

  async #takeOver(options: AbortOptions): Promise<Map<string, Due>> {
    const names = new Map<string, Due>()
    this.#names = names
    try {
      for await (const named of scanNames(this.#deps.store.rows, options)) this.#add(named)
    } catch (err) {
      this.#names = undefined
      throw err
    }
    return names
  }

  /** Commits the first comparison that a peer can make. Returns whether there was none to make. */
  async #compareNext({ account, name }: Due, options: AbortOptions): Promise<boolean> {
    const { store, state, comparer } = this.#deps
    let isSettled = true
    for (const { version, base } of openComparisons(store.tables, account, name)) {
      isSettled = false
      const pin = await state.get(targetOf(version).cid)
      const { added } = await comparer.ask({ cid: version.cid, base: base.cid }, pin?.allocations ?? [], options)
      if (added === undefined) continue
      const difference = { base: base.id, bytes: added }
      await store.commit({ type: 'compared', account, id: version.id, difference }, options)
      break
    }
    return isSettled
  }
}
