import { dateOf, nameHolderOf } from '@cluster/accounts/versions'
import {
  type GlobalPinInfo,
  isRecord,
  millisOf,
  nanosOf,
  PIN_SORTS,
  type PinRequest,
  PinType,
  pinMarks,
  pinNamesOf,
  type SizedPin,
  TrackerStatus,
} from '@cluster/interface'
import type { RestClient } from '@cluster/rest-api/client'
import { signal } from '@preact/signals'
import { isVersion } from './activity.ts'
import { lineOf, linesByName, type PinLine, type PinRow, type PlacedLine } from './pin-lines.ts'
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

export const PIN_ORDERS = ['cid', 'newest', 'largest', ...PIN_SORTS] as const
export type PinOrder = (typeof PIN_ORDERS)[number]

export interface PinFilter {
  readonly search: string
  readonly holder: string
  readonly state: PinState
  readonly order: PinOrder
  /** Leaves out the pins that only objects in buckets need. */
  readonly hidesObjects?: boolean
}

type PinLists = Pick<RestClient, 'allocations' | 'statusAll' | 'statusCids'>

/** Lists the versions of a named pin. */
type ListVersions = (name: string, signal: AbortSignal) => Promise<readonly PinRequest[]>

const PAGE = 100
/** Pins that share a name add no lines, so scrolling alone does not bound loading. It pauses after this many such pages. */
const IDLE_PAGES_MAX = 10
/**
 * Largest pinset that is sorted by age by default. A larger pinset is only sorted on request, because sorting it is
 * slow on the peer.
 */
export const SORTED_MAX = 20_000
/** The peer's maximum number of rows per request, and in a ranked list. */
const ROWS_MAX = 10_000
const RENDER_DELAY_MS = 200
/** Maximum number of cached pages. */
const MAX_CACHED_PAGES = 200
const EXPIRING_MS = 7 * 86_400_000
const WAITING = TrackerStatus.pinning | TrackerStatus.pinQueued

const isByStatus = ({ state }: Pick<PinFilter, 'state'>): boolean => state !== '' && state !== 'expiring'

/** Whether the peer sorts all matching pins for each page. It then has no cursor, and returns at most `ROWS_MAX`. */
const isRanked = (order: PinOrder): boolean => order !== 'cid' && order !== 'newest'

/** The API always returns statuses in CID order. */
export const orderOf = (filter: PinFilter): PinOrder => (isByStatus(filter) ? 'cid' : filter.order)

/** The request options that select the pins of a filter, except by their status. */
const criteriaOf = ({ search, holder, state, hidesObjects = false }: PinFilter) => ({
  // A record that the overview counts as a problem must be found by its status.
  hidesRecords: !isByStatus({ state }),
  hidesObjects,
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
  for await (const pin of server.allocations(PinType.all, criteria)) if (cids?.has(pin.cid) ?? !isRecord(pin)) yield pin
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
  readonly #listVersions: ListVersions
  /** The versions of the names that have been visible, and the pages that were loaded when they were asked for. */
  readonly #versions = new Map<string, { readonly rows: readonly PinRow[]; readonly pages: unknown }>()
  /** The names that the user has opened or closed. */
  readonly #toggled = new Set<string>()
  #cachedLines: readonly PlacedLine[] | undefined
  /** The number of pages that were loaded when the user last asked for more. */
  #resumedAt = 0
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

  constructor(server: PinLists, filter: PinFilter, listVersions: ListVersions) {
    this.#server = server
    this.#listVersions = listVersions
    this.#filter = filter
  }

  get isUnfiltered(): boolean {
    const { search, holder, state } = this.#filter
    return search === '' && holder === '' && state === '' && !this.hidesObjects
  }

  get hidesObjects(): boolean {
    return this.#filter.hidesObjects === true
  }

  /** Whether the list is filtered by pin status, in which case its rows can change while the pinset stays the same. */
  get isByStatus(): boolean {
    return isByStatus(this.#filter)
  }

  get order(): PinOrder {
    return orderOf(this.#filter)
  }

  /** The number of rows after which the list ends, even if more pins match. */
  get maxRows(): number {
    return isRanked(this.order) ? ROWS_MAX : Number.POSITIVE_INFINITY
  }

  /** The number of pins known so far. `inPinset` is the number without a filter. */
  count(inPinset: number): number {
    if (this.isUnfiltered && this.#total === undefined) return Math.min(inPinset, this.maxRows)
    return this.#isByName ? this.loaded.length : (this.#total ?? this.#pages.size * PAGE + this.#found.length)
  }

  /** The number of lines, including one that stands for those that are not known yet. */
  lineCount(inPinset: number): number {
    if (this.#isByName) return this.#lines.length + Number(this.#total === undefined)
    return this.count(inPinset) + Number(this.hasMore)
  }

  /** A list by status and a ranked one are about single pins, and one with random access cannot know the pins before a page. */
  get #isByName(): boolean {
    return !this.isByStatus && !this.#isRandomAccess && !isRanked(this.order)
  }

  get #lines(): readonly PlacedLine[] {
    this.#cachedLines ??= linesByName(this.loaded, {
      complete: (name, rows) => this.#withVersions(name, rows),
      isOpen: (name) => this.isOpen(name),
    })
    return this.#cachedLines
  }

  /** A version has a date of its own, and may be on a page that has not been loaded. */
  #withVersions(name: string, rows: readonly PinRow[]): readonly PinRow[] {
    const versions = this.#versions.get(name)?.rows
    if (versions === undefined) return rows
    const byCid = new Map(rows.map((row) => [row.cid, row]))
    for (const version of versions) {
      const row = byCid.get(version.cid)
      if (row !== undefined) byCid.set(row.cid, { ...row, addedAt: version.addedAt, date: version.date })
      else if (this.isUnfiltered && this.#total === undefined) byCid.set(version.cid, version)
    }
    return [...byCid.values()]
  }

  /** Whether the versions of a name are listed. A search starts with them, since it may have matched any. */
  isOpen(name: string): boolean {
    return this.#toggled.has(name) === (this.#filter.search === '')
  }

  toggle(name: string): void {
    if (!this.#toggled.delete(name)) this.#toggled.add(name)
    this.#changed()
    void this.#load()
  }

  /** Whether further pages wait for `resume`. */
  get isPaused(): boolean {
    if (!this.#isByName || this.#total !== undefined) return false
    const lastUseful = Math.floor((this.#lines.at(-1)?.at ?? 0) / PAGE)
    return this.#pages.size >= Math.max(lastUseful, this.#resumedAt) + IDLE_PAGES_MAX
  }

  resume(): void {
    this.#resumedAt = this.#pages.size
    void this.#load()
  }

  /** Whether a page can be loaded without loading the preceding pages. */
  get #isRandomAccess(): boolean {
    return this.isUnfiltered && this.order !== 'newest'
  }

  /** Whether there may be more rows than `count` returns. */
  get hasMore(): boolean {
    return !this.isUnfiltered && this.#total === undefined
  }

  line(index: number): PinLine | undefined {
    if (this.#isByName) return this.#lines[index]
    const row = this.#row(index)
    return row && lineOf(row)
  }

  #row(index: number): PinRow | undefined {
    const page = Math.floor(index / PAGE)
    return (page === this.#pages.size && !this.#isRandomAccess ? this.#found : this.#pages.get(page))?.[index % PAGE]
  }

  /** All pins loaded so far. */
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

  /** Sets the range of visible lines. */
  show(first: number, last: number): void {
    this.#range = [first, last]
    void this.#load()
  }

  /** Call this when the pinset has changed. The old rows stay visible until the new rows have arrived. */
  async reload(): Promise<void> {
    const shown = this.#visiblePages()
    const first = this.#isRandomAccess ? (shown[0] ?? 0) : 0
    // Later pages may have pins of the visible names.
    const kept = this.#isByName ? Math.min(this.#pages.size, IDLE_PAGES_MAX - 1) : 0
    const wanted = (Math.max(shown.at(-1) ?? 0, kept) - first + 1) * PAGE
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
    const rowAt = (line: number) => (this.#isByName ? (this.#lines[line]?.at ?? this.#pages.size * PAGE) : line)
    const [first, last] = this.#range.map((line) => Math.floor(rowAt(line) / PAGE))
    return Array.from({ length: (last ?? 0) - (first ?? 0) + 1 }, (_, i) => (first ?? 0) + i)
  }

  #missing(): number | undefined {
    if (this.#isRandomAccess) return this.#visiblePages().find((page) => !this.#pages.has(page))
    if (this.isPaused) return undefined
    const next = this.#pages.size
    return this.#total === undefined && this.#visiblePages().some((page) => page >= next) ? next : undefined
  }

  /** Loads pages one at a time, skipping any that the user has scrolled past in the meantime. */
  async #load(): Promise<void> {
    if (this.isLoading) return
    this.isLoading = true
    while (!this.#isStopped && (await this.#readNext()));
    this.isLoading = false
    this.#changed()
    await this.pollStatuses(false).catch(() => undefined)
  }

  /** Returns false if nothing is missing, or the request has failed. */
  async #readNext(): Promise<boolean> {
    const page = this.#missing()
    if (page !== undefined) return this.#read(page)
    const pages = this.#pages
    const line = this.#visibleLines().find(
      ({ name, pins }) =>
        this.#isByName && this.#versions.get(name)?.pages !== pages && pins.some((row) => row.isVersion),
    )
    if (line === undefined) return false
    try {
      const versions = await this.#listVersions(line.name, this.#control.signal)
      this.#versions.set(line.name, { rows: versions.filter(({ isFinal }) => !isFinal).map(rowOfVersion), pages })
      this.#changed()
      return true
    } catch (err) {
      this.error = err
      return false
    }
  }

  #visibleLines(): readonly PinLine[] {
    const [first, last] = this.#range
    return Array.from({ length: last - first + 1 }, (_, i) => this.line(first + i) ?? []).flat()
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
    const cursor = isRanked(order) ? undefined : last?.cid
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
        sort: PIN_SORTS.find((sort) => sort === order),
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
      const { cid, name, created, size } = info
      const date = millisOf(created ?? 0n)
      yield { cid, name, names: pinNamesOf(info), created, addedAt: date, date, expireAt: undefined, size }
    }
  }

  /**
   * Fetches the statuses of the visible pins. Unless `all` is set, skips pins whose status is unlikely to change soon.
   */
  async pollStatuses(all: boolean): Promise<void> {
    const cids = [...new Set(this.#visibleLines().map(({ row }) => row.cid))].filter((cid) => {
      const known = this.statuses.get(cid)
      return all || known === undefined || !replicaStatusOf(known).isSettled
    })
    if (cids.length === 0) return
    for await (const info of this.#server.statusCids(cids, { signal: this.#control.signal }))
      this.statuses.set(info.cid, info)
    this.#changed()
  }

  #changed(): void {
    this.#cachedLines = undefined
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

const rowOf = (pin: SizedPin): PinRow => ({
  cid: pin.cid,
  name: pin.name,
  names: pinNamesOf(pin),
  fileName: pinMarks(pin).fileName,
  created: pin.timestamp,
  addedAt: nameHolderOf(pin).addedAt,
  date: nameHolderOf(pin).date,
  isVersion: isVersion(pin),
  expireAt: pin.expireAt,
  size: pin.size,
})

const rowOfVersion = ({ cid, name, createdAt, metadata, expiresAt, size }: PinRequest): PinRow => ({
  cid,
  name,
  names: [name],
  isOnlyVersion: true,
  created: nanosOf(createdAt),
  addedAt: createdAt,
  date: dateOf({ createdAt, metadata }),
  expireAt: expiresAt === undefined ? undefined : nanosOf(expiresAt),
  size,
})
