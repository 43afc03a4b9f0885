import {
  type AbortOptions,
  badRequest,
  type NameMatch,
  pinHasText,
  REQUEST_STATUSES,
  type RequestQuery,
  type Rows,
} from '@cluster/interface'
import { createdAtOf, KEYS, timeRange } from './keys.ts'
import { ACCOUNT_NAME, isListed, type StoredRequest } from './records.ts'
import { Tables } from './tables.ts'

const LIMIT_DEFAULT = 100
const LIMIT_MAX = 1_000
const CIDS_MAX = 100

export interface StoredPage {
  readonly requests: readonly StoredRequest[]
  readonly next?: string | undefined
  readonly count?: number | undefined
}

/** Searches the listed requests of the given accounts, which must be sorted. Throws BAD_REQUEST. */
export async function queryRequests(
  rows: Rows,
  accounts: readonly string[],
  query: RequestQuery,
  options: AbortOptions = {},
): Promise<StoredPage> {
  const { limit = LIMIT_DEFAULT, cids = [], withCount } = query
  if (!Number.isInteger(limit) || limit < 0 || limit > LIMIT_MAX)
    throw badRequest(`the limit is ${limit}, but must be from 0 to ${LIMIT_MAX}`)
  if (cids.length > CIDS_MAX)
    throw badRequest(`${cids.length} CIDs are too many for one query: the maximum is ${CIDS_MAX}`)
  const cursor = parseCursor(query.cursor)
  // One more than the limit shows whether there is a next page.
  const found: StoredRequest[] = []
  let count = 0
  for (const account of accounts) {
    if (found.length > limit && !withCount) break
    if (cursor !== undefined && account < cursor.account) continue
    const before =
      account === cursor?.account ? Math.min(query.before ?? cursor.createdAt, cursor.createdAt) : query.before
    const search = new Search(rows, account, { ...query, before }, options)
    const matches = await search.run(limit + 1 - found.length)
    found.push(...matches.requests)
    count += matches.count
  }
  const last = found.length > limit ? found[limit - 1] : undefined
  return {
    requests: found.slice(0, limit),
    ...(last && { next: `${last.createdAt}.${last.account}` }),
    ...(withCount && { count }),
  }
}

function parseCursor(cursor: string | undefined): { account: string; createdAt: number } | undefined {
  if (!cursor) return undefined
  const [, createdAt, account = ''] = /^(\d{1,15})\.(.*)$/.exec(cursor) ?? []
  if (!ACCOUNT_NAME.test(account))
    throw badRequest(`invalid cursor ${JSON.stringify(cursor)}: pass the "next" of a page`)
  return { account, createdAt: Number(createdAt) }
}

const MATCHERS: Readonly<Record<NameMatch, (name: string, wanted: string) => boolean>> = {
  exact: (name, wanted) => name === wanted,
  iexact: (name, wanted) => name.toLowerCase() === wanted.toLowerCase(),
  partial: (name, wanted) => name.includes(wanted),
  ipartial: (name, wanted) => name.toLowerCase().includes(wanted.toLowerCase()),
}

/** Whether a request meets all criteria of a query. */
export function matchesQuery(request: StoredRequest, query: RequestQuery): boolean {
  const { cids, name, match = 'exact', search, statuses, metadata = {}, before, after } = query
  return (
    isListed(request) &&
    (!cids?.length || cids.includes(request.cid)) &&
    (!name || MATCHERS[match](request.name, name)) &&
    (!search || pinHasText(request, search)) &&
    (!statuses?.length || statuses.includes(request.status)) &&
    (before === undefined || request.createdAt < before) &&
    (after === undefined || request.createdAt > after) &&
    Object.entries(metadata).every(
      ([key, value]) => Object.hasOwn(request.metadata, key) && request.metadata[key] === value,
    )
  )
}

/** A query within one account. It reads the most selective index, and checks each request against all criteria. */
class Search {
  readonly #rows: Rows
  readonly #tables: Tables
  readonly #account: string
  readonly #query: RequestQuery
  readonly #options: AbortOptions

  constructor(rows: Rows, account: string, query: RequestQuery, options: AbortOptions) {
    this.#rows = rows
    this.#tables = new Tables(rows)
    this.#account = account
    this.#query = query
    this.#options = options
  }

  /** Returns the newest `wanted` matches. `count` is the number of all matches if the query asks for it. */
  async run(wanted: number): Promise<{ requests: readonly StoredRequest[]; count: number }> {
    const { withCount, before, after } = this.#query
    const { prefixes, total, isCovered = false } = this.#plan()
    const isCounted = total !== undefined && before === undefined && after === undefined
    const requests: StoredRequest[] = []
    let count = 0
    for (const prefix of prefixes) {
      const needs = { wanted, counts: withCount === true && !isCounted, isCovered }
      if (wanted > 0 || needs.counts) count += await this.#read(prefix, needs, requests)
    }
    // A request whose status changes meanwhile can be found under two prefixes.
    const distinct = new Map(requests.map((request) => [request.createdAt, request]))
    const newest = [...distinct.values()].sort((a, b) => b.createdAt - a.createdAt).slice(0, wanted)
    return { requests: newest, count: isCounted ? total : count }
  }

  /** Apart from their time, `total` requests match, and with `isCovered` so does every key under the prefixes. */
  #plan(): { prefixes: readonly string[]; total?: number | undefined; isCovered?: boolean } {
    const account = this.#account
    const { cids = [], name, match = 'exact', search, statuses, metadata = {} } = this.#query
    const usage = this.#tables.usage(account)
    const stored = usage.pins - (usage.entries ?? 0)
    if (stored === 0) return { prefixes: [] }
    if (cids.length > 0) return { prefixes: [...new Set(cids)].map((cid) => KEYS.cid(account, cid)) }
    if (name && (match === 'exact' || match === 'iexact')) return { prefixes: [KEYS.name(account, name)] }
    const [entry] = Object.entries(metadata)
    if (entry !== undefined) return { prefixes: [KEYS.metadata(account, ...entry)] }
    const selected = REQUEST_STATUSES.filter((status) => !statuses?.length || statuses.includes(status))
    const count = selected.reduce((sum, status) => sum + usage[status], 0)
    if (count === 0) return { prefixes: [] }
    const total = name || search ? undefined : count
    // Reading one status after the other would miss a request that moves to a status that has been read.
    if (selected.length === REQUEST_STATUSES.length)
      return { prefixes: [KEYS.requests(account)], total, isCovered: total === stored }
    return { prefixes: selected.map((status) => KEYS.status(account, status)), total, isCovered: total !== undefined }
  }

  async #read(
    prefix: string,
    { wanted, counts, isCovered }: { wanted: number; counts: boolean; isCovered: boolean },
    requests: StoredRequest[],
  ): Promise<number> {
    let count = 0
    const range = { ...timeRange(prefix, this.#query), chunk: Math.max(wanted, 1), ...this.#options }
    for await (const chunk of this.#rows.scan(range))
      for (const [key] of chunk) {
        if (count >= wanted && isCovered) {
          count++
          continue
        }
        const request = this.#tables.requestAt(this.#account, createdAtOf(key))
        if (request === undefined || !matchesQuery(request, this.#query)) continue
        if (count++ < wanted) requests.push(request)
        if (count >= wanted && !counts) return count
      }
    return count
  }
}
