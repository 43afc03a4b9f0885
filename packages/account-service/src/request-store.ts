/** The store of requests: claims in the account log. */

import {
  type Command,
  differingOptions,
  ENTRY_SCHEME,
  hasContent,
  ifUnchanged,
  isCurrent,
  isListed,
  occupantOf,
  ownerNames,
  type RequestRecord,
  scanEntries,
  scanHistory,
  scanRequests,
  targetOf,
} from '@cluster/accounts'
import { type AbortOptions, badRequest, ClusterError, type PinSelection, PinType } from '@cluster/interface'
import {
  type Claim,
  changedOptions,
  claimOf,
  isRequestClaim,
  type OwnedClaims,
  orWithOneReplica,
  type Preparing,
  pinOfRequest,
  type RequestClaim,
  type RequestStore,
  recordOfClaim,
  type Step,
  type StepOptions,
  type Update,
} from '@cluster/peer-kit'
import { assertPresent } from './buckets/presence.ts'
import type { AccountDeps } from './deps.ts'
import { checkedPin, defaultFactors, type Put, place, versionId } from './plan.ts'
import { ageKey, assertMayRename, finishRename, renamedTo, renamedVersion, startRename } from './rename.ts'
import { keepOffSites } from './restored-version.ts'
import { errorOf, formerAccountText } from './store.ts'
import type { AccountRequests } from './view/requests.ts'

const NAMED = 'version of a named pin'
const NOT_PINNED = { change: 'keep', what: 'not pinned' } as const

/** With `isAdmin`, the history covers all accounts, and a restore ignores quotas. */
export function requestStore(requests: AccountRequests, { isAdmin = false } = {}): RequestStore {
  const { deps, name: account } = requests
  const { store } = deps
  return {
    async get(claim, options) {
      const record = recordOfClaim(asRequest(claim))
      const stored =
        store.tables.request(record.account, record.id) ??
        (options?.followsRename ? renamedTo(store.tables, record) : undefined)
      return stored !== undefined && isCurrent(stored) ? claimOf(stored) : undefined
    },
    list: (selection, options) => claimsOf(deps, account, asksForObjects(selection), options),
    history: (operation, options) => formerRequests(deps, isAdmin ? undefined : account, operation, options),
    checked(edited, stored) {
      const { request } = asRequest(stored)
      if (request.entry !== undefined && changedOptions(stored, edited).some((key) => key !== 'replication'))
        throw badRequest('only the replication of an object can be edited: change anything else with an S3 client')
      const pin = checkedPin(deps, request.account, edited)
      const id = request.keep !== undefined && pin.name !== stored.name ? versionId(request.account, pin) : request.id
      // The log stores milliseconds.
      return claimOf(recordOfClaim({ ...pin, request: { ...request, id } }))
    },
    assertMayRename: (versions, to, options) => assertMayRename(deps, versions.filter(isRequestClaim), to, options),
    async put({ pin }, options) {
      const put = await requests.planPlain(pin, options)
      const stored = store.tables.request(account, put.request.id)
      if (stored) options.report({ change: 'change', what: differingOptions(stored, put.request).join(', ') })
      return { commands: [{ ...put, operation: options.operation }] }
    },
    restore: (step, options) => restore(deps, step, { ...options, isAdmin }),
    update: (edit, options) => update(deps, edit, options),
    remove: (step, options) => remove(requests, step, options),
    async commit(commands, options) {
      const outcomes = await store.commitAll(commands, options)
      return outcomes.map(({ refusal, isRecorded }) => ({ error: refusal && errorOf(refusal), isRecorded }))
    },
  }
}

/** The oldest comes first, so that both names stand for the newest version if a rename stops between two versions. */
async function* claimsOf(
  { store }: AccountDeps,
  account: string,
  hasObjects: boolean,
  options: AbortOptions,
): AsyncGenerator<readonly Claim[]> {
  for await (const chunk of scanRequests(store.rows, account, options))
    yield chunk.flatMap((each) => (each.state === undefined ? claimOf(each, { order: ageKey(each, 'oldest') }) : []))
  for await (const chunk of hasObjects ? scanEntries(store.rows, account, options) : [])
    yield chunk.flatMap((each) => (each.entry.kind === 'object' && isCurrent(each) ? claimOf(each) : []))
}

export async function* allRequests(deps: AccountDeps, options: AbortOptions): AsyncGenerator<OwnedClaims> {
  for (const account of await ownerNames(deps.store.rows, options)) {
    const { quota = {} } = deps.store.find(account) ?? {}
    for await (const claims of claimsOf(deps, account, true, options))
      yield { claims, defaultOf: (factors) => defaultFactors(deps, quota, factors) }
  }
}

const asksForObjects = ({ names = [], filter }: PinSelection): boolean =>
  [...names, filter?.search].some((text) => text?.startsWith(ENTRY_SCHEME))

function asRequest(claim: Claim): RequestClaim {
  if (isRequestClaim(claim)) return claim
  throw new ClusterError('INTERNAL', { why: `the plain pin ${claim.cid} was passed to the store of requests` })
}

/**
 * Yields the requests that undo can restore. If an earlier account had the same name, its requests are left out. The
 * versions of an account are restored newest first, as `withinQuota` needs.
 */
async function* formerRequests(
  { store }: AccountDeps,
  account: string | undefined,
  operation: string | undefined,
  options: AbortOptions,
): AsyncGenerator<readonly Claim[]> {
  // One version can have several history entries with different times. They all get the sort key of the first.
  const sortKeys = new Map<string, string>()
  const orderOf = (request: RequestRecord): string | undefined => {
    if (account === undefined || request.keep === undefined) return undefined
    return sortKeys.getOrInsertComputed(request.id, () => ageKey(request, 'newest'))
  }
  for await (const chunk of scanHistory(store.rows, { account, operation }, options)) {
    const claims = chunk.flatMap(({ owner, former }) => {
      if (former.request === undefined) return []
      const { request, allocations, generation } = former
      if (account !== undefined && store.isOther(owner, generation)) return []
      // Undoing an edit of an object must not take its key from a later one.
      const displaces = former.change === 'unpin'
      return claimOf(request, { allocations, generation, order: orderOf(request), displaces })
    })
    if (claims.length > 0) yield claims
  }
}

async function restore(deps: AccountDeps, step: Step, options: StepOptions & { isAdmin: boolean }): Preparing {
  const { tables } = deps.store
  const { operation, report } = options
  const former = asRequest(step.pin)
  const { account, id, isWrapped, failure, generation, entry, displaces } = former.request
  const request = recordOfClaim(former)
  deps.store.writableLog()
  if (deps.store.isOther(account, generation))
    throw new ClusterError('BAD_REQUEST', { why: formerAccountText(account) })
  const isStored = tables.request(account, id) !== undefined
  if (step.ifMissing && isStored) return void report({ change: 'keep' })
  if (failure !== undefined) return { commands: [{ type: 'failed', request, error: failure }] }
  if (!displaces && (occupantOf(tables, request)?.createdAt ?? -1) >= request.createdAt)
    return void report({ change: 'keep', what: 'the key has a newer object' })
  if (entry?.kind === 'object') await assertPresent(deps, request.cid, options)
  const renamed = await renamedVersion(deps, request, options)
  if (step.ifMissing && renamed !== undefined) return void report({ change: 'keep' })
  const pin = pinOfRequest(request)
  // The former peers may still have the content.
  const placing = { ...options, restoredTo: former.allocations, isWrapped }
  const { allocations, isUnderReplicated } = await orWithOneReplica(pin.replicationFactorMin, async (min) => ({
    allocations: hasContent(request) ? await place(deps, account, { ...pin, replicationFactorMin: min }, placing) : [],
    isUnderReplicated: min < pin.replicationFactorMin,
  }))
  const put: Put = {
    type: 'put',
    how: 'restore',
    request,
    allocations,
    ignoresQuota: options.isAdmin,
    operation,
    ...(entry && { displaces }),
  }
  const link = step.wasServed ? {} : await keepOffSites(deps, request, options)
  report({ ...(isUnderReplicated && { isUnderReplicated }), ...link })
  if (!isStored) report({ change: renamed === undefined ? 'add' : 'change' })
  if (renamed === undefined) return { commands: [put] }
  return { commands: [startRename(tables, renamed, put)], followUp: finishRename(renamed, put, operation) }
}

/** The command is refused if the request changes in between. */
async function update(deps: AccountDeps, { stored, edited }: Update, options: StepOptions): Preparing {
  const { operation } = options
  const [seen, request] = [recordOfClaim(asRequest(stored)), recordOfClaim(asRequest(edited))]
  const { account, isWrapped } = seen
  const latest = deps.store.tables.request(account, seen.id)
  if (latest === undefined) return void options.report(NOT_PINNED)
  const needsPeers = changedOptions(stored, edited).includes('replication')
  const held = await deps.state.get(targetOf(seen).cid)
  const isSharded = held?.type === PinType.meta
  // The root has been edited first, if it is selected. In a dry run, it still has its former factors.
  if (needsPeers && isSharded && !options.isDryRun && held.replicationFactorMin !== edited.replicationFactorMin)
    throw new ClusterError('BAD_REQUEST', {
      why: `this version has the replication of the sharded pin ${held.cid}: edit that CID`,
    })
  const hasPeers = isSharded || (held && deps.placement.holdersToKeep(held, edited))
  const allocations = needsPeers && !hasPeers ? await place(deps, account, edited, { ...options, isWrapped }) : []
  // `update` would make an older version the newest.
  const put: Put = { type: 'put', how: 'restore', request, allocations, operation }
  const followUp = request.id === seen.id ? undefined : finishRename(seen, put, operation)
  return { commands: [ifUnchanged(seen, followUp ? startRename(deps.store.tables, latest, put) : put)], followUp }
}

/** A client names one of its requests, or else a CID. */
async function remove(requests: AccountRequests, { pin, requestId }: Step, options: StepOptions): Preparing {
  const { store } = requests.deps
  const { operation, report } = options
  const removal = (account: string, id: string): Command => ({ type: 'remove', account, id, operation })
  store.writableLog()
  if (pin.request !== undefined) return { commands: [removal(pin.request.account, pin.request.id)] }
  if (requestId !== undefined) {
    const stored = store.tables.request(requests.name, requestId)
    if (stored === undefined || !isListed(stored)) return void report(NOT_PINNED)
    if (stored.cid !== pin.cid)
      throw new ClusterError('BAD_REQUEST', { why: `request ${requestId} is for ${stored.cid}, not for ${pin.cid}` })
    report({ name: stored.name })
    return { commands: [removal(requests.name, requestId)] }
  }
  const { removed, version } = await requests.toUnpin(pin.cid, options)
  if (removed[0] === undefined) return void report(version ? { change: 'keep', what: NAMED } : NOT_PINNED)
  report({ name: removed[0].name, what: version ? NAMED : requests.holdsRemovals(options) ? '' : 'no grace period' })
  return { commands: requests.removals(removed, operation) }
}
