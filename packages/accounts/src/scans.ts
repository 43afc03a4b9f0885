import { type AbortOptions, ADMIN_ACCOUNT, type Row, type RowRange, type Rows } from '@cluster/interface'
import { createdAtOf, entryOfKey, KEYS, rangeOf, timeRange } from './keys.ts'
import type { Former, StoredAccount, StoredEntry, StoredRequest, TokenRecord } from './records.ts'
import { type NamedPin, Tables } from './tables.ts'

const NAMES_CHUNK = 200

export interface FormerEntry {
  readonly owner: string
  readonly index: number
  readonly former: Former
}

export async function* values<T>(rows: Rows, prefix: string, options: AbortOptions): AsyncGenerator<readonly T[]> {
  for await (const chunk of rows.scan({ ...rangeOf(prefix), ...options }))
    yield chunk.map(([, value]): T => JSON.parse(value))
}

export const scanAccounts = (rows: Rows, options: AbortOptions): AsyncGenerator<readonly StoredAccount[]> =>
  values(rows, KEYS.account(), options)

/** The tokens that administrators have issued, apart from upload tokens. */
export const scanTokens = (rows: Rows, options: AbortOptions): AsyncGenerator<readonly TokenRecord[]> =>
  values(rows, KEYS.token(), options)

/** The temporary tokens of one account or of all. */
export async function* scanTemporaryTokens(
  rows: Rows,
  account: string | undefined,
  options: AbortOptions,
): AsyncGenerator<readonly TokenRecord[]> {
  if (account === undefined) return yield* values<TokenRecord>(rows, KEYS.temporaryToken(), options)
  const tables = new Tables(rows)
  const prefix = KEYS.temporaryTokensOf(account)
  for await (const chunk of rows.scan({ ...rangeOf(prefix), ...options }))
    yield chunk.flatMap(([key]) => tables.token(key.slice(prefix.length)) ?? [])
}

/** The requests of an account that are no entries, listed or not, newest first. */
export const scanRequests = (
  rows: Rows,
  account: string,
  options: AbortOptions,
): AsyncGenerator<readonly StoredRequest[]> => values(rows, KEYS.requests(account), options)

/** The entries of an account, current or not, newest first. */
export const scanEntries = (
  rows: Rows,
  account: string,
  options: AbortOptions,
): AsyncGenerator<readonly StoredEntry[]> => values(rows, KEYS.entries(account), options)

export async function* scanRequestsAndEntries(
  rows: Rows,
  account: string,
  options: AbortOptions,
): AsyncGenerator<readonly StoredRequest[]> {
  yield* scanRequests(rows, account, options)
  yield* scanEntries(rows, account, options)
}

/** The names that can own requests, sorted: all accounts and the built-in one. */
export async function ownerNames(rows: Rows, options: AbortOptions): Promise<readonly string[]> {
  const accounts = await Array.fromAsync(scanAccounts(rows, options))
  return [ADMIN_ACCOUNT, ...accounts.flat().map(({ name }) => name)].sort()
}

/** The named pins of an account. A caller reads their versions one by one, so the chunks are small. */
export async function* scanNamedPins(
  rows: Rows,
  account: string,
  options: AbortOptions,
): AsyncGenerator<readonly NamedPin[]> {
  for await (const chunk of rows.scan({ ...rangeOf(KEYS.versions(account)), chunk: NAMES_CHUNK, ...options }))
    yield chunk.map(([, value]): NamedPin => JSON.parse(value))
}

/** The named pins of all accounts. */
export async function* scanNames(rows: Rows, options: AbortOptions): AsyncGenerator<{ account: string; name: string }> {
  const tables = new Tables(rows)
  for (const account of await ownerNames(rows, options))
    for await (const chunk of scanNamedPins(rows, account, options))
      for (const { versions } of chunk) {
        const name = tables.requestAt(account, versions[0] ?? 0)?.name
        if (name !== undefined) yield { account, name }
      }
}

/** Up to `limit` rows from the start of a range. */
export async function firstRows(rows: Rows, range: RowRange, limit: number): Promise<readonly Row[]> {
  const found: Row[] = []
  for await (const chunk of rows.scan({ ...range, chunk: limit })) if (found.push(...chunk) >= limit) break
  return found.slice(0, limit)
}

/** The requests that the leader has to watch or remove, newest first, starting after the one created at `before`. */
export async function pendingRequests(
  rows: Rows,
  account: string,
  { before, limit, ...options }: { before?: number | undefined; limit: number } & AbortOptions,
): Promise<readonly StoredRequest[]> {
  const range = { ...timeRange(KEYS.pending(account), { before }), ...options }
  const tables = new Tables(rows)
  return (await firstRows(rows, range, limit)).flatMap(([key]) => tables.requestAt(account, createdAtOf(key)) ?? [])
}

/** The requests that expire at or before `time`. */
export async function* expiredRequests(
  rows: Rows,
  time: number,
  options: AbortOptions,
): AsyncGenerator<readonly StoredRequest[]> {
  const tables = new Tables(rows)
  for await (const chunk of rows.scan({ gt: KEYS.expiry(), lt: KEYS.expiry(Math.floor(time) + 1), ...options }))
    yield chunk.flatMap(([key]) => tables.requestAt(key.split(' ')[2] ?? '', createdAtOf(key)) ?? [])
}

/**
 * One listed request for each CID of an account, the newest, in the order of the CIDs' text. `isOnly` is set if the
 * account is known to have no other request for the CID.
 */
export async function* requestsByCid(
  rows: Rows,
  account: string,
  { after, ...options }: { readonly after?: string | undefined } & AbortOptions,
): AsyncGenerator<readonly (StoredRequest & { readonly isOnly: boolean })[]> {
  const tables = new Tables(rows)
  const start = after === undefined ? {} : { gt: rangeOf(KEYS.cid(account, after)).lt }
  let last: string | undefined
  for await (const chunk of rows.scan({ ...rangeOf(KEYS.cids(account)), ...start, ...options })) {
    const found = []
    for (const [i, [key]] of chunk.entries()) {
      const request = tables.requestAt(account, createdAtOf(key))
      if (request === undefined || request.cid === last) continue
      last = request.cid
      found.push({ ...request, isOnly: chunk[i + 1]?.[0].startsWith(KEYS.cid(account, last)) === false })
    }
    if (found.length > 0) yield found
  }
}

/** History entries of one account or all, of one operation or all. Within an account, the newest come first. */
export async function* scanHistory(
  rows: Rows,
  {
    account,
    operation,
    isOldestFirst,
  }: { account?: string | undefined; operation?: string | undefined; isOldestFirst?: boolean },
  options: AbortOptions,
): AsyncGenerator<readonly FormerEntry[]> {
  if (operation !== undefined && !/^[0-9a-f]{12}$/.test(operation)) return
  const tables = new Tables(rows)
  const prefix = operation === undefined ? KEYS.history(account) : KEYS.operation(operation, account)
  for await (const chunk of rows.scan({ ...rangeOf(prefix), isReversed: !isOldestFirst, ...options }))
    yield chunk.flatMap(([key]) => {
      const { account: owner, index } = entryOfKey(key)
      const former = tables.former(owner, index)
      return former === undefined ? [] : { owner, index, former }
    })
}

/** The names with a history, which includes removed accounts. */
export async function* namesWithHistory(rows: Rows, options: AbortOptions): AsyncGenerator<string> {
  for (let range = { ...rangeOf(KEYS.history()), ...options }; ;) {
    const [first] = await firstRows(rows, range, 1)
    if (first === undefined) return
    const { account } = entryOfKey(first[0])
    yield account
    range = { ...range, gt: rangeOf(KEYS.history(account)).lt }
  }
}
