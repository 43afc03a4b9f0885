import { type CidText, type Pin, PinType } from '@cluster/interface'
import type { Read, ReadPin } from '@cluster/pinset/import-plan'
import {
  comparable,
  digestOf,
  mergedOptions,
  newOptionsOf,
  type Progress,
  skipReason,
  THE_SOURCE,
  unsupportedReason,
} from '@cluster/pinset/import-plan'
import { inParallel } from '@cluster/runtime/parallel'
import { CONCURRENCY, guarded } from './calls.ts'
import { Target, type TargetClient } from './target.ts'

export interface ImportDeps {
  readonly client: TargetClient
  readonly source: { pins(): AsyncIterable<Read<Pin>> }
  readonly dryRun: boolean
  /** Set by `--follow`: the source is read repeatedly, and pins unchanged since the previous pass are skipped. */
  readonly isFollowing: boolean
  /** Milliseconds since the unix epoch. */
  now(): number
}

/**
 * Imports the pins of a source into a running cluster, and removes nothing. The pins are streamed, since there may be
 * millions.
 */
export class Importer {
  readonly #deps: ImportDeps
  readonly #target: Target
  /**
   * The latest in-flight request for each CID. If a source lists a CID twice, the second request waits for the first.
   */
  readonly #inFlight = new Map<CidText, Promise<void>>()
  /**
   * With `--follow`: maps each CID read in this pass to a digest of its pin, to detect changes in the next pass. The
   * digest is undefined if the import of that pin failed and must be retried.
   */
  #seen = new Map<CidText, string | undefined>()
  #seenBefore: ReadonlyMap<CidText, string | undefined> = new Map()

  constructor(deps: ImportDeps) {
    this.#deps = deps
    this.#target = new Target(deps.client, deps.dryRun)
  }

  /**
   * Runs one pass over the source. Rejects if the source cannot be read, or on an API error that would also occur for
   * all remaining pins.
   */
  async run(progress: Progress): Promise<void> {
    this.#seenBefore = this.#seen
    this.#seen = new Map()
    try {
      await inParallel(this.#deps.source.pins(), CONCURRENCY, async (next) => {
        if (next.at !== THE_SOURCE) progress.count('read')
        if ('value' in next) await this.#serialized(next.value.cid, () => this.#importPin(progress, next))
        else progress.fail(next.at, next.cid, next.why)
      })
    } catch (err) {
      // The source was only partly read. Keep the digests from the previous pass for the pins that were not reached.
      this.#seen = new Map([...this.#seenBefore, ...this.#seen])
      throw err
    }
  }

  async #serialized(cid: CidText, work: () => Promise<void>): Promise<void> {
    const before = this.#inFlight.get(cid)
    const task = before === undefined ? work() : before.then(work, work)
    this.#inFlight.set(cid, task)
    try {
      await task
    } finally {
      if (this.#inFlight.get(cid) === task) this.#inFlight.delete(cid)
    }
  }

  async #importPin(progress: Progress, item: ReadPin): Promise<void> {
    const { at, value: pin } = item
    const { isFollowing } = this.#deps
    const digest = isFollowing ? digestOf(pin) : undefined
    const isKnown = digest !== undefined && this.#seenBefore.get(pin.cid) === digest
    const skipped = isKnown ? 'unchanged' : skipReason(item, this.#deps.now())
    if (skipped) progress.count(skipped)
    const isDone = skipped !== undefined || (await guarded(progress, at, pin.cid, () => this.#pin(progress, item)))
    if (isFollowing) this.#seen.set(pin.cid, isDone ? digest : undefined)
  }

  async #pin(progress: Progress, { at, value: pin, keepsExisting }: ReadPin): Promise<boolean> {
    const { cid, type } = pin
    const { theirs, ours: before } = comparable(pin, await this.#target.get(cid)) ?? {}
    const merge = keepsExisting ? () => undefined : mergedOptions
    const options = theirs && (before === undefined ? newOptionsOf(theirs) : merge(before, theirs))
    if (options === undefined) progress.count('unchanged')
    else if (type !== PinType.data && before === undefined) return progress.fail(at, cid, unsupportedReason(pin))
    else {
      const result = await this.#target.pin(cid, options)
      progress.count(before === undefined ? 'pinned' : 'improved')
      await progress.observer.onChange(before === undefined ? 'added' : 'changed', result)
    }
    return true
  }
}
