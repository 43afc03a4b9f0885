import { type GlobalPinInfo, nanosOf, PinType, type SizedPin, TrackerStatus } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { signal } from '@preact/signals'
import { copiesOf, FAILED } from './copies.ts'

export const PIN_STATES = ['', 'waiting', 'error', 'under-replicated', 'unavailable', 'expiring'] as const
export type PinState = (typeof PIN_STATES)[number]

export interface PinFilter {
  readonly search: string
  readonly holder: string
  readonly state: PinState
  /** Otherwise in the order of the CIDs, in which a list can begin anywhere. */
  readonly isNewestFirst: boolean
}

export interface PinRow {
  readonly cid: string
  readonly name: string
  readonly created: bigint | undefined
  readonly expireAt: bigint | undefined
  readonly size: number | undefined
}

type PinLists = Pick<RestClient, 'allocations' | 'statusAll' | 'statusCids'>

const PAGE = 100
/** The most pins that are sorted by age by default. Sorting more takes the peer long, so the user has to ask for it. */
export const SORTED_MAX = 20_000
/** A peer gives no more at a time. */
const ROWS_MAX = 10_000
const SOON_MS = 200
/** So many pages are kept beside the visible pages. */
const PAGES_KEPT = 200
const EXPIRING_MS = 7 * 86_400_000
const WAITING = TrackerStatus.pinning | TrackerStatus.pinQueued

/**
 * The pins that match a filter. Only the visible pages are read. Without a filter the list can begin anywhere. With a
 * filter each page follows the page before, and the number of pins is unknown until the last page.
 */
export class PinSource {
  /** Changes whenever the list has to be drawn again. */
  readonly version = signal(0)
  readonly statuses = new Map<string, GlobalPinInfo>()
  error: unknown
  isLoading = false
  readonly #server: PinLists
  readonly #filter: PinFilter
  /** Is replaced when all is read anew. */
  #pages = new Map<number, readonly PinRow[]>()
  /** The rows of the next page that have arrived so far. Among a million pins, each match can take seconds to find. */
  #found: readonly PinRow[] = []
  #total: number | undefined
  #range: readonly [number, number] = [0, 0]
  #control = new AbortController()
  #isStopped = false
  #drawing: ReturnType<typeof setTimeout> | undefined

  constructor(server: PinLists, filter: PinFilter) {
    this.#server = server
    this.#filter = filter
  }

  get isWhole(): boolean {
    const { search, holder, state } = this.#filter
    return search === '' && holder === '' && state === ''
  }

  /** Whether the rows can change while the pinset stays the same. */
  get isByStatus(): boolean {
    return this.#filter.state !== '' && this.#filter.state !== 'expiring'
  }

  /** How many rows there are, as far as that is known. `inPinset` is the number of all pins. */
  count(inPinset: number): number {
    return this.#total ?? (this.isWhole ? inPinset : this.#pages.size * PAGE + this.#found.length)
  }

  /** Whether a page can be read without those before it. */
  get #isFree(): boolean {
    return this.isWhole && !this.#filter.isNewestFirst
  }

  /** Whether there are more than `count` says. */
  get hasMore(): boolean {
    return !this.isWhole && this.#total === undefined
  }

  row(index: number): PinRow | undefined {
    const page = Math.floor(index / PAGE)
    return (page === this.#pages.size && !this.#isFree ? this.#found : this.#pages.get(page))?.[index % PAGE]
  }

  /** All rows that were read. */
  get loaded(): readonly PinRow[] {
    return [...[...this.#pages.values()].flat(), ...this.#found]
  }

  /** Reads the beginning: a list without rows would never ask for any. */
  start(): void {
    void this.#load()
  }

  /** Rows from `first` up to `last` are shown. */
  show(first: number, last: number): void {
    this.#range = [first, last]
    void this.#load()
  }

  /** Call this when the pinset has changed. The old rows stay visible until the new rows have arrived. */
  async reload(): Promise<void> {
    const shown = this.#shownPages()
    const first = this.#isFree ? (shown[0] ?? 0) : 0
    const wanted = ((shown.at(-1) ?? 0) - first + 1) * PAGE
    // Too many rows to read again. A user who has scrolled so far sees new pins after scrolling back.
    if (wanted > ROWS_MAX) return
    try {
      const rows = await Array.fromAsync(this.#rows(first, undefined, wanted))
      if (this.#isStopped) return
      this.#found = []
      this.#pages = new Map(
        Array.from({ length: Math.max(1, Math.ceil(rows.length / PAGE)) }, (_, i) => [
          first + i,
          rows.slice(i * PAGE, (i + 1) * PAGE),
        ]),
      )
      this.#total = rows.length < wanted ? first * PAGE + rows.length : undefined
      this.error = undefined
    } catch (err) {
      if (this.#isStopped) return
      this.error = err
    }
    this.#changed()
    await this.#load()
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#drawing)
    this.#control.abort()
  }

  #shownPages(): readonly number[] {
    const [first, last] = this.#range.map((row) => Math.floor(row / PAGE))
    return Array.from({ length: (last ?? 0) - (first ?? 0) + 1 }, (_, i) => (first ?? 0) + i)
  }

  #missing(): number | undefined {
    if (this.#isFree) return this.#shownPages().find((page) => !this.#pages.has(page))
    const next = this.#pages.size
    return this.#total === undefined && this.#shownPages().some((page) => page >= next) ? next : undefined
  }

  /** Loads one page after the other. Pages that the user has scrolled past meanwhile are left out. */
  async #load(): Promise<void> {
    if (this.isLoading) return
    this.isLoading = true
    for (let page = this.#missing(); page !== undefined && !this.#isStopped; page = this.#missing()) {
      if (!(await this.#read(page))) break
    }
    this.isLoading = false
    this.#changed()
    await this.look(false).catch(() => undefined)
  }

  async #read(page: number): Promise<boolean> {
    const pages = this.#pages
    try {
      const rows: PinRow[] = []
      this.#found = rows
      for await (const row of this.#rows(page, pages.get(page - 1)?.[PAGE - 1], PAGE)) {
        rows.push(row)
        this.#changedSoon()
      }
      this.#found = []
      if (this.#isStopped) return false
      // All was read anew meanwhile.
      if (pages !== this.#pages) return true
      this.error = undefined
      pages.set(page, rows)
      if (rows.length < PAGE) this.#total = page * PAGE + rows.length
      const [oldest] = pages.keys()
      if (this.#isFree && pages.size > PAGES_KEPT && oldest !== undefined) pages.delete(oldest)
    } catch (err) {
      if (this.#isStopped) return false
      this.error = err
      this.#changed()
      return false
    }
    this.#changed()
    return true
  }

  /** Rows from a page on. `last` is the one before them, if it is known. */
  async *#rows(page: number, last: PinRow | undefined, limit: number): AsyncIterable<PinRow> {
    const { search, holder, state } = this.#filter
    const cursor = last?.cid
    const options = {
      limit,
      signal: this.#control.signal,
      ...(cursor !== undefined && { cursor }),
      ...(search !== '' && { search }),
      ...(holder !== '' && { holder }),
    }
    if (!this.isByStatus) {
      const skip = cursor === undefined ? page * PAGE : 0
      const isNewestFirst = this.#filter.isNewestFirst
      const before = isNewestFirst && last !== undefined ? { before: last.created ?? 0n } : {}
      const expiresBefore = nanosOf(Date.now() + EXPIRING_MS)
      const selection = {
        ...options,
        ...before,
        isNewestFirst,
        ...(skip > 0 && { skip }),
        ...(state !== '' && { expiresBefore }),
      }
      for await (const pin of this.#server.allocations(PinType.all, selection)) yield rowOf(pin)
      return
    }
    const replicas = { isUnderReplicated: state === 'under-replicated', isUnavailable: state === 'unavailable' }
    const filter = state === 'error' ? FAILED : state === 'waiting' ? WAITING : 0
    for await (const info of this.#server.statusAll(filter, { ...options, ...replicas })) {
      // Of a filtered list this has only the peers that match.
      if (filter === 0) this.statuses.set(info.cid, info)
      yield { cid: info.cid, name: info.name, created: info.created, expireAt: undefined, size: info.size }
    }
  }

  /** Reads the statuses of the visible pins. Finished pins are skipped, unless `all` is set. */
  async look(all: boolean): Promise<void> {
    const [first, last] = this.#range
    const cids: string[] = []
    for (let i = first; i <= last; i++) {
      const cid = this.row(i)?.cid
      const known = cid === undefined ? undefined : this.statuses.get(cid)
      if (cid !== undefined && (all || known === undefined || !copiesOf(known).isSettled)) cids.push(cid)
    }
    if (cids.length === 0) return
    for await (const info of this.#server.statusCids(cids, { signal: this.#control.signal }))
      this.statuses.set(info.cid, info)
    this.#changed()
  }

  #changed(): void {
    this.version.value++
  }

  /** Delays the redraw, so that rows that arrive one by one are drawn together. */
  #changedSoon(): void {
    this.#drawing ??= setTimeout(() => {
      this.#drawing = undefined
      this.#changed()
    }, SOON_MS)
  }
}

const rowOf = ({ cid, name, timestamp: created, expireAt, size }: SizedPin): PinRow => ({
  cid,
  name,
  created,
  expireAt,
  size,
})
