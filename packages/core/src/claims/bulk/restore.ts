import { accountLines, type BackupLine, parseBackupLine } from '@cluster/accounts'
import {
  type AbortOptions,
  type ChangeOptions,
  type CidText,
  ClusterError,
  type Pin,
  PinType,
  type RestoredPin,
  type RestoreOptions,
  rulesOf,
} from '@cluster/interface'
import { type Administrator, type Claim, type ClaimStore, ownPins, type Step, stepOf } from '@cluster/peer-kit'
import { backupText, decodePinRecord, differencesOf, isPart, needsOf, pinsOfBackup, withNeeds } from '@cluster/pinset'
import { withRemovalsOnly } from '../../membership/peers/index.ts'
import type { BulkDeps } from '../deps.ts'
import { applyBulkChange } from './apply.ts'
import { asRestored, stepsKeepingLinks, stepsToRestore } from './former-claim.ts'
import { amendedLines, judgeBackup, stepsOfEndings } from './known-endings.ts'
import { addsLink, planLinks, showsUse } from './lost-links.ts'
import { mergerOf } from './merge.ts'
import { PlainPins } from './plain-pins.ts'
import { Plan, spoolGuard } from './plan.ts'

/** Streams a backup of the pinset. The backup includes every write that was acknowledged before this call. */
export async function* backupOf(deps: BulkDeps, options: AbortOptions = {}): AsyncGenerator<string> {
  await deps.policy.catchUp(options)
  const time = new Date(deps.clock.now()).toISOString()
  const view = await deps.view(options)
  const facts = { cluster: deps.consensus.status().cluster ?? null, time, admissions: deps.admissions.forBackup() }
  yield* backupText(
    view,
    facts,
    options,
    view.accounts && accountLines(view.accounts, options.signal && { signal: options.signal }),
  )
}

/** Restores the pinset from a backup, or merges the backup into it, and reports each difference. */
export function restorePins(
  deps: BulkDeps,
  caller: Administrator,
  backup: AsyncIterable<Uint8Array>,
  options: RestoreOptions & ChangeOptions = {},
): AsyncGenerator<readonly RestoredPin[]> {
  return applyBulkChange(
    deps,
    caller,
    {
      command: options.merges ? 'merge' : 'restore',
      // A merge skips the shards that this cluster has removed, but a new root may share them.
      mayLackShards: options.merges === true,
      plan: (plan) => planRestore(deps, { backup, caller }, plan, options),
    },
    options,
  )
}

async function planRestore(
  deps: BulkDeps,
  { backup, caller }: { backup: AsyncIterable<Uint8Array>; caller: Administrator },
  plan: Plan,
  options: RestoreOptions & AbortOptions,
): Promise<void> {
  const withFactors = factorsOf(options)
  await using spool = await deps.history.stores.temporary()
  const { trailer, endings, withServed, read } = await judgeBackup(deps, backup, spool, options)
  await using waiting = await Plan.create(deps.history.stores, spoolGuard(deps.capacity.assertStateRoom))
  const sort = async (steps: readonly Step[]) => {
    await waiting.add(steps.filter(addsLink))
    await plan.add(steps.filter((step) => !addsLink(step)))
  }
  const plain = new PlainPins(deps)
  const { requests, records } = caller
  await using accounts = await records.beginRestore(options)
  await using removed = options.merges ? await deps.history.stores.temporary() : undefined
  const merger = removed && (await mergerOf(deps, [plain, requests], removed, options))
  const merged = async (store: ClaimStore, steps: readonly Step[]) => (merger ? merger(store, steps) : steps)
  const add = async (steps: readonly Step[]) => sort(await merged(plain, steps))
  const ofRequests = async (formers: readonly Claim[]) => {
    const steps = formers.map(withFactors).map(async (wanted) => {
      const stored = await requests.get(wanted, { followsRename: !options.merges })
      return stepsOf(deps, { stored, wanted }, options)
    })
    return merged(requests, (await Promise.all(steps)).flat().map(withServed))
  }
  const take = async (lines: readonly BackupLine[]) =>
    sort(await accounts.stepsOf(amendedLines(endings, lines), ofRequests))
  /** The CIDs of the meta pins in the backup. */
  const roots = new Set<CidText>()
  /** Shards and cluster DAG nodes of adds that were still running when the backup was taken. */
  const unrooted: Pin[] = []
  let wasEmpty = true
  async function* stored(): AsyncGenerator<readonly Pin[]> {
    for await (const records of view.records(options.signal && { signal: options.signal })) {
      const pins = records.map((record) => decodePinRecord(record))
      wasEmpty &&= !pins.some(showsUse)
      yield ownPins(pins)
    }
  }
  async function* wanted(): AsyncGenerator<readonly Pin[]> {
    for await (const chunk of pinsOfBackup(read(), 'the backup', { parse: parseBackupLine, take })) {
      const pins = ownPins(chunk.flatMap((pin) => endings.amendedPin(pin) ?? [])).map(withFactors)
      for (const { type, cid } of pins) if (type === PinType.meta) roots.add(cid)
      unrooted.push(...pins.filter(isUnrooted))
      yield pins
    }
  }
  const view = await deps.view(options)
  try {
    for await (const differences of differencesOf(stored(), wanted()))
      await add(differences.flatMap((difference) => stepsOf(deps, difference, options)))
    for await (const claims of view.accounts && !options.merges ? accounts.others(view.accounts.rows) : [])
      await sort(claims.flatMap((stored) => stepsOf(deps, { stored }, options)))
  } finally {
    await view.close()
  }
  const tokens = endings.addedTokens()
  if (tokens.length > 0) await take(tokens.map((token) => ({ token })))
  for (const pin of endings.addedRecords())
    if ((await deps.state.get(pin.cid)) === undefined) await add(stepsToRestore(pin, undefined, deps.clock))
  await planLinks(deps, plan, { waiting, trailer, wasEmpty, merges: options.merges === true }, options)
  await plan.add(stepsOfEndings(endings))
  // When a sharded upload finishes, it pins its root and then marks its other pins as belonging to that root: first the
  // shards, then the cluster DAG nodes. A backup taken in between contains the root together with an unmarked node.
  // Such an upload had already stored all its content, so restore its shards and nodes too.
  const isOfRoot = ({ type, reference }: Pin) => type === PinType.clusterDag && roots.has(reference ?? '')
  const complete = new Set(unrooted.filter(isOfRoot).flatMap((node) => needsOf(node).adds))
  for (const part of unrooted) {
    if (!needsOf(part).adds.some((add) => complete.has(add))) continue
    const rooted = withNeeds(part, undefined, { isRooted: true, adds: [] })
    await add(stepsToRestore(rooted, await deps.state.get(part.cid), deps.clock))
  }
  if (options.isDryRun) return
  // Before the first write, so that no removed peer can join a cluster that has the pins.
  const given = trailer && options.refusesNewTokens ? withRemovalsOnly(trailer) : trailer
  await deps.admissions.restore([...(given ? [given] : []), ...(await deps.pinsetBackups())], options)
}

const isUnrooted = (pin: Pin): boolean => isPart(pin) && !needsOf(pin).isRooted

function stepsOf(
  { clock }: BulkDeps,
  { stored, wanted }: { readonly stored?: Claim | undefined; readonly wanted?: Claim | undefined },
  options: RestoreOptions,
): readonly Step[] {
  if (wanted !== undefined) {
    if (isUnrooted(wanted)) return []
    // `planLinks` decides about the link of a missing claim, and a merge changes none that exists.
    if (stored === undefined || options.merges) return stepsToRestore(wanted, stored, clock)
    return stepsKeepingLinks(wanted, stored, clock, asRestored)
  }
  // Shards and cluster DAG nodes are removed together with their root.
  if (stored === undefined || isPart(stored) || options.merges) return []
  const { managed } = rulesOf(stored)
  if (managed) return [{ change: 'keep', pin: stored, what: managed.what }]
  return [stepOf(options.removesOthers ? 'remove' : 'keep', stored)]
}

/**
 * Returns a function that overrides a pin's replication factors. If only one factor is given, the other is adjusted to
 * keep min <= max. Pins with factor -1 are left unchanged, as in `state restore`.
 */
function factorsOf({ replicationMin, replicationMax }: RestoreOptions): (pin: Claim) => Claim {
  const given = [replicationMin, replicationMax].filter((factor) => factor !== undefined)
  const isEverywhere = given.includes(-1)
  const isValid = isEverywhere ? given.every((factor) => factor === -1) : given.every((factor) => factor > 0)
  if (!isValid || (replicationMin ?? 0) > (replicationMax ?? Number.POSITIVE_INFINITY))
    throw new ClusterError('BAD_REQUEST', {
      why: `invalid replication factors ${given.join(' and ')}: use -1, or a minimum of 1 or more that is not above the maximum`,
    })
  return (pin) => {
    if (given.length === 0 || pin.replicationFactorMax < 0) return pin
    if (isEverywhere) return { ...pin, replicationFactorMin: -1, replicationFactorMax: -1 }
    const max = replicationMax ?? Math.max(pin.replicationFactorMax, replicationMin ?? 0)
    const min = replicationMin ?? Math.min(pin.replicationFactorMin, max)
    return { ...pin, replicationFactorMin: min, replicationFactorMax: max }
  }
}
