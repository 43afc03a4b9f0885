import { millisOf, type Pin, type ReadPass, type ScanOptions } from '@cluster/interface'
import { pinnedHere, scrubSettingsOf } from '@cluster/peer-kit'
import { unlessAborted } from '@cluster/runtime'
import type { PinVisitor, Reads, ScrubberDeps } from './pin-visitor.ts'
import type { Progress } from './progress.ts'
import type { Scrub } from './record.ts'

interface FullScrubDeps extends ScrubberDeps, Pick<Reads, 'scan'> {
  /** A scrub waits for these, so that they get the whole limit. */
  readonly urgentReads: () => Promise<unknown>
}

type Round = NonNullable<Scrub['round']>

const HOUR_MS = 3_600_000
/** A damaged pin starts no scrub until this long after the end of the previous such scrub. */
const EXTRA_PAUSE_MS = 24 * HOUR_MS
const RETRIES_MAX = 1_000
const RETRY_INTERVAL_MS = HOUR_MS
/** A scrub saves this many corrupt blocks. After a restart, the next scrub finds the pins of the others. */
const SAVED_BLOCKS_MAX = 1_000
/** How much older than the scrub a replacing pin may look, because of its peer's clock or the time to fetch it. */
const TIMESTAMP_SLACK_MS = HOUR_MS

const timeOf = ({ timestamp }: Pin): number => Math.floor(millisOf(timestamp ?? 0n))

/** Reads every block of this peer's replicas, and continues after a restart. */
export class FullScrub {
  readonly #deps: FullScrubDeps
  readonly #progress: Progress
  readonly #visitor: PinVisitor
  /** Lets the current scrub skip what it has read under another pin. A restart forgets that. */
  #pass: ReadPass = {}

  constructor(deps: FullScrubDeps, progress: Progress, visitor: PinVisitor) {
    this.#deps = deps
    this.#progress = progress
    this.#visitor = visitor
  }

  /** Whether no extra scrub is due or running, and the pause after the last one has ended. */
  get isSearchOver(): boolean {
    const { scrub, isExtraDue, extraEndedAt } = this.#progress.record
    return !isExtraDue && !scrub?.isExtra && this.#hasPassed(EXTRA_PAUSE_MS, extraEndedAt)
  }

  /** Begins or continues a scrub, if one is due. */
  async run(signal: AbortSignal): Promise<void> {
    const { state, clock, logger } = this.#deps
    const record = this.#progress.record
    const scrub = this.#dueScrub()
    if (scrub !== record.scrub) this.#pass = {}
    record.scrub = scrub
    if (scrub === undefined) return
    if (scrub.retriedAt === undefined) {
      await this.#scan(scrub, signal)
      await this.#readPins(scrub, signal)
      if (this.#isTurnedOff(scrub)) return
      if (scrub.isExtra) record.extraEndedAt = clock.now()
    } else if (!this.#hasPassed(RETRY_INTERVAL_MS, scrub.retriedAt)) return
    for (const cid of scrub.retries) {
      const pin = await state.get(cid)
      if (pin !== undefined && !(await this.#readWhole(scrub, pin, [], signal))) continue
      if (pin === undefined && scrub.round !== undefined) scrub.round.unread++
      scrub.retries = scrub.retries.filter((other) => other !== cid)
      scrub.skipped--
    }
    const { startedAt, bytes, unverifiable, skipped } = scrub
    if ((scrub.round?.unread ?? 0) > 0) scrub.retriedAt = undefined
    else if (skipped > 0) scrub.retriedAt = clock.now()
    else {
      this.#pass = {}
      record.scrub = undefined
      record.last = { startedAt, completedAt: clock.now(), bytes, unverifiable }
      if (bytes > 0) logger.info('the scrub is complete', { bytes, unverifiablePins: unverifiable })
    }
    await this.#progress.save()
  }

  /** Has the node verify its blocks in the order of its disk, if it can. The walk through the pins then skips the leaves. */
  async #scan(scrub: Scrub, signal: AbortSignal): Promise<void> {
    const { ipfs, logger } = this.#deps
    const record = this.#progress.record
    if (scrub.isScanned === undefined && scrub.after === undefined) {
      const turnedOff = new AbortController()
      const options: ScanOptions = {
        from: scrub.scanPosition ?? [],
        signal: AbortSignal.any([signal, turnedOff.signal]),
        onBad(cid) {
          scrub.badBlocks ??= []
          if (scrub.badBlocks.length < SAVED_BLOCKS_MAX && !scrub.badBlocks.includes(cid)) scrub.badBlocks.push(cid)
        },
        onRead: (bytes, position) => {
          if (this.#isTurnedOff(scrub)) turnedOff.abort()
          scrub.scanPosition = [...position]
          return this.#onRead(scrub, bytes, signal)
        },
      }
      try {
        scrub.isScanned = await this.#deps.scan(options)
      } catch (err) {
        if (turnedOff.signal.aborted) return
        if (await this.#visitor.isOutage(err, signal)) throw err
        logger.warn('cannot scan the IPFS repository, so the scrub reads it pin by pin', { err })
        scrub.isScanned = false
      }
      if (!scrub.isScanned) scrub.bytes = 0
    }
    // A node forgets its corrupt blocks at a restart, and would let the walk skip them.
    for (const cid of scrub.badBlocks ?? []) {
      if ((await ipfs.readBack({ cid, maxDepth: 0 }, { signal })).bad > 0) continue
      scrub.badBlocks = scrub.badBlocks?.filter((other) => other !== cid)
      // The repairs of pins count their own blocks.
      if (scrub.round !== undefined) continue
      record.corruptBlocks++
      record.repairedBlocks++
    }
  }

  /**
   * Walks through the pinset. A pin that is removed before it has been read may have left its blocks to a new pin
   * behind the cursor, as a version does. So another round then reads the pins that have been added meanwhile.
   */
  async #readPins(scrub: Scrub, signal: AbortSignal): Promise<void> {
    if (this.#isTurnedOff(scrub)) return
    scrub.round ??= await this.#beginRound(undefined, signal)
    for (let round = scrub.round; ; scrub.round = round) {
      const unfinished = scrub.after && scrub.position && (await this.#deps.state.get(scrub.after))
      if (unfinished) await this.#scrubNext(scrub, round, unfinished, scrub.position ?? [], signal)
      for await (const pin of this.#visitor.pins(scrub, signal)) {
        if (this.#isTurnedOff(scrub)) return
        if (timeOf(pin) >= (round.since ?? Number.NEGATIVE_INFINITY))
          await this.#scrubNext(scrub, round, pin, [], signal)
      }
      if (round.unread <= 0) return
      // Later rounds must get shorter. Timestamps are rounded down to seconds.
      const slackMs = round.since === undefined ? TIMESTAMP_SLACK_MS : 1_000
      round = await this.#beginRound(Math.max(0, round.startedAt - slackMs), signal)
      scrub.after = undefined
      scrub.position = undefined
    }
  }

  async #beginRound(since: number | undefined, signal: AbortSignal): Promise<Round> {
    const round = { startedAt: this.#deps.clock.now(), since, unread: 0 }
    for await (const pin of this.#visitor.pins({}, signal)) if (this.#isOwed(round, pin)) round.unread++
    return round
  }

  /** Whether this is one of the replicas that the round set out to read. */
  #isOwed({ startedAt, since = Number.NEGATIVE_INFINITY }: Round, pin: Pin): boolean {
    return timeOf(pin) >= since && timeOf(pin) <= startedAt && pinnedHere(pin, this.#deps.self)
  }

  #dueScrub(): Scrub | undefined {
    const record = this.#progress.record
    const scrub = record.scrub && !this.#isTurnedOff(record.scrub) ? record.scrub : undefined
    // A scrub that only retries its skipped pins gives way to the next one.
    if (scrub !== undefined && scrub.retriedAt === undefined) return scrub
    const { intervalMs } = scrubSettingsOf(this.#deps.settings)
    const isExtra = record.isSearchDue ?? (record.isExtraDue && this.#hasPassed(EXTRA_PAUSE_MS, record.extraEndedAt))
    if (!isExtra && !(intervalMs > 0 && this.#hasPassed(intervalMs, (scrub ?? record.last)?.startedAt))) return scrub
    record.isExtraDue = false
    record.isSearchDue = undefined
    return { startedAt: this.#deps.clock.now(), isExtra, passed: 0, bytes: 0, skipped: 0, retries: [], unverifiable: 0 }
  }

  #isTurnedOff({ isExtra }: Scrub): boolean {
    return !isExtra && scrubSettingsOf(this.#deps.settings).intervalMs === 0
  }

  /** A time in the future counts too, so that a clock that was once set ahead does not postpone a scrub for years. */
  #hasPassed(ms: number, since: number | undefined): boolean {
    return since === undefined || Math.abs(this.#deps.clock.now() - since) >= ms
  }

  async #scrubNext(scrub: Scrub, round: Round, pin: Pin, from: number[], signal: AbortSignal): Promise<void> {
    scrub.after = pin.cid
    scrub.position = from
    const isRead = await this.#readWhole(scrub, pin, from, signal)
    const now = this.#isOwed(round, pin) ? await this.#deps.state.get(pin.cid) : undefined
    if (now !== undefined && this.#isOwed(round, now)) round.unread--
    if (!isRead && !scrub.retries.includes(pin.cid) && scrub.skipped++ < RETRIES_MAX) scrub.retries.push(pin.cid)
    scrub.position = undefined
    scrub.passed++
    await this.#progress.saveIfDue()
  }

  /** Returns false if IPFS failed to read the pin. */
  async #readWhole(scrub: Scrub, pin: Pin, from: readonly number[], signal: AbortSignal): Promise<boolean> {
    const onBlock = (bytes: number, position: readonly number[]): Promise<void> => {
      // A retry has no position.
      scrub.position &&= [...position]
      return this.#onRead(scrub, bytes, signal)
    }
    const whole = { from, onBlock, skipsLeaves: scrub.isScanned === true, pass: this.#pass }
    const outcome = await this.#visitor.visit(pin, signal, whole)
    if (outcome === 'unverifiable') scrub.unverifiable++
    return outcome !== 'failed'
  }

  async #onRead(scrub: Scrub, bytes: number, signal: AbortSignal): Promise<void> {
    scrub.bytes += bytes
    await this.#progress.saveIfDue()
    await unlessAborted(this.#deps.urgentReads(), signal)
  }
}
