import type { ListOptions } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { Stopwatch } from '@cluster/runtime'
import type { PinVisitor, ScrubberDeps } from './pin-visitor.ts'
import type { Progress } from './progress.ts'
import type { ScrubRecord } from './record.ts'

const MINUTE_MS = 60_000

export const SAMPLE_INTERVAL_MS = MINUTE_MS
/** The samples cover the pinset once a week. */
const SAMPLES_PER_ROUND = (7 * 24 * 60 * MINUTE_MS) / SAMPLE_INTERVAL_MS
/** The number of replicas sampled after a start or an IPFS outage, since the disk may have been replaced. */
const WIDE_SAMPLE = 100
/** A peer that holds few of the pins searches this many pins for each replica that it wants to sample. */
const SEARCH_FACTOR = 100
/** Maximum fraction of time spent on quick checks, while a disk keeps losing blocks. */
const QUICK_DUTY_CYCLE = 1 / 10

/** Reads one path in each of a few pins (a sample), or in all pins (a quick check). */
export class Sampler {
  readonly #deps: ScrubberDeps
  readonly #progress: Progress
  readonly #visitor: PinVisitor
  #sampleFrom: ListOptions | undefined
  #isWideSampleDue = true
  #noQuickCheckUntil = Number.NEGATIVE_INFINITY

  constructor(deps: ScrubberDeps, progress: Progress, visitor: PinVisitor) {
    this.#deps = deps
    this.#progress = progress
    this.#visitor = visitor
  }

  widenNextSample(): void {
    this.#isWideSampleDue = true
  }

  /** Runs the quick check if one is due, and otherwise takes a sample. */
  run(signal: AbortSignal): Promise<void> {
    const { quick } = this.#progress.record
    const isQuickCheckDue = quick !== undefined && this.#deps.clock.monotonic() >= this.#noQuickCheckUntil
    return isQuickCheckDue ? this.#quickCheck(quick, signal) : this.#sample(signal)
  }

  async #sample(signal: AbortSignal): Promise<void> {
    const { state, self, random } = this.#deps
    const { count } = state
    let replicasLeft = this.#isWideSampleDue ? WIDE_SAMPLE : 1
    this.#isWideSampleDue = false
    const least = Math.ceil(count / SAMPLES_PER_ROUND)
    const most = Math.min(count, least + replicasLeft * SEARCH_FACTOR)
    if (most === 0) return
    // Start at a random pin. Otherwise a peer that restarts often would only ever sample the start of the pinset.
    this.#sampleFrom ??= { skip: Math.floor(random.next() * count) }
    let passed = 0
    for (const from of [this.#sampleFrom, {}])
      for await (const pin of this.#visitor.pins(from, signal)) {
        await this.#visitor.visit(pin, signal)
        this.#sampleFrom = { after: pin.cid }
        if (pinnedHere(pin, self)) replicasLeft--
        if (++passed >= most || (passed >= least && replicasLeft <= 0)) return
      }
  }

  async #quickCheck(quick: NonNullable<ScrubRecord['quick']>, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#deps
    const startedAt = clock.monotonic()
    using work = new Stopwatch(clock)
    if (quick.after === undefined) logger.warn('a block was lost, so this peer checks all its pins')
    for await (const pin of this.#visitor.pins(quick, signal)) {
      await this.#visitor.visit(pin, signal)
      quick.after = pin.cid
      await this.#progress.saveIfDue()
    }
    this.#progress.record.quick = undefined
    this.#noQuickCheckUntil = startedAt + Math.max(MINUTE_MS, work.read() / QUICK_DUTY_CYCLE)
  }
}
