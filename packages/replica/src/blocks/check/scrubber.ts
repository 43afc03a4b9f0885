import { keyOf } from '@cluster/connector-kit'
import { type Alert, type CidText, nanosOf, type ScrubStatus } from '@cluster/interface'
import { scrubSettingsOf } from '@cluster/peer-kit'
import { alertOf, type Loop } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'
import { FullScrub } from './full-scrub.ts'
import { PinVisitor, type Reads, type ScrubberDeps } from './pin-visitor.ts'
import { recentLoss, whyBehind } from './problems.ts'
import { Progress } from './progress.ts'
import type { Scrub } from './record.ts'
import { SAMPLE_INTERVAL_MS, Sampler } from './sampler.ts'

const OUTAGE_RETRY_MS = 5_000
const BAD_BLOCKS_MAX = 10_000

/**
 * Chooses the pins to check in the background, so that lost blocks are found while other peers still have them. A
 * sample reads one path in a few pins, a quick check one path in all pins, and a scrub every block. See
 * docs/internals/integrity.md#scrubbing.
 */
export class Scrubber {
  readonly #deps: ScrubberDeps
  readonly #progress: Progress
  readonly #sampler: Sampler
  readonly #fullScrub: FullScrub
  readonly #pathLoop: Loop
  readonly #scrubLoop: Loop
  /** For each pin under repair, the lost blocks that were counted and are not repaired yet. */
  readonly #unrepaired = new Map<CidText, number>()
  /** The reported blocks. Searches and repairs run into them again, which must not start further searches. */
  readonly #badBlocks = new Set<string>()
  #readingPaths: Promise<unknown> = Promise.resolve()
  #alerts: readonly Alert[] = []
  /** A scrub waits for the first sample, which shows that IPFS is up. */
  #hasSampled = false

  constructor(deps: ScrubberDeps, reads: Reads) {
    this.#deps = deps
    this.#progress = new Progress(deps)
    const visitor = new PinVisitor(deps, reads)
    this.#sampler = new Sampler(deps, this.#progress, visitor)
    const urgentReads = () => this.#readingPaths
    this.#fullScrub = new FullScrub({ ...deps, scan: reads.scan, urgentReads }, this.#progress, visitor)
    const readPaths = (signal: AbortSignal) => {
      const reading = this.#readPaths(signal)
      this.#readingPaths = reading.catch(() => this.#sampler.widenNextSample())
      return reading
    }
    const scrub = async (signal: AbortSignal) => {
      if (this.#hasSampled) await this.#fullScrub.run(signal)
    }
    const intervalMs = SAMPLE_INTERVAL_MS
    this.#pathLoop = deps.workers.add({
      name: 'sampling replicas',
      intervalMs,
      retryMs: () => OUTAGE_RETRY_MS,
      run: readPaths,
    })
    this.#scrubLoop = deps.workers.add({ name: 'scrubbing', intervalMs, run: scrub })
  }

  load(): Promise<void> {
    return this.#progress.load()
  }

  async stop(): Promise<void> {
    await Promise.all([this.#pathLoop.stop(), this.#scrubLoop.stop()])
    await this.#progress.save()
  }

  /** Call this when IPFS is back after an outage. */
  sampleWidely(): void {
    this.#sampler.widenNextSample()
    this.#pathLoop.trigger()
  }

  /** Has a scrub find the pins of a bad block. Returns false if the block is known to be bad. */
  searchFor(block: CidText, isNew: boolean): boolean {
    const key = keyOf(parseCid(block))
    if (this.#badBlocks.has(key) && !isNew) return false
    const wasDue = this.#progress.record.isExtraDue
    // A block that is not remembered would start one search after another.
    if (this.#badBlocks.size < BAD_BLOCKS_MAX) {
      this.#badBlocks.add(key)
      this.#progress.record.isSearchDue = true
    }
    // A scrub in progress may have passed the block's pins already.
    this.#progress.record.isExtraDue = true
    this.#checkAllPins()
    if (!wasDue) void this.#progress.save()
    return true
  }

  /** Call this when the repair of a pin begins. */
  countDamage(cid: CidText): void {
    this.#progress.record.corruptBlocks++
    this.#unrepaired.set(cid, 1)
    this.#checkAllPins()
  }

  /** Never restarts a check that is in progress, which would then not end while a disk keeps failing. */
  #checkAllPins(): void {
    const record = this.#progress.record
    record.corruptAt = this.#deps.clock.now()
    if (record.quick !== undefined) return
    record.quick = {}
    if (!record.scrub?.isExtra || record.scrub.retriedAt !== undefined) record.isExtraDue = true
    this.#pathLoop.trigger()
  }

  /** Counts the blocks of one attempt to repair a pin. A retry reports the blocks that are still bad again. */
  countRepair(cid: CidText, { repaired, bad }: { repaired: number; bad: number }): void {
    const record = this.#progress.record
    // A repair from before a restart has been counted already.
    const counted = this.#unrepaired.get(cid) ?? repaired + bad
    const found = Math.max(counted, repaired + bad)
    record.repairedBlocks += found - bad
    record.corruptBlocks = Math.max(record.corruptBlocks + found - counted, record.repairedBlocks)
    this.#unrepaired.set(cid, bad)
    // A repaired block can go bad again, and the repair does not say which blocks it has replaced.
    if (found > bad) this.#badBlocks.clear()
  }

  /** Undefined if the IPFS node stores no blocks. */
  get status(): ScrubStatus | undefined {
    const { settings, ipfs } = this.#deps
    if (!ipfs.holdsBlocks()) return undefined
    const { scrub, last, corruptBlocks, repairedBlocks } = this.#progress.record
    return {
      intervalMs: scrubSettingsOf(settings).intervalMs,
      completedAt: last && nanosOf(last.completedAt),
      unverifiablePins: last?.unverifiable ?? 0,
      progress: scrub && Math.min(1, this.#progressOf(scrub)),
      corruptBlocks,
      repairedBlocks,
    }
  }

  #progressOf({ isScanned, scanPosition, bytes, passed, skipped }: Scrub): number {
    const { state, capacity } = this.#deps
    if (isScanned ?? scanPosition) return bytes / Math.max(1, Number(capacity.own.space?.used ?? 0))
    return Math.max(0, Math.min(passed, state.count) - skipped) / Math.max(1, state.count)
  }

  get alerts(): readonly Alert[] {
    const { self, settings, capacity, clock } = this.#deps
    const facts = { now: clock.now(), usedBytes: Number(capacity.own.space?.used ?? 0) }
    const values = {
      corrupt_blocks: recentLoss(this.#progress.record, facts.now),
      scrub_behind: this.#isRunning ? whyBehind(this.#progress.record, scrubSettingsOf(settings), facts) : undefined,
    }
    this.#alerts = Object.entries(values).flatMap(([name, value]) => {
      if (value === undefined) return []
      const alert = alertOf({ name, peer: self, value }, clock)
      return { ...alert, triggeredAt: (this.#alerts.find((old) => old.name === name) ?? alert).triggeredAt }
    })
    return this.#alerts
  }

  get #isRunning(): boolean {
    return this.#deps.workers.isRunning && this.#deps.ipfs.holdsBlocks()
  }

  async #readPaths(signal: AbortSignal): Promise<void> {
    if (!this.#isRunning) return
    await this.#progress.save()
    for (const cid of this.#unrepaired.keys()) if (!this.#deps.tracker.isRepairing(cid)) this.#unrepaired.delete(cid)
    if (this.#fullScrub.isSearchOver && this.#unrepaired.size === 0) this.#badBlocks.clear()
    await this.#sampler.run(signal)
    this.#hasSampled = true
    this.#scrubLoop.trigger()
  }
}
