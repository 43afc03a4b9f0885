/** The history as users see it. Former pins and former requests are stored apart, and are listed together here. */

import { type Former, isCurrent, scanHistory, Tables, targetOf } from '@cluster/accounts'
import type { Operations } from '@cluster/interface'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  type CidText,
  finderOf,
  type HistoryEntry,
  type HistoryFilter,
  kindOf,
  type OperationInfo,
  type OperationSummary,
  type Pin,
  pinOf,
} from '@cluster/interface'
import {
  accountRows,
  type Caller,
  type Claim,
  changedOptions,
  claimOf,
  type Operation,
  ownPin,
  ownPins,
  parseOperation,
  pinOfRequest,
  withLinkOf,
} from '@cluster/peer-kit'
import { isPart, keyOfRecord } from '@cluster/pinset'
import { formerPin, isStartedBy, type StoredEntry } from '@cluster/replica'
import { yieldToEventLoop } from '@cluster/runtime'
import { cidToBytes } from '@cluster/runtime/forms'
import { asUndone } from './bulk/former-claim.ts'
import type { BulkDeps } from './deps.ts'

const OPERATIONS_LIMIT = 100
const NAMES_MAX = 3
const CHUNK = 500

interface Change {
  readonly operation: Operation
  /** For `account`, the pin only has a name to show. */
  readonly change: HistoryEntry['change'] | 'account'
  readonly pin: Pin
  readonly heldUntil: number | undefined
  /** Whether the pin is as it was before the change, be it through `undo` or otherwise. */
  isUndone(): Promise<boolean>
}

const NO_DEADLINE = { heldUntil: undefined } as const

type Filter = HistoryFilter & AbortOptions
/** Yields the changes that one caller may see, newest first. It applies at least the filter's `operation`. */
type Source = (filter: Filter) => AsyncIterable<readonly Change[]>

/** Administrators see all changes of the pinset and of their versions, and what they did to accounts. */
export const changesOf =
  (deps: BulkDeps, { account }: Caller): Source =>
  (filter) =>
    account === undefined ? allChanges(deps, filter) : ownChanges(deps, account, filter)

/** The history of one account does not name users, who may be administrators. */
async function* ownChanges(deps: BulkDeps, account: string, { operation, cid: _, name: __, ...options }: Filter) {
  await deps.policy.catchUp(options)
  const createdAt = account === ADMIN_ACCOUNT ? 0 : tablesOf(deps).account(account)?.createdAt
  for await (const chunk of scanHistory(accountRows(deps.consensus), { account, operation }, options))
    yield chunk
      .flatMap(({ former }) => (former.request && former.generation === createdAt ? ofFormer(deps, former) : []))
      .map((change) => ({ ...change, operation: { ...change.operation, user: '' }, ...NO_DEADLINE }))
}

const tablesOf = ({ consensus }: BulkDeps): Tables => new Tables(accountRows(consensus))

export async function* historyEntries(source: Source, filter: Filter = {}): AsyncGenerator<readonly HistoryEntry[]> {
  const { cid, name } = filter
  for await (const chunk of source(filter)) {
    const found: HistoryEntry[] = []
    for (const each of chunk) {
      const { change, pin } = each
      const matches = (cid ?? pin.cid) === pin.cid && (name ?? pin.name) === pin.name
      if (matches && change !== 'account' && !isTemporary(each))
        found.push({ ...infoOf(each), ...stateOf(await isUndone(each)), change, pin })
    }
    if (found.length > 0) yield found
  }
}

export async function operationSummaries(
  source: Source,
  { limit = OPERATIONS_LIMIT, search, ...options }: Parameters<Operations['operations']>[0] = {},
): Promise<readonly OperationSummary[]> {
  const wanted = search ? await searchOperations(source, search, limit, options) : undefined
  const found = new Map<string, OperationSummary>()
  const undone = new Map<string, boolean>()
  for await (const chunk of source(options))
    for (const change of chunk) {
      const { id, hasGrace } = change.operation
      if (wanted?.has(id) === false || (!found.has(id) && found.size >= limit) || isTemporary(change)) continue
      // An interrupted bulk removal may have unpinned only shards. It must be listed, so that it can be undone.
      if (hasGrace || !isPart(change.pin)) found.set(id, withChange(found.get(id), change))
      if (!isPart(change.pin) && undone.get(id) !== false) undone.set(id, await isUndone(change))
    }
  return Array.from(found, ([id, summary]) => ({ ...summary, ...stateOf(undone.get(id)) }))
}

/** A summary also counts the pins that do not match, so the operations are selected in a pass of their own. */
async function searchOperations(
  source: Source,
  text: string,
  limit: number,
  options: AbortOptions,
): Promise<ReadonlySet<string>> {
  const hasText = finderOf(text)
  const ids = new Set<string>()
  for await (const entries of historyEntries(source, options))
    for (const { pin, operation } of entries)
      if ((pin.cid === text || hasText(pin.name)) && ids.add(operation).size >= limit) return ids
  return ids
}

/** The pin that protects an upload until it is a version. It is listed if a user's bulk change has removed it. */
const isTemporary = ({ pin, operation }: Change): boolean => kindOf(pin) === 'upload' && !operation.hasGrace

/** A share or its stop has changed nothing that an undo would bring back. */
const isUndone = async (change: Change): Promise<boolean> =>
  !['share', 'unshare'].includes(change.operation.command) && change.isUndone()

const infoOf = ({ operation: { id, command, user, time }, heldUntil }: Change): OperationInfo => ({
  operation: id,
  command,
  user,
  time,
  heldUntil,
})

const stateOf = (isUndone = false): Pick<OperationInfo, 'isUndone'> => (isUndone ? { isUndone } : {})

function withChange(later: OperationSummary | undefined, earlier: Change): OperationSummary {
  const { unpinned = 0, overwritten = 0, names = [], heldUntil = earlier.heldUntil } = later ?? {}
  const change = isPart(earlier.pin) ? undefined : earlier.change
  const name = earlier.pin.name || earlier.pin.cid
  const isNew = change !== undefined && !names.includes(name)
  return {
    ...later,
    ...infoOf(earlier),
    heldUntil,
    unpinned: unpinned + Number(change === 'unpin'),
    overwritten: overwritten + Number(change === 'overwrite'),
    ...(isNew && (names.length < NAMES_MAX ? { names: [name, ...names] } : { hasMoreNames: true })),
  }
}

/** Merges the two histories by log index, since the clocks of the peers may contradict the order of the changes. */
async function* allChanges(deps: BulkDeps, filter: Filter): AsyncGenerator<readonly Change[]> {
  const { cid, operation, name: _, ...options } = filter
  await deps.undo.complete(options)
  const requests = await adminsEntries(deps, operation, options)
  const key = cid === undefined ? undefined : cidToBytes(cid)
  const matches = ({ operation: { id }, record }: StoredEntry) =>
    (operation ?? id) === id && (key === undefined || Buffer.compare(keyOfRecord(record), key) === 0)
  const chunk: Change[] = []
  async function* takeRequestsAfter(index: number): AsyncGenerator<readonly Change[]> {
    for (let last = requests.at(-1); last !== undefined && last.index > index; last = requests.at(-1)) {
      requests.pop()
      if (chunk.push(...ofFormer(deps, tablesOf(deps).former(last.owner, last.index))) < CHUNK) continue
      yield chunk.splice(0)
      await yieldToEventLoop()
    }
  }
  for await (const entries of deps.history.entries({ ...options, isNewestFirst: true })) {
    for (const entry of entries.filter(matches)) {
      if ((requests.at(-1)?.index ?? 0) > entry.index) yield* takeRequestsAfter(entry.index)
      chunk.push(...ofEntry(deps, entry))
    }
    yield chunk.splice(0)
  }
  yield* takeRequestsAfter(-1)
  yield chunk
}

/** The keys of the former requests that administrators see, oldest first. What an account does itself is left out. */
async function adminsEntries({ consensus }: BulkDeps, operation: string | undefined, options: AbortOptions) {
  const keys: { readonly owner: string; readonly index: number }[] = []
  for await (const chunk of scanHistory(accountRows(consensus), { operation }, options))
    for (const { owner, index, former } of chunk) {
      const { user = '', hasGrace = false } = parseOperation(former.operation) ?? {}
      // The user of an access token is `ACCOUNT:ID`, and the cluster's own changes have none.
      const isByAdmin = hasGrace || (user !== '' && !user.startsWith(`${owner}:`))
      if (owner === ADMIN_ACCOUNT || isByAdmin || operation !== undefined) keys.push({ owner, index })
    }
  return keys.sort((a, b) => a.index - b.index)
}

/** Whether an undo would leave the claim as it is now. */
const isAsBefore = ({ clock }: BulkDeps, former: Claim, now: Claim | undefined): boolean =>
  now !== undefined && changedOptions(now, asUndone(withLinkOf(now, former), now, clock)).length === 0

/** An entry without an own pin only starts the grace period of a request, which has an entry of its own. */
const ofEntry = (deps: BulkDeps, entry: StoredEntry): Change[] =>
  ownPins([formerPin(entry)]).map((pin) => ({
    ...changeOf(deps, entry, pin, pin.cid),
    isUndone: async () => isAsBefore(deps, pin, await ownPin(deps.state, pin.cid)),
  }))

function ofFormer(deps: BulkDeps, former: Former | undefined): Change[] {
  const operation = former && parseOperation(former.operation)
  if (former === undefined || operation === undefined) return []
  if (former.request === undefined)
    return [
      {
        operation,
        change: 'account',
        pin: pinOf('', { name: `account ${former.account.name}` }),
        ...NO_DEADLINE,
        isUndone: async () => former.change === 'unpin' && tablesOf(deps).account(former.account.name) !== undefined,
      },
    ]
  const { change, request } = former
  const isUndone = async () => {
    const now = tablesOf(deps).request(request.account, request.id)
    if (now?.status !== 'pinned' || !isCurrent(now)) return false
    return change === 'unpin' || isAsBefore(deps, claimOf(request), claimOf(now))
  }
  return [{ ...changeOf(deps, { operation, change }, pinOfRequest(request), targetOf(request).cid), isUndone }]
}

function changeOf(
  { history }: BulkDeps,
  { operation, change }: Pick<StoredEntry, 'operation' | 'change'>,
  pin: Pin,
  held: CidText,
): Omit<Change, 'isUndone'> {
  // The history promises only what no collection can break, on any kind of node.
  const period = history.gracePeriods.getPinned(held)
  const isHeld = period?.until && isStartedBy(period, { operation, change })
  return { operation, change, pin, heldUntil: isHeld ? period.until : undefined }
}
