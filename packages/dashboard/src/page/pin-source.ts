import { type GlobalPinInfo, nanosOf, PinType, type SizedPin, TrackerStatus } from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { signal } from '@preact/signals'
import { FAILED, replicaStatusOf } from './replica-status.ts'

export const PIN_STATES = [
  '',
  'waiting',
  'error',
  'under-replicated',
  'unavailable',
  'degraded',
  'misplaced',
  'expiring',
] as const
export type PinState = (typeof PIN_STATES)[number]

export const PIN_ORDERS = ['cid', 'newest', 'largest'] as const
export type PinOrder = (typeof PIN_ORDERS)[number]

export interface PinFilter {
  readonly search: string
  readonly holder: string
  readonly state: PinState
  readonly order: PinOrder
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
/**
 * Largest pinset that is sorted by age by default. A larger pinset is only sorted on request, because sorting it is
 * slow on the peer.
 */
export const SORTED_MAX = 20_000
/** The peer's maximum number of rows per request, and in a list by size. */
const ROWS_MAX = 10_000
const RENDER_DELAY_MS = 200
/** Maximum number of cached pages. */
const MAX_CACHED_PAGES = 200
const EXPIRING_MS = 7 * 86_400_000
const WAITING = TrackerStatus.pinning | TrackerStatus.pinQueued

const isByStatus = ({ state }: Pick<PinFilter, 'state'>): boolean => state !== '' && state !== 'expiring'

/** The request options that select the pins of a filter, except by their status. */
const criteriaOf = ({ search, holder, state }: PinFilter) => ({
  // A record that the overview counts as a problem must be found by its status.
  hidesRecords: !isByStatus({ state }),
  ...(search !== '' && { search }),
  ...(holder !== '' && { holder }),
  ...(state === 'expiring' && { expiresBefore: nanosOf(Date.now() + EXPIRING_MS) }),
})

const statusMaskOf = ({ state }: PinFilter): number => (state === 'error' ? FAILED : state === 'waiting' ? WAITING : 0)

const replicasOf = ({ state }: PinFilter) => ({
  isUnderReplicated: state === 'under-replicated',
  isUnavailable: state === 'unavailable',
  isDegraded: state === 'degraded',
  isMisplaced: state === 'misplaced',
})

/** Streams every pin that matches a filter. A status lacks most options, so the pins always come from the pinset. */
export async function* matchingPins(server: PinLists, filter: PinFilter): AsyncIterable<SizedPin> {
  const criteria = criteriaOf(filter)
  const cids = isByStatus(filter) ? new Set<string>() : undefined
  if (cids)
    for await (const { cid } of server.statusAll(statusMaskOf(filter), { ...criteria, ...replicasOf(filter) }))
      cids.add(cid)
  for await (const pin of server.allocations(PinType.all, criteria)) if (cids?.has(pin.cid) ?? true) yield pin
}

/**
 * The pins that match a filter, loaded lazily as pages become visible. An unfiltered list allows random access. A
 * filtered list is paged with a cursor, so its length is unknown until the last page.
 */
export class PinSource {
  /** Incremented whenever the list needs to be re-rendered. */
  readonly version = signal(0)
  readonly statuses = new Map<string, GlobalPinInfo>()
  error: unknown
  isLoading = false
  /** In a list by size, the number of pins that come last because the peer does not know their size. */
  unknownSizes = 0
  readonly #server: PinLists
  readonly #filter: PinFilter
  /**
   * The loaded rows, by page number. `reload` replaces the map itself, so that a running load can detect the reload.
   */
  #pages = new Map<number, readonly PinRow[]>()
  /**
   * The rows of the next page that have arrived so far. They are shown before the page is complete, because finding
   * each match among a million pins can take seconds.
   */
  #found: readonly PinRow[] = []
  #total: number | undefined
  #range: readonly [number, number] = [0, 0]
  #control = new AbortController()
  #isStopped = false
  #renderTimer: ReturnType<typeof setTimeout> | undefined

  constructor(server: PinLists, filter: PinFilter) {
    this.#server = server
    this.#filter = filter
  }

  get isUnfiltered(): boolean {
    const { search, holder, state } = this.#filter
    return search === '' && holder === '' && state === ''
  }

  /** Whether the list is filtered by pin status, in which case its rows can change while the pinset stays the same. */
  get isByStatus(): boolean {
    return isByStatus(this.#filter)
  }

  /** The API always returns statuses in CID order. */
  get order(): PinOrder {
    return this.isByStatus ? 'cid' : this.#filter.order
  }

  /** The number of rows after which the list ends, even if more pins match. */
  get maxRows(): number {
    return this.order === 'largest' ? ROWS_MAX : Number.POSITIVE_INFINITY
  }

  /** The number of rows known so far. `inPinset` is the size of the pinset. */
  count(inPinset: number): number {
    return (
      this.#total ??
      (this.isUnfiltered ? Math.min(inPinset, this.maxRows) : this.#pages.size * PAGE + this.#found.length)
    )
  }

  /** Whether a page can be loaded without loading the preceding pages. */
  get #isRandomAccess(): boolean {
    return this.isUnfiltered && this.order !== 'newest'
  }

  /** Whether there may be more rows than `count` returns. */
  get hasMore(): boolean {
    return !this.isUnfiltered && this.#total === undefined
  }

  row(index: number): PinRow | undefined {
    const page = Math.floor(index / PAGE)
    return (page === this.#pages.size && !this.#isRandomAccess ? this.#found : this.#pages.get(page))?.[index % PAGE]
  }

  /** All rows loaded so far. */
  get loaded(): readonly PinRow[] {
    return [...[...this.#pages.values()].flat(), ...this.#found]
  }

  /**
   * Loads the first page. Later pages are loaded when their rows become visible. The first page needs this explicit
   * call, because an empty list has no rows that could become visible.
   */
  start(): void {
    void this.#load()
  }

  /** Sets the range of visible rows. */
  show(first: number, last: number): void {
    this.#range = [first, last]
    void this.#load()
  }

  /** Call this when the pinset has changed. The old rows stay visible until the new rows have arrived. */
  async reload(): Promise<void> {
    const shown = this.#visiblePages()
    const first = this.#isRandomAccess ? (shown[0] ?? 0) : 0
    const wanted = ((shown.at(-1) ?? 0) - first + 1) * PAGE
    // Skip the reload if it needs more rows than one request can return. A user who has scrolled this far sees new pins
    // after scrolling back.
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
    clearTimeout(this.#renderTimer)
    this.#control.abort()
  }

  #visiblePages(): readonly number[] {
    const [first, last] = this.#range.map((row) => Math.floor(row / PAGE))
    return Array.from({ length: (last ?? 0) - (first ?? 0) + 1 }, (_, i) => (first ?? 0) + i)
  }

  #missing(): number | undefined {
    if (this.#isRandomAccess) return this.#visiblePages().find((page) => !this.#pages.has(page))
    const next = this.#pages.size
    return this.#total === undefined && this.#visiblePages().some((page) => page >= next) ? next : undefined
  }

  /** Loads pages one at a time, skipping any that the user has scrolled past in the meantime. */
  async #load(): Promise<void> {
    if (this.isLoading) return
    this.isLoading = true
    for (let page = this.#missing(); page !== undefined && !this.#isStopped; page = this.#missing()) {
      if (!(await this.#read(page))) break
    }
    this.isLoading = false
    this.#changed()
    await this.pollStatuses(false).catch(() => undefined)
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
      // Discard these rows if the list was reloaded while they were being fetched.
      if (pages !== this.#pages) return true
      this.error = undefined
      pages.set(page, rows)
      // The pinset's size includes hidden records, so a page may lie beyond the end.
      if (rows.length < PAGE) this.#total = Math.min(this.#total ?? this.maxRows, page * PAGE + rows.length)
      const [oldest] = pages.keys()
      if (this.#isRandomAccess && pages.size > MAX_CACHED_PAGES && oldest !== undefined) pages.delete(oldest)
    } catch (err) {
      if (this.#isStopped) return false
      this.error = err
      this.#changed()
      return false
    }
    this.#changed()
    return true
  }

  /** Yields rows starting at `page`. `last` is the preceding row, if known. */
  async *#rows(page: number, last: PinRow | undefined, limit: number): AsyncIterable<PinRow> {
    const { order } = this
    const cursor = order === 'largest' ? undefined : last?.cid
    const options = {
      limit: Math.min(limit, this.maxRows - page * PAGE),
      signal: this.#control.signal,
      cursor,
      ...criteriaOf(this.#filter),
    }
    if (options.limit <= 0) return
    if (!this.isByStatus) {
      const skip = cursor === undefined ? page * PAGE : 0
      const isNewestFirst = order === 'newest'
      const before = isNewestFirst && last !== undefined ? { before: last.created ?? 0n } : {}
      const selection = {
        ...options,
        ...before,
        isNewestFirst,
        isLargestFirst: order === 'largest',
        onUnknownSizes: (count: number) => {
          this.unknownSizes = count
        },
        ...(skip > 0 && { skip }),
      }
      for await (const pin of this.#server.allocations(PinType.all, selection)) yield rowOf(pin)
      return
    }
    const filter = statusMaskOf(this.#filter)
    for await (const info of this.#server.statusAll(filter, { ...options, ...replicasOf(this.#filter) })) {
      // With a status filter, `info` lists only the peers that match the filter. Do not cache such an incomplete
      // status.
      if (filter === 0) this.statuses.set(info.cid, info)
      yield { cid: info.cid, name: info.name, created: info.created, expireAt: undefined, size: info.size }
    }
  }

  /**
   * Fetches the statuses of the visible pins. Unless `all` is set, skips pins whose status is unlikely to change soon.
   */
  async pollStatuses(all: boolean): Promise<void> {
    const [first, last] = this.#range
    const cids: string[] = []
    for (let i = first; i <= last; i++) {
      const cid = this.row(i)?.cid
      const known = cid === undefined ? undefined : this.statuses.get(cid)
      if (cid !== undefined && (all || known === undefined || !replicaStatusOf(known).isSettled)) cids.push(cid)
    }
    if (cids.length === 0) return
    for await (const info of this.#server.statusCids(cids, { signal: this.#control.signal }))
      this.statuses.set(info.cid, info)
    this.#changed()
  }

  #changed(): void {
    this.version.value++
  }

  /** Delays the re-render, so that rows arriving one by one are rendered together. */
  #changedSoon(): void {
    this.#renderTimer ??= setTimeout(() => {
      this.#renderTimer = undefined
      this.#changed()
    }, RENDER_DELAY_MS)
  }
}

const rowOf = ({ cid, name, timestamp: created, expireAt, size }: SizedPin): PinRow => ({
  cid,
  name,
  created,
  expireAt,
  size,
})
