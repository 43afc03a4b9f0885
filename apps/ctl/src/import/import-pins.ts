import { type CidText, type Pin, PinType } from '@cluster/interface'
import { guarded, inParallel } from './calls.ts'
import type { Read } from './exported-pins.ts'
import { improvement, optionsOf } from './merge.ts'
import { digestOf, type Progress, skipReason, THE_SOURCE, whyNot } from './progress.ts'
import { Target, type TargetClient } from './target.ts'

export interface ImportDeps {
  readonly client: TargetClient
  readonly source: { pins(): AsyncIterable<Read<Pin>> }
  readonly dryRun: boolean
  /** The source is read repeatedly. Only pins that have changed in it since the last time are compared. */
  readonly isFollowing: boolean
  /** Milliseconds since the unix epoch. */
  now(): number
}

/**
 * Imports the pins of a source into a running cluster, and removes nothing. The pins of the source, which may be
 * millions, are never in memory together.
 */
export class Importer {
  readonly #deps: ImportDeps
  readonly #target: Target
  /** The last pin in work for each CID. If a source has a CID twice, the second must wait for the first. */
  readonly #busy = new Map<CidText, Promise<void>>()
  /** The CIDs of a followed source. A CID has the digest of its pin if the pin needs no other try. */
  #seen = new Map<CidText, string | undefined>()
  #seenBefore: ReadonlyMap<CidText, string | undefined> = new Map()

  constructor(deps: ImportDeps) {
    this.#deps = deps
    this.#target = new Target(deps.client, deps.dryRun)
  }

  /** Rejects with an error of the API if all further pins would fail, too, or with an error of the source. */
  async run(progress: Progress): Promise<void> {
    this.#seenBefore = this.#seen
    this.#seen = new Map()
    try {
      await inParallel(this.#deps.source.pins(), async (next) => {
        if (next.at !== THE_SOURCE) progress.count('read')
        if ('value' in next) await this.#inTurn(next.value.cid, () => this.#look(progress, next.at, next.value))
        else progress.fail(next.at, next.cid, next.why)
      })
    } catch (err) {
      // The source was read in part. For the other pins, the next run uses what the run before this one has read.
      this.#seen = new Map([...this.#seenBefore, ...this.#seen])
      throw err
    }
  }

  async #inTurn(cid: CidText, work: () => Promise<void>): Promise<void> {
    const before = this.#busy.get(cid)
    const turn = before === undefined ? work() : before.then(work, work)
    this.#busy.set(cid, turn)
    try {
      await turn
    } finally {
      if (this.#busy.get(cid) === turn) this.#busy.delete(cid)
    }
  }

  async #look(progress: Progress, at: string, pin: Pin): Promise<void> {
    const { isFollowing } = this.#deps
    const digest = isFollowing ? digestOf(pin) : undefined
    const isKnown = digest !== undefined && this.#seenBefore.get(pin.cid) === digest
    const skipped = isKnown ? 'unchanged' : skipReason(pin, this.#deps.now())
    if (skipped) progress.count(skipped)
    const isDone = skipped !== undefined || (await guarded(progress, at, pin.cid, () => this.#pin(progress, at, pin)))
    if (isFollowing) this.#seen.set(pin.cid, isDone ? digest : undefined)
  }

  async #pin(progress: Progress, at: string, pin: Pin): Promise<boolean> {
    const { cid, type } = pin
    const before = await this.#target.get(cid)
    const options = before === undefined ? optionsOf(pin) : improvement(before, pin)
    if (options === undefined) progress.count('unchanged')
    else if (type !== PinType.data && before === undefined) return progress.fail(at, cid, whyNot(pin))
    else {
      const made = await this.#target.pin(cid, options)
      progress.count(before === undefined ? 'pinned' : 'improved')
      await progress.observer.onChange(before === undefined ? 'added' : 'changed', made)
    }
    return true
  }
}
