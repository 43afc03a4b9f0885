import { type BulkChange, type CidText, type Pin, type PinOptions, PinType, pinOf } from '@cluster/interface'
import { mergedOptions, newOptionsOf, replacement, unabridged } from './merge.ts'
import { digestOf, type Progress, skipReason, THE_SOURCE, unsupportedReason } from './progress.ts'
import type { Read, ReadPin } from './read.ts'
import { comparable } from './requested-pins.ts'

/** Maximum concurrent lookups in the target cluster (`TARGET_LOOKUPS`) and in the source (`SOURCE_LOOKUPS`). */
const TARGET_LOOKUPS = 64
const SOURCE_LOOKUPS = 8
/**
 * To test that the source can look up single CIDs, up to this many CIDs from its listing are looked up. One CID would
 * not be enough, because it may have been unpinned since the listing.
 */
const SPOT_CHECKS = 8

export interface MirrorSource {
  pins(): AsyncIterable<Read<Pin>>
  /** Checks whether the source has a CID. Not available for files. */
  readonly has?: ((cid: CidText) => Promise<boolean>) | undefined
}

export interface PlanDeps {
  readonly source: MirrorSource
  readonly target: {
    get(cid: CidText): Promise<Pin | undefined>
    /** The pins whose CID is not in `known`. */
    others(known: ReadonlyMap<CidText, unknown>): AsyncIterable<Pin>
  }
  readonly progress: Progress
  /** Unix milliseconds. */
  now(): number
  /**
   * With `--follow`: the digests of the source's pins that were up to date in the cluster after the previous pass. A
   * pin whose digest is unchanged is skipped.
   */
  readonly settled?: ReadonlyMap<CidText, string | undefined> | undefined
}

export interface PlannedPin {
  /** The pin's location in the source. */
  readonly at: string
  readonly options: PinOptions
  readonly isNew: boolean
  /** If the source lists this CID more than once: the number of duplicates that were merged into `options`. */
  readonly merged: number
}

export interface MirrorPlan {
  readonly pins: ReadonlyMap<CidText, PlannedPin>
  readonly removals: readonly Pin[]
  /**
   * Every CID in the source. With `--follow`, each CID maps to a digest of its pin, or to undefined if the pin could
   * not be imported.
   */
  readonly listed: Map<CidText, string | undefined>
}

/**
 * Reads the whole source and plans the changes that make the cluster equal to it. Changes nothing. Rejects if reading
 * fails.
 */
export async function planMirror(deps: PlanDeps): Promise<MirrorPlan> {
  const { source, target, progress, settled } = deps
  const pins = new Map<CidText, PlannedPin>()
  const listed = new Map<CidText, string | undefined>()
  const mentioned = new Set<string>()
  let isReadable = true
  let whyPartial: string | undefined

  const lookUp = async (item: Read<Pin>) => {
    if (!('value' in item)) return { item }
    whyPartial ??= item.whyPartial
    for (const cid of item.mentions ?? []) mentioned.add(cid)
    const digest = settled && digestOf(item.value)
    const isSettled = digest !== undefined && settled?.get(item.value.cid) === digest
    const skipped = isSettled ? ('unchanged' as const) : skipReason(item, deps.now())
    return { item, digest, skipped, known: skipped ? undefined : await target.get(item.value.cid) }
  }

  /** Returns false if the pin cannot be imported. */
  const plan = ({ at, value, keepsExisting, isPrinted }: ReadPin, held: Pin | undefined): boolean => {
    const { theirs: pin, ours: known } = comparable(value, held) ?? {}
    if (pin === undefined) {
      progress.count('unchanged')
      return true
    }
    const earlier = pins.get(pin.cid)
    const before = earlier === undefined ? known : pinOf(pin.cid, earlier.options)
    if (before === undefined && pin.type !== PinType.data) return progress.fail(at, pin.cid, unsupportedReason(pin))
    // If the source lists a CID twice, merge the two entries.
    const merge = listed.has(pin.cid) ? mergedOptions : replacement
    const update = (ours: Pin) => (keepsExisting ? undefined : merge(ours, isPrinted ? unabridged(pin, ours) : pin))
    const options = before === undefined ? newOptionsOf(pin) : update(before)
    if (options === undefined) progress.count('unchanged')
    else pins.set(pin.cid, { at, options, isNew: known === undefined, merged: earlier ? earlier.merged + 1 : 0 })
    return true
  }

  for await (const items of batches(source.pins(), TARGET_LOOKUPS)) {
    for (const { item, digest, skipped, known } of await Promise.all(items.map(lookUp))) {
      if (item.at !== THE_SOURCE) progress.count('read')
      if ('value' in item) {
        if (skipped) progress.count(skipped)
        const isPlanned = skipped !== undefined || plan(item, known)
        listed.set(item.value.cid, isPlanned ? digest : undefined)
      } else isReadable = progress.fail(item.at, item.cid, item.why)
    }
  }

  const removals = await removalsOf(deps, listed, { isReadable, whyPartial })
  if (typeof removals !== 'string') return { pins, removals: removals.filter(({ cid }) => !mentioned.has(cid)), listed }
  progress.fail(THE_SOURCE, undefined, `${removals}, so no pins are removed`)
  return { pins, removals: [], listed }
}

/** Returns the pins that the source lacks, or the reason why none may be removed. */
async function removalsOf(
  { source, target, progress }: PlanDeps,
  listed: ReadonlyMap<CidText, unknown>,
  { isReadable, whyPartial }: { isReadable: boolean; whyPartial: string | undefined },
): Promise<readonly Pin[] | string> {
  // Do not trust an empty listing: the source may have just started and not have loaded its pins yet.
  if (listed.size === 0) return 'the listing is empty'
  if (progress.tally.indirect === progress.tally.read) return 'the listing has only indirect pins'
  if (!isReadable) return 'some items are unreadable'
  // Keep a sharded pin if the source lists its cluster DAG (`reference`). A Kubo source lists the cluster DAG and the
  // shards of sharded content, but never its root CID.
  const removals = (await Array.fromAsync(target.others(listed))).filter(({ reference = '' }) => !listed.has(reference))
  if (removals.length === 0) return removals
  if (whyPartial !== undefined) return whyPartial
  return (source.has && (await contradiction(source.has, removals, listed))) ?? removals
}

/**
 * Checks that the source's listing agrees with what the source reports for individual CIDs. This detects a truncated
 * listing that looks complete. Returns a description of the first mismatch, or undefined if there is none.
 */
async function contradiction(
  has: (cid: CidText) => Promise<boolean>,
  removals: readonly Pin[],
  listed: ReadonlyMap<CidText, unknown>,
): Promise<string | undefined> {
  for await (const batch of batches(removals, SOURCE_LOOKUPS)) {
    const answers = await Promise.all(batch.map(({ cid }) => has(cid)))
    const omitted = batch[answers.indexOf(true)]
    if (omitted !== undefined)
      return `the source reports ${omitted.cid} as pinned, but omitted it from its listing of ${listed.size} pins`
  }
  // Check that lookups find at least one listed pin: a source that has just restarted may report every pin as missing.
  const sample = [...listed.keys().take(SPOT_CHECKS)]
  for (const cid of sample) if (await has(cid)) return undefined
  return `the source lists ${sample[0]}, but reports it as not pinned when asked for that CID`
}

export function* changesOf({ pins, removals }: MirrorPlan): Generator<BulkChange> {
  for (const [cid, { options }] of pins) yield { type: 'pin', pin: pinOf(cid, options) }
  for (const { cid } of removals) yield { type: 'unpin', cid }
}

async function* batches<T>(items: AsyncIterable<T> | Iterable<T>, size: number): AsyncGenerator<readonly T[]> {
  let batch: T[] = []
  for await (const item of items) {
    if (batch.push(item) < size) continue
    yield batch
    batch = []
  }
  if (batch.length > 0) yield batch
}
