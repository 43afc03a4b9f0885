/** The former rules decide. With HOLDS_COMPARISON=FILE, each decision is compared with that of the new rules. */

import { appendFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { type AbortOptions, type CidText, type Clock, errorText, type Logger, type Pin } from '@cluster/interface'
import type { Hold, HoldReason, ListOptions } from '@cluster/replica'
import type { Survey } from '../../holdings/survey.ts'
import { lostPins } from '../lost-pins.ts'
import { pinHolds } from '../pin-holds.ts'
import { CollectionPlan, type PlanDeps } from '../plan.ts'
import { HoldRegistry } from '../registry.ts'
import type { CollectionKind } from '../rules.ts'
import { UnconfirmedPins, wholeShards } from '../unconfirmed.ts'
import { blocksOfLostPins, type LostPinsDeps } from './lost-pins.ts'
import { type FormerPinDeps, FormerRetention, type Reason } from './replicas.ts'
import { Tape } from './tape.ts'
import { blocksOfWholeShards, type UnconfirmedDeps, unconfirmedBlocks } from './unconfirmed-blocks.ts'

type BlockDeps = Omit<UnconfirmedDeps, 'store'> &
  LostPinsDeps &
  Parameters<typeof lostPins>[0] &
  Pick<PlanDeps, 'ipfs'> &
  ConstructorParameters<typeof UnconfirmedPins>[0] & { readonly steadyClock: Pick<Clock, 'now'> }

/** The dependencies of the former rules, by registry. */
export const pinDeps = new WeakMap<object, FormerPinDeps>()
export const blockDeps = new WeakMap<object, BlockDeps>()

export function depsIn<T>(map: WeakMap<object, T>, holds: object): T {
  const deps = map.get(holds)
  if (deps === undefined) throw new TypeError('the former rules are not wired')
  return deps
}

export function report(
  what: string,
  reasons: readonly string[],
  former: unknown,
  now: unknown,
  asked: readonly string[] = [],
): void {
  const file = process.env.HOLDS_COMPARISON
  const isSame = isDeepStrictEqual(former, now) && asked.length === 0
  if (file) appendFileSync(file, `${JSON.stringify({ what, reasons, ...(!isSame && { former, now, asked }) })}\n`)
}

const NAMES: Record<Extract<Reason, string>, HoldReason> = {
  allocated: 'allocated',
  'unpin-disabled': 'unpin-disabled',
  'grace-period': 'undo',
  unrecorded: 'foreign-pin',
  'not-owned': 'taken-over',
}

export async function compareUnpin(
  holds: object,
  { cid, pin, signal }: { cid: CidText; pin: Pin | undefined; signal: AbortSignal },
  plan: (holds: HoldRegistry) => Promise<Hold | undefined>,
): Promise<Hold | undefined> {
  const deps = depsIn(pinDeps, holds)
  const tape = new Tape()
  const periods: (Hold | undefined)[] = []
  const isInGracePeriod = () => periods.push(deps.grace.holdOf(cid)) > 0 && deps.grace.isInGracePeriod(cid)
  const { holdOf, formerPin, graceIndex, endGrace } = deps.grace
  const taped = tape.record(deps)
  const grace = { holdOf, formerPin, graceIndex, endGrace, isInGracePeriod }
  const reason = await new FormerRetention({ ...taped, grace }).whyRetained(cid, pin, signal)
  const base = { root: cid, depth: -1 }
  const former: Hold | undefined =
    typeof reason === 'object'
      ? { ...base, reason: 'handover', cover: reason.handover }
      : reason && { ...base, reason: NAMES[reason] }
  const registry = new HoldRegistry({ collectsConcurrently: () => false })
  const replayed = { holdOf: () => (periods.length > 1 ? periods.shift() : periods[0]) }
  for (const source of pinHolds({ ...tape.replay(deps), grace: replayed })) registry.register(source)
  const hold = await plan(registry).catch((err: unknown) => ({ reason: errorText(err), cover: undefined }))
  const now = [hold?.reason === 'orphan' ? 'foreign-pin' : hold?.reason, hold?.cover]
  report('unpin', [hold?.reason ?? 'none'], [former?.reason, former?.cover], now, tape.mismatches)
  return former
}

interface Run extends AbortOptions {
  readonly kind: CollectionKind
  readonly stage: 'paused' | 'synced'
  readonly survey: Survey | undefined
  readonly unpinned: readonly CidText[]
}

const sorted = (items: Iterable<string>) => [...new Set(items)].sort()

/** Adds to `plan` what the former rules keep at one stage. */
export async function compareStage(
  { holds, logger }: { readonly holds: Pick<HoldRegistry, 'add'>; readonly logger: Logger },
  plan: CollectionPlan,
  { kind, stage, survey, unpinned, ...options }: Run,
): Promise<void> {
  const deps = depsIn(blockDeps, holds)
  const tape = new Tape()
  const former = {
    blocks: Array.of<CidText>(),
    roots: Array.of<CidText>(),
    added: Array.of<string>(),
    kept: Array.of<CidText>(),
    error: '',
  }
  const keep = ({ cid, maxDepth }: Pick<Pin, 'cid' | 'maxDepth'>) => {
    former.added.push(`${cid} ${maxDepth}`)
    holds.add({ root: cid, depth: maxDepth, reason: 'unconfirmed' })
  }
  const taped = { ...tape.record(deps), store: { collections: { keep } } }
  let failure: unknown
  try {
    if (stage === 'synced') former.blocks.push(...(await blocksOfWholeShards(taped, unpinned, options)))
    else if (survey !== undefined) {
      const how = { ...options, isFull: kind === 'full', onKept: (cid: CidText) => former.kept.push(cid) }
      const unconfirmed = await unconfirmedBlocks(taped, tape.record(survey, 'survey'), how)
      for (const [root, blocks] of [...unconfirmed, ...(await blocksOfLostPins(taped, options))]) {
        former.roots.push(root)
        for (const block of blocks) former.blocks.push(block)
      }
    }
  } catch (err) {
    failure = err
    former.error = errorText(err)
  }
  const replayed = { ...tape.replay(deps) }
  const [added, reasons] = [Array.of<string>(), Array.of<string>()]
  /** Also counts the holds that yield to this collection. */
  class CountedPins extends UnconfirmedPins {
    override async *list(listing: ListOptions) {
      for await (const chunk of super.list(listing)) {
        for (const { reason } of chunk) if (listing.overrides(reason)) reasons.push(`${reason} (yields)`)
        yield chunk
      }
    }
  }
  const registry = new HoldRegistry(deps.ipfs)
  if (survey !== undefined) {
    const { ownReport, lastSeen } = replayed.replicas
    const earlier = new Proxy(tape.replay(survey, 'survey'), {
      get: (it, name) => (name === Symbol.dispose ? () => {} : Reflect.get(it, name)),
    })
    registry.register(new CountedPins({ ...replayed, replicas: { ownReport, lastSeen, survey: async () => earlier } }))
  }
  registry.register(lostPins(replayed))
  registry.register(wholeShards(replayed))
  const add = ({ root, depth }: Hold) => void added.push(`${root} ${depth}`)
  const shadow = new CollectionPlan({ holds: { add }, ipfs: replayed.ipfs, logger })
  using collection = await registry.beginCollection(kind, {})
  async function* counted() {
    for await (const chunk of collection.list(stage, { ...options, unpinned })) {
      reasons.push(...chunk.map(({ reason, copy }) => [reason, copy].filter(Boolean).join('/')))
      yield chunk
    }
  }
  await collection.prepare(options)
  const error = await shadow.keep(counted(), options).then(() => '', errorText)
  const view = (blocks: Iterable<string>, dags: string[], kept: string[], error: string) =>
    error === '' ? [sorted(blocks), sorted(dags), sorted(kept)] : error
  const [was, now] = [
    view(former.blocks, former.added, former.kept, former.error),
    view(shadow.blocks, added, shadow.unconfirmed, error),
  ]
  if (former.error !== '') reasons.push('refused')
  report(`${kind} ${stage}`, reasons, was, now, former.error === '' ? tape.mismatches : [])
  if (failure !== undefined) throw failure
  for (const block of former.blocks) plan.blocks.add(block)
  for (const root of former.roots) plan.roots.add(root)
  plan.unconfirmed.push(...former.kept)
}

/** The roots that the former rules spare in an automatic collection that has begun at `now`. */
export async function formerSpared(holds: object, now: number): Promise<readonly CidText[]> {
  const { history } = depsIn(blockDeps, holds)
  await history.flush()
  const periods = (await Array.fromAsync(history.gracePeriods.list())).flat()
  return periods.flatMap(([cid, { until }]) => (until > now ? [cid] : []))
}
