/** Shows and finds the administrators' named pins in the pinset. An account's are only in its own view. */

import {
  adminVersionCids,
  isUnreleased,
  mayBeAdminVersion,
  queryRequests,
  Tables,
  versionNames,
} from '@cluster/accounts'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  type ConsensusSession,
  type ListOptions,
  nanosOf,
  type Pin,
  type Rows,
  type StateReader,
  withNamedPins,
} from '@cluster/interface'
import { cidToBytes } from '@cluster/runtime/forms'
import { laterExpiry } from './merged-options.ts'
import { isRequested, ownPins } from './own-pins.ts'

export interface NamedPinDeps {
  readonly consensus: Pick<ConsensusSession, 'accountLog'>
}

type Listed = Pick<Pin, 'cid' | 'name' | 'metadata'>

/** Pins per chunk, among those that only a named pin matches. */
const CHUNK = 50

/** The largest page of requests. */
const REQUESTS_MAX = 1_000

const isPin = (item: Listed): item is Pin => 'maxDepth' in item

/** The pinset has no expiry for a CID that is requested. It is unpinned once its own pin and all requests have expired. */
export async function requestedExpiryOf(rows: Rows, pin: Pin, options: AbortOptions): Promise<Pin['expireAt']> {
  const needs = new Tables(rows).needs(pin.cid)
  if (needs.some(([, , , , , areEntries]) => areEntries)) return undefined
  const accounts = [...new Set(needs.map(([account]) => account))].sort()
  const { requests, next } = await queryRequests(rows, accounts, { cids: [pin.cid], limit: REQUESTS_MAX }, options)
  const ends = [
    ...ownPins([pin]).map(({ expireAt }) => expireAt),
    ...requests.filter(isUnreleased).map(({ expiresAt }) => (expiresAt === undefined ? undefined : nanosOf(expiresAt))),
  ]
  return next === undefined ? ends.reduce(laterExpiry, ends[0]) : undefined
}

/** Adds the names of its named pins to a pin or a status, and to a pin the expiry that its requests give it. */
export async function showNames<T extends Listed>(
  { consensus }: NamedPinDeps,
  stored: T,
  options: AbortOptions = {},
): Promise<T> {
  const rows = consensus.accountLog?.rows
  if (rows === undefined) return stored
  const item =
    isPin(stored) && isRequested(stored)
      ? { ...stored, expireAt: await requestedExpiryOf(rows, stored, options) }
      : stored
  if (!mayBeAdminVersion(rows, item)) return item
  return withNamedPins(item, await versionNames(rows, ADMIN_ACCOUNT, item.cid, options))
}

/** Like `showNames`. A chunk without requested pins passes through unchanged. */
export async function* showAllNames<T extends Listed>(
  deps: NamedPinDeps,
  chunks: AsyncIterable<readonly T[]>,
  options: AbortOptions,
): AsyncIterable<readonly T[]> {
  const rows = deps.consensus.accountLog?.rows
  for await (const chunk of chunks)
    yield rows !== undefined && chunk.some((item) => (isPin(item) ? isRequested(item) : mayBeAdminVersion(rows, item)))
      ? await Promise.all(chunk.map((item) => showNames(deps, item, options)))
      : chunk
}

/** Like `state.list`, but the criteria also select the pins whose named pin matches, which the pinset's index lacks. */
export async function* listWithVersions(
  { state, consensus }: NamedPinDeps & { readonly state: StateReader },
  options: ListOptions,
): AsyncIterable<readonly Pin[]> {
  const { criteria, after, skip, signal } = options
  const rows = consensus.accountLog?.rows
  const cids = rows && criteria && !skip ? await adminVersionCids(rows, criteria, signal && { signal }) : undefined
  if (!cids?.size) return yield* state.list(options)
  const start = after === undefined ? undefined : cidToBytes(after)
  // In descending key order, so that the next one is the last.
  const waiting = [...cids]
    .map((cid) => ({ cid, key: cidToBytes(cid) }))
    .filter(({ key }) => start === undefined || Buffer.compare(key, start) > 0)
    .sort((a, b) => Buffer.compare(b.key, a.key))
  const isDue = (pin: Pin): boolean => {
    const next = waiting.at(-1)
    return next !== undefined && Buffer.compare(next.key, cidToBytes(pin.cid)) < 0
  }
  async function* takeWhile(isWanted: () => boolean): AsyncIterable<readonly Pin[]> {
    while (isWanted()) {
      const pins: Pin[] = []
      while (pins.length < CHUNK && isWanted()) {
        const pin = await state.get(waiting.pop()?.cid ?? '')
        if (pin !== undefined) pins.push(pin)
      }
      yield pins
    }
  }
  for await (const chunk of state.list(options)) {
    let run: Pin[] = []
    for (const pin of chunk.filter(({ cid }) => !cids.has(cid))) {
      if (isDue(pin)) {
        yield run
        run = []
        yield* takeWhile(() => isDue(pin))
      }
      run.push(pin)
    }
    yield run
  }
  yield* takeWhile(() => waiting.length > 0)
}
