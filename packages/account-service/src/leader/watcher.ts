import {
  type Command,
  isPending,
  ownerNames,
  pendingRequests,
  type StoredRequest,
  subjectOfKey,
} from '@cluster/accounts'
import type { AbortOptions, RowWrite } from '@cluster/interface'
import { formatOperation, newOperation } from '@cluster/peer-kit'
import { PROGRESS_MAX } from '@cluster/peer-kit/rpc'
import type { Loop } from '@cluster/runtime'
import type { AccountDeps } from '../deps.ts'
import { releaseOutdated } from '../retention.ts'
import { observe, type Pending, type Reads } from './observe.ts'

/** Requests per account and round, if many accounts are waiting. */
const SHARE_MIN = 10
/** An account whose requests make no progress is checked less and less often. */
const DELAY_MIN_MS = 50
const DELAY_MAX_MS = 2_000
/** Whoever waits for a request loses up to one delay, which at this rate stays a fifth of the time so far. */
const DELAY_GROWTH = 1.2
/** The pause between rounds is this many times as long as a round, so that checking never crowds out pinning. */
const PAUSE_FACTOR = 4
/** An account that has made more requests since its last turn is in a burst. Until that ends, it gets the minimum share. */
const BURST = 200
/** How often a peer looks whether it has become the leader. */
const IDLE_MS = 1_000
const UNUSED_MS = 3_600_000

interface Turn {
  /** Those of its last turn. */
  reads?: Reads
  dueAt: number
  delayMs: number
  /** Where the sweep through the account's older requests goes on. */
  before: number | undefined
  /** Counts the writes to the account's requests. */
  writes: number
  /** The number of its requests at its last turn, without entries. */
  pins?: number
}

export const isLeader = ({ self, consensus }: AccountDeps): boolean => consensus.status().leader === self

/**
 * On the leader, follows requests until they are pinned, and removes those that a newer version has retired. Accounts
 * take turns. Its work list is an index in the replicated state, so the next leader continues where this one stops.
 */
export class RequestWatcher {
  readonly #deps: AccountDeps
  readonly #loop: Loop
  /** The accounts that may have pending requests. Undefined unless this peer is the leader. */
  #turns: Map<string, Turn> | undefined
  #notBefore = 0
  #isAsleep = false

  constructor(deps: AccountDeps) {
    const { workers, consensus } = deps
    this.#deps = deps
    const run = async (signal: AbortSignal) => {
      this.#isAsleep = false
      const delayMs = await this.#run({ signal })
      this.#isAsleep = delayMs > DELAY_MIN_MS && (this.#turns !== undefined || delayMs === UNUSED_MS)
      return delayMs
    }
    this.#loop = workers.add({ name: 'watching pin requests', intervalMs: IDLE_MS, run })
    consensus.accountLog?.onRows((writes) => this.#onRows(writes))
  }

  #onRows(writes: readonly RowWrite[] | undefined): void {
    if (writes === undefined) this.#turns = undefined
    const turns = this.#turns
    if (turns !== undefined)
      for (const { key } of writes ?? []) {
        const subject = subjectOfKey(key)
        if (subject === 'request' || subject === 'entry') this.#wake(turns, key.split(' ')[1] ?? '')
      }
    if (this.#isAsleep) this.#loop.trigger()
  }

  #wake(turns: Map<string, Turn>, account: string): void {
    const dueAt = this.#deps.clock.monotonic() + DELAY_MIN_MS
    const turn = turns.get(account) ?? { dueAt, before: undefined, writes: 0 }
    turns.set(
      account,
      Object.assign(turn, { dueAt: Math.min(turn.dueAt, dueAt), delayMs: DELAY_MIN_MS, writes: turn.writes + 1 }),
    )
  }

  /** Returns the delay until the next run. */
  async #run(options: AbortOptions): Promise<number> {
    const { store, clock } = this.#deps
    if (!store.tables.isInUse) return UNUSED_MS
    if (!isLeader(this.#deps)) {
      this.#turns = undefined
      return IDLE_MS
    }
    const turns = this.#turns ?? (await this.#takeOver(options))
    const startedAt = clock.monotonic()
    const due = [...turns].filter(([, { dueAt }]) => dueAt <= startedAt).sort(([, a], [, b]) => a.dueAt - b.dueAt)
    if (due.length > 0 && startedAt >= this.#notBefore) {
      await this.#round(turns, due.slice(0, PROGRESS_MAX / SHARE_MIN), options)
      const now = clock.monotonic()
      this.#notBefore = now + Math.min(PAUSE_FACTOR * (now - startedAt), IDLE_MS)
    }
    const next = turns.values().reduce((first, { dueAt }) => Math.min(first, dueAt), Number.POSITIVE_INFINITY)
    return Math.min(Math.max(Math.max(next, this.#notBefore) - clock.monotonic(), 1), IDLE_MS)
  }

  async #takeOver(options: AbortOptions): Promise<Map<string, Turn>> {
    const turns = new Map<string, Turn>()
    this.#turns = turns
    try {
      for (const name of await ownerNames(this.#deps.store.rows, options)) this.#wake(turns, name)
    } catch (err) {
      this.#turns = undefined
      throw err
    }
    return turns
  }

  async #round(turns: Map<string, Turn>, due: readonly [string, Turn][], options: AbortOptions): Promise<void> {
    const deps = this.#deps
    const pending: Pending[] = []
    for (const [account, turn] of due) {
      const { writes } = turn
      // A stream of overwrites would be a burst without end, since the old objects stay until the new ones are checked.
      const { pins: all, entries = 0 } = deps.store.tables.usage(account)
      const pins = all - entries
      const share = pins - (turn.pins ?? pins) > BURST ? SHARE_MIN : Math.floor(PROGRESS_MAX / due.length)
      turn.pins = pins
      const own = await this.#pick(account, turn, share, options)
      if (own.length === 0 && turn.writes === writes) turns.delete(account)
      const reads: Reads = { ids: [], max: Math.floor(share / 2) }
      turn.reads = reads
      pending.push(...own.map((request) => ({ request, reads })))
      turn.dueAt = deps.clock.monotonic() + turn.delayMs
      turn.delayMs = Math.min(Math.round(DELAY_GROWTH * turn.delayMs), DELAY_MAX_MS)
    }
    const { retired = [], others = [] } = Object.groupBy(pending, ({ request: { state } }) =>
      state === 'retired' ? state : 'others',
    )
    const removals = retired.map(({ request: { account, id } }): Command => {
      const operation = formatOperation(newOperation(deps, 'replace'))
      return { type: 'remove', account, id, ifRetired: true, operation }
    })
    const reports = await observe(deps, others, options)
    const outcomes = await deps.store.commitAll([...removals, ...reports], options)
    for (const { request } of outcomes.slice(removals.length))
      if (request?.keep !== undefined && request.status === 'pinned') await releaseOutdated(deps, request, options)
  }

  /** Up to half are the requests that are being read, so that their results are collected however long a sweep takes. */
  async #pick(account: string, turn: Turn, share: number, options: AbortOptions): Promise<readonly StoredRequest[]> {
    const picked = new Map<string, StoredRequest>()
    for (const id of turn.reads?.ids.slice(0, share / 2) ?? []) {
      const request = this.#deps.store.tables.request(account, id)
      if (request !== undefined && isPending(request)) picked.set(id, request)
    }
    for (const request of await this.#sweep(account, turn, share - picked.size, options))
      picked.set(request.id, request)
    return [...picked.values()]
  }

  /** Half are the newest requests, which someone is probably waiting for. The others continue a sweep through all. */
  async #sweep(account: string, turn: Turn, share: number, options: AbortOptions): Promise<readonly StoredRequest[]> {
    const { rows } = this.#deps.store
    const limit = Math.floor(share / 2)
    const newest = await pendingRequests(rows, account, { limit, ...options })
    const oldest = newest[limit - 1]?.createdAt
    if (oldest === undefined) return newest
    const older = await pendingRequests(rows, account, {
      limit,
      before: Math.min(turn.before ?? oldest, oldest),
      ...options,
    })
    turn.before = older[limit - 1]?.createdAt
    return [...newest, ...older]
  }
}
