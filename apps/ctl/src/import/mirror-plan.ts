import { type BulkChange, type CidText, type Pin, type PinOptions, PinType, pinOf } from '@cluster/interface'
import type { Read } from './exported-pins.ts'
import { improvement, optionsOf, replacement } from './merge.ts'
import { digestOf, type Progress, skipReason, THE_SOURCE, whyNot } from './progress.ts'

/** How many pins are looked up in the cluster at the same time, and in the source. */
const LOOKUPS = 64
const QUESTIONS = 8
/** How many pins of its list the source is asked about. Some may have been unpinned since. */
const WITNESSES = 8

export interface MirrorSource {
  pins(): AsyncIterable<Read<Pin>>
  /** Asks about one CID. A file cannot be asked. */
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
  /** For a followed source: the digests of the pins that the last run has settled. They are not compared again. */
  readonly settled?: ReadonlyMap<CidText, string | undefined> | undefined
}

export interface PlannedPin {
  /** Where it is in the source. */
  readonly at: string
  readonly options: PinOptions
  readonly isNew: boolean
  /** How many later items of the source have the same CID, and add to its options. */
  readonly merged: number
}

export interface MirrorPlan {
  readonly pins: ReadonlyMap<CidText, PlannedPin>
  readonly removals: readonly Pin[]
  /** Every CID of the source. If it is followed, each pin without a failure has its digest. */
  readonly listed: Map<CidText, string | undefined>
}

/** Reads the whole source, and returns what makes the cluster equal to it. Changes nothing. Rejects if reading fails. */
export async function planMirror(deps: PlanDeps): Promise<MirrorPlan> {
  const { source, target, progress, settled } = deps
  const pins = new Map<CidText, PlannedPin>()
  const listed = new Map<CidText, string | undefined>()
  let isReadable = true

  const lookUp = async (item: Read<Pin>) => {
    if (!('value' in item)) return { item }
    const digest = settled && digestOf(item.value)
    const isSettled = digest !== undefined && settled?.get(item.value.cid) === digest
    const skipped = isSettled ? ('unchanged' as const) : skipReason(item.value, deps.now())
    return { item, digest, skipped, known: skipped ? undefined : await target.get(item.value.cid) }
  }

  /** Returns false if the pin cannot be made. */
  const plan = (at: string, pin: Pin, known: Pin | undefined): boolean => {
    const earlier = pins.get(pin.cid)
    const before = earlier === undefined ? known : pinOf(pin.cid, earlier.options)
    if (before === undefined && pin.type !== PinType.data) return progress.fail(at, pin.cid, whyNot(pin))
    // A CID that the source has twice gets the greater of both.
    const merge = listed.has(pin.cid) ? improvement : replacement
    const options = before === undefined ? optionsOf(pin) : merge(before, pin)
    if (options === undefined) progress.count('unchanged')
    else pins.set(pin.cid, { at, options, isNew: known === undefined, merged: earlier ? earlier.merged + 1 : 0 })
    return true
  }

  for await (const items of batches(source.pins(), LOOKUPS)) {
    for (const { item, digest, skipped, known } of await Promise.all(items.map(lookUp))) {
      if (item.at !== THE_SOURCE) progress.count('read')
      if ('value' in item) {
        if (skipped) progress.count(skipped)
        const isPlanned = skipped !== undefined || plan(item.at, item.value, known)
        listed.set(item.value.cid, isPlanned ? digest : undefined)
      } else isReadable = progress.fail(item.at, item.cid, item.why)
    }
  }

  const keepAll = (why: string): MirrorPlan => {
    progress.fail(THE_SOURCE, undefined, why)
    return { pins, removals: [], listed }
  }
  // The source may have been read before it had loaded its pins.
  if (listed.size === 0) return keepAll('it has no pins, so that none is removed here')
  if (!isReadable) return keepAll('not all is readable, so that no pin is removed here')
  // IPFS lists the cluster DAG and the shards of sharded content, but not its root.
  const removals = (await Array.fromAsync(target.others(listed))).filter(({ reference = '' }) => !listed.has(reference))
  const doubt = removals.length > 0 && source.has ? await contradiction(source.has, removals, listed) : undefined
  return doubt === undefined ? { pins, removals, listed } : keepAll(`${doubt}. No pin is removed here`)
}

/** A list that was cut off can look complete. Returns why the answers of the source do not confirm its list. */
async function contradiction(
  has: (cid: CidText) => Promise<boolean>,
  removals: readonly Pin[],
  listed: ReadonlyMap<CidText, unknown>,
): Promise<string | undefined> {
  for await (const batch of batches(removals, QUESTIONS)) {
    const answers = await Promise.all(batch.map(({ cid }) => has(cid)))
    const omitted = batch[answers.indexOf(true)]
    if (omitted !== undefined) return `it has ${omitted.cid}, which its list of ${listed.size} pins lacks`
  }
  // A source that has just restarted may deny every pin.
  const witnesses = [...listed.keys().take(WITNESSES)]
  for (const cid of witnesses) if (await has(cid)) return undefined
  return `it does not have ${witnesses[0]}, which is in its list`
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
