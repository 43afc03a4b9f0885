import {
  type BulkChange,
  type BulkOptions,
  ClusterError,
  type RestoredPin,
  rejectUnknownPinOptions,
  withoutSearchMark,
} from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { assertPlainPin, type BulkPathChange, encodeBulkChange, encodeBulkEnd } from '../contract/bulk-json.ts'
import { NDJSON } from '../contract/in-band-error.ts'
import { AllocationNames, hasOnlyIds } from './allocation-names.ts'
import { coalesced } from './coalesce.ts'
import { pathParams } from './content-calls.ts'
import type { CallOptions, Exchange } from './exchange.ts'
import { affectsAllPins, RestError } from './rest-error.ts'
import type { Iterated, Results } from './results.ts'
import { optionEntries, pinOptionEntries, queryText } from './to-query.ts'

type Change = BulkChange | BulkPathChange
type Changes = Iterable<Change> | AsyncIterable<Change>
type Options = { readonly command?: string } & BulkOptions & CallOptions

/** The result of one change. */
export interface BulkResult extends RestoredPin {
  /** The HTTP status of a failed single request. Set only with a peer that has no bulk route. */
  readonly status?: number
}

export interface BulkCalls {
  /**
   * Pins and unpins many CIDs in order, as one operation (docs/operations/bulk.md). Yields one result for each change,
   * once it is committed. A failed change does not throw, but is yielded with an `error`. The iteration throws unless
   * every change was answered. Nothing is unpinned unless `changes` ends without an error. `command` is the operation's
   * label in the history.
   *
   * Go peers get one request per change. Their unpins cannot be undone, and every pin is reported as `add`.
   */
  bulk(changes: Changes, options?: Options): Results<BulkResult>
}

/** The number of concurrent requests to a peer that has no bulk route. */
const SINGLE_REQUESTS_MAX = 64
/** The statuses with which such a peer responds. */
const NO_ROUTE: ReadonlySet<number> = new Set([404, 405, 501])
/** How long the result of asking a peer for the route is reused. Peers get upgraded, and the client fails over. */
const PROBE_VALID_MS = 10_000

const NO_VERSION_REMOVAL = 'the contacted peer is a Go peer, and has no versions to remove'

const headers = { 'content-type': NDJSON }

export function bulkCalls(exchange: Exchange): Iterated<BulkCalls> {
  let probed = { hasRoute: false, validUntil: 0 }
  return {
    async *bulk(changes, options = {}) {
      // Ask first, because `changes` can be read only once.
      if (performance.now() >= probed.validUntil)
        probed = { hasRoute: await hasRoute(exchange, options), validUntil: performance.now() + PROBE_VALID_MS }
      const names = new AllocationNames(exchange, options)
      yield* (probed.hasRoute ? streamed : oneByOne)(exchange, checked(changes, names), options)
    },
  }
}

async function hasRoute(exchange: Exchange, { signal }: CallOptions): Promise<boolean> {
  const query = queryText(optionEntries(ROUTES.bulk, { isDryRun: true }))
  try {
    for await (const _ of exchange.stream('bulk', { signal, headers, query, body: encodeBulkEnd(0) }));
    return true
  } catch (err) {
    if (err instanceof RestError && NO_ROUTE.has(err.status)) return false
    throw err
  }
}

/** Throws TypeError for a change that would not be applied as written. Yields each with full peer IDs. */
async function* checked(changes: Changes, names: AllocationNames): AsyncGenerator<Change> {
  for await (const change of changes) {
    if (change.type !== 'pin' && change.type !== 'unpin')
      throw new TypeError(`the type of a change must be pin or unpin: ${JSON.stringify(change)}`)
    if (change.type === 'unpin') yield change
    else if ('path' in change) {
      const { options = {} } = change
      rejectUnknownPinOptions(options, 'pin')
      yield hasOnlyIds(options) ? change : { ...change, options: await names.resolve(options) }
    } else {
      assertPlainPin(change.pin)
      yield hasOnlyIds(change.pin) ? change : { ...change, pin: await names.resolve(change.pin) }
    }
  }
}

async function* streamed(exchange: Exchange, changes: AsyncIterable<Change>, o: Options): AsyncGenerator<BulkResult> {
  let sent = 0
  let answered = 0
  let isComplete = false
  async function* lines(): AsyncGenerator<Uint8Array> {
    const encoder = new TextEncoder()
    for await (const change of changes) {
      sent++
      yield encoder.encode(`${encodeBulkChange(change)}\n`)
    }
    yield encoder.encode(`${encodeBulkEnd(sent)}\n`)
  }
  const query = queryText(optionEntries(ROUTES.bulk, o))
  const call = { signal: o.signal, body: coalesced(lines()), headers, query }
  for await (const line of exchange.uploaded('bulk', call)) {
    if ('type' in line) isComplete = line.changes === sent
    else {
      answered++
      yield line
    }
  }
  if (!isComplete || answered !== sent)
    throw new RestError(0, `the response ended after ${answered} results: the other changes may not have been applied`)
}

/** The CID of a change, or its path if that is more than a CID. */
function targetOf(change: Change): string {
  if ('path' in change) return change.path.replace(/^\/ipfs\/(?=[^/]+$)/, '')
  return change.type === 'pin' ? change.pin.cid : change.cid
}

/** Keeps the order and the guards of the route, with one request per change. */
async function* oneByOne(exchange: Exchange, changes: AsyncIterable<Change>, o: Options): AsyncGenerator<BulkResult> {
  let failed = 0
  for await (const group of independentGroups(heldBack(changes, o))) {
    const settled = await Promise.allSettled(group.map((change) => applyOne(exchange, change, failed, o)))
    for (const [i, result] of settled.entries()) {
      if (result.status === 'rejected') throw result.reason
      if (group[i]?.type === 'pin' && result.value.error !== '') failed++
      yield result.value
    }
  }
}

/** Holds back the first unpin and everything after it until the input has ended. */
async function* heldBack(changes: AsyncIterable<Change>, { maxRemovals: max }: BulkOptions): AsyncGenerator<Change> {
  const held: Change[] = []
  let removals = 0
  for await (const change of changes) {
    if ('request' in change && change.request !== undefined) throw new RestError(501, NO_VERSION_REMOVAL)
    if (change.type === 'unpin') removals++
    if (removals > 0 || max !== undefined) held.push(change)
    else yield change
  }
  if (max !== undefined && removals > max) {
    const { message, code } = new ClusterError('TOO_MANY_REMOVALS', { removals, max })
    throw new RestError(409, message, code)
  }
  yield* held
}

/** Yields groups of changes that may be sent concurrently: all of one type, and none depends on another. */
async function* independentGroups(changes: AsyncIterable<Change>): AsyncGenerator<readonly Change[]> {
  let group: Change[] = []
  const targets = new Set<string>()
  for await (const change of changes) {
    const target = targetOf(change)
    const isUpdate = change.type === 'pin' && ('path' in change ? change.options : change.pin)?.pinUpdate !== undefined
    const isDependent = group[0]?.type !== change.type || targets.has(target) || isUpdate
    if (group.length >= SINGLE_REQUESTS_MAX || (group.length > 0 && isDependent)) {
      yield group
      group = []
      targets.clear()
    }
    group.push(change)
    targets.add(target)
  }
  if (group.length > 0) yield group
}

async function applyOne(exchange: Exchange, change: Change, failed: number, o: Options): Promise<BulkResult> {
  const isPin = change.type === 'pin'
  const result = { cid: targetOf(change), name: '', change: isPin ? 'add' : 'remove', what: '', error: '' } as const
  if (!isPin && failed > 0)
    return { ...result, error: `not removed, because ${failed} ${failed === 1 ? 'pin' : 'pins'} of the input failed` }
  try {
    const { cid, name } = await request(exchange, change, o)
    return { ...result, cid, name, what: isPin ? '' : 'no undo' }
  } catch (err) {
    if (!(err instanceof RestError)) throw err
    const { status, code, message } = err
    if (!isPin && code === 'PIN_NOT_FOUND') return { ...result, change: 'keep', what: 'not pinned' }
    if (affectsAllPins(err)) throw err
    return { ...result, error: message, status, ...(code && { code }) }
  }
}

function request(exchange: Exchange, change: Change, { isDryRun, signal }: Options) {
  const target = targetOf(change)
  const isPath = 'path' in change && change.path === target
  const call = { signal, params: isPath ? pathParams(target) : { hash: target } }
  if (change.type === 'unpin') {
    if (!isDryRun) return exchange.one(isPath ? 'unpinPath' : 'unpin', call)
    if (isPath) throw new RestError(501, 'the contacted peer cannot resolve a path in a dry run: use the CID')
    return exchange.one('allocation', call)
  }
  const options = 'path' in change ? (change.options ?? {}) : change.pin
  // A peer without the bulk route knows no search marks, and would store one as a user's metadata.
  const query = queryText(pinOptionEntries({ ...options, metadata: withoutSearchMark(options.metadata ?? {}) }))
  if (isDryRun) return exchange.one(isPath ? 'planPath' : 'plan', { ...call, query })
  return exchange.one(isPath ? 'pinPath' : 'pin', { ...call, query })
}
