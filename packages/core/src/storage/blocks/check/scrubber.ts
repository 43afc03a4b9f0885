import { keyOf } from '@cluster/connector-kit'
import {
  type Alert,
  type CidText,
  type Clock,
  type ListOptions,
  type Logger,
  millisOf,
  nanosOf,
  type PeerId,
  type Pin,
  type Random,
  type ReadPass,
  type ResumableRead,
  type ScanOptions,
  type ScrubStatus,
  type Startable,
  type StateReader,
  TrackerStatus,
} from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import { alertOf, Loop, unlessAborted } from '@cluster/runtime'
import type { Capacity } from '../../../capacity/capacity.ts'
import { type IpfsPort, isPinned } from '../../../common/ipfs/index.ts'
import { isIpfsUnreachable } from '../../../common/ipfs-unreachable.ts'
import { pinnedHere } from '../../../common/pinned-here.ts'
import { type ClusterSettings, scrubSettingsOf } from '../../../common/settings/cluster.ts'
import type { OwnIdentity } from '../../../membership/peers/index.ts'
import type { ControlledTracker } from '../../tracker/controlled-tracker.ts'
import type { CheckOptions, CheckResult } from './check.ts'
import { recentLoss, whyBehind } from './problems.ts'
import type { Scrub, ScrubRecord, ScrubStore } from './record.ts'

export interface ScrubberDeps {
  readonly self: PeerId
  readonly settings: Pick<ClusterSettings, 'scrubIntervalMs' | 'scrubBytesPerSecond'>
  readonly identity: Pick<OwnIdentity, 'ipfsIdentity'>
  readonly tracker: Pick<ControlledTracker, 'status' | 'isRepairing'>
  readonly ipfs: Pick<IpfsPort, 'pinLsCid' | 'readBack' | 'holdsBlocks'>
  readonly state: StateReader
  readonly capacity: { readonly own: Pick<Capacity['own'], 'space'> }
  /** Without it, a restart begins a new scrub. */
  readonly store: ScrubStore | undefined
  readonly random: Random
  readonly clock: Clock
  readonly logger: Logger
}

/** Both keep within the limit for scrubs. */
interface Reads {
  check(pin: Pin, options: CheckOptions, resumable?: ResumableRead): Promise<CheckResult>
  scan(options: ScanOptions): Promise<boolean>
}

type Round = NonNullable<Scrub['round']>

/** `done`: the pin is intact, is being repaired, or has no replica here. */
type Outcome = 'done' | 'unverifiable' | 'failed'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const DAY_MS = 24 * HOUR_MS

export const SAMPLE_INTERVAL_MS = MINUTE_MS
/** The samples cover the pinset once a week. */
const SAMPLES_PER_ROUND = (7 * DAY_MS) / SAMPLE_INTERVAL_MS
/** The number of replicas sampled after a start or an IPFS outage, since the disk may have been replaced. */
const WIDE_SAMPLE = 100
/** A peer that holds few of the pins searches this many pins for each replica that it wants to sample. */
const SEARCH_FACTOR = 100
const OUTAGE_RETRY_MS = 5_000
/** Maximum fraction of time spent on quick checks, while a disk keeps losing blocks. */
const QUICK_DUTY_CYCLE = 1 / 10
/** A damaged pin starts no scrub until this long after the end of the previous such scrub. */
const EXTRA_PAUSE_MS = DAY_MS
const RETRIES_MAX = 1_000
const RETRY_INTERVAL_MS = HOUR_MS
const SAVE_INTERVAL_MS = 10_000
const BAD_BLOCKS_MAX = 10_000
/** A scrub saves this many corrupt blocks. After a restart, the next scrub finds the pins of the others. */
const SAVED_BLOCKS_MAX = 1_000
/** How much older than the scrub a replacing pin may look, because of its peer's clock or the time to fetch it. */
const TIMESTAMP_SLACK_MS = HOUR_MS

const timeOf = ({ timestamp }: Pin): number => Math.floor(millisOf(timestamp ?? 0n))

/**
 * Chooses the pins to check in the background, so that lost blocks are found while other peers still have them. A
 * sample reads one path in a few pins, a quick check one path in all pins, and a scrub every block. See
 * docs/internals/content.md#scrubbing.
 */
export class Scrubber implements Startable {
  readonly #deps: ScrubberDeps
  readonly #reads: Reads
  readonly #pathLoop: Loop
  readonly #scrubLoop: Loop
  /** For each pin under repair, the lost blocks that were counted and are not repaired yet. */
  readonly #unrepaired = new Map<CidText, number>()
  /** The reported blocks. Searches and repairs run into them again, which must not start further searches. */
  readonly #badBlocks = new Set<string>()
  #record: ScrubRecord = { isExtraDue: false, corruptBlocks: 0, repairedBlocks: 0 }
  #saved = { json: JSON.stringify(this.#record), at: Number.NEGATIVE_INFINITY, hasFailed: false }
  #saving = Promise.resolve()
  /** A scrub waits for this, so that the more urgent reads get the whole limit. */
  #readingPaths: Promise<unknown> = Promise.resolve()
  /** Lets the current scrub skip what it has read under another pin. A restart forgets that. */
  #pass: ReadPass = {}
  #sampleFrom: ListOptions | undefined
  #isWideSampleDue = true
  #noQuickCheckUntil = Number.NEGATIVE_INFINITY
  #alerts: readonly Alert[] = []
  #isRunning = false

  constructor(deps: ScrubberDeps, reads: Reads) {
    this.#deps = deps
    this.#reads = reads
    const loop = { intervalMs: SAMPLE_INTERVAL_MS, clock: deps.clock, logger: deps.logger }
    const readPaths = (signal: AbortSignal) => {
      const reading = this.#readPaths(signal)
      this.#readingPaths = reading
      return reading
    }
    this.#pathLoop = new Loop({ ...loop, name: 'verify', run: readPaths })
    this.#scrubLoop = new Loop({ ...loop, name: 'scrub', run: async (signal) => void (await this.#scrub(signal)) })
  }

  async load(): Promise<void> {
    try {
      this.#record = (await this.#deps.store?.read()) ?? this.#record
      this.#saved.json = JSON.stringify(this.#record)
    } catch (err) {
      this.#deps.logger.warn('cannot read the progress of the scrub, so it starts over', { err })
    }
  }

  async start(): Promise<void> {
    this.#isRunning = this.#deps.ipfs.holdsBlocks()
    this.#wake()
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await Promise.all([this.#pathLoop.stop(), this.#scrubLoop.stop()])
    await this.#save()
  }

  /** Call this when IPFS is back after an outage. */
  sampleWidely(): void {
    this.#isWideSampleDue = true
    this.#wake()
  }

  /** Has a scrub find the pins of a bad block. Returns false if the block is known to be bad. */
  searchFor(block: CidText, isNew: boolean): boolean {
    const key = keyOf(parseCid(block))
    if (this.#badBlocks.has(key) && !isNew) return false
    const wasDue = this.#record.isExtraDue
    // A block that is not remembered would start one search after another.
    if (this.#badBlocks.size < BAD_BLOCKS_MAX) {
      this.#badBlocks.add(key)
      this.#record.isSearchDue = true
    }
    // A scrub in progress may have passed the block's pins already.
    this.#record.isExtraDue = true
    this.#checkAllPins()
    if (!wasDue) void this.#save()
    return true
  }

  /** Call this when the repair of a pin begins. */
  countDamage(cid: CidText): void {
    this.#record.corruptBlocks++
    this.#unrepaired.set(cid, 1)
    this.#checkAllPins()
  }

  /** Never restarts a check that is in progress, which would then not end while a disk keeps failing. */
  #checkAllPins(): void {
    const record = this.#record
    record.corruptAt = this.#deps.clock.now()
    if (record.quick !== undefined) return
    record.quick = {}
    if (!record.scrub?.isExtra || record.scrub.retriedAt !== undefined) record.isExtraDue = true
    this.#wake()
  }

  /** Counts the blocks of one attempt to repair a pin. A retry reports the blocks that are still bad again. */
  countRepair(cid: CidText, { repaired, bad }: { repaired: number; bad: number }): void {
    const record = this.#record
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
    const { scrub, last, corruptBlocks, repairedBlocks } = this.#record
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
      corrupt_blocks: recentLoss(this.#record, facts.now),
      scrub_behind: this.#isRunning ? whyBehind(this.#record, scrubSettingsOf(settings), facts) : undefined,
    }
    this.#alerts = Object.entries(values).flatMap(([name, value]) => {
      if (value === undefined) return []
      const alert = alertOf({ name, peer: self, value }, clock)
      return { ...alert, triggeredAt: (this.#alerts.find((old) => old.name === name) ?? alert).triggeredAt }
    })
    return this.#alerts
  }

  #wake(): void {
    if (this.#isRunning) this.#pathLoop.trigger()
  }

  /** Returns the delay until the next run. Never rejects. */
  async #readPaths(signal: AbortSignal): Promise<number> {
    const { tracker, clock, logger } = this.#deps
    try {
      await this.#save()
      for (const cid of this.#unrepaired.keys()) if (!tracker.isRepairing(cid)) this.#unrepaired.delete(cid)
      const { quick, scrub, isExtraDue, extraEndedAt } = this.#record
      const isSearchOver = !isExtraDue && !scrub?.isExtra && this.#hasPassed(EXTRA_PAUSE_MS, extraEndedAt)
      if (isSearchOver && this.#unrepaired.size === 0) this.#badBlocks.clear()
      if (quick !== undefined && clock.monotonic() >= this.#noQuickCheckUntil) await this.#quickCheck(quick, signal)
      else await this.#sample(signal)
      this.#scrubLoop.trigger()
      return SAMPLE_INTERVAL_MS
    } catch (err) {
      // The connector has logged the outage.
      if (!signal.aborted) logger.debug('cannot sample the replicas', { err })
      this.#isWideSampleDue = true
      return OUTAGE_RETRY_MS
    }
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
      for await (const pin of this.#pins(from, signal)) {
        await this.#visit(pin, signal)
        this.#sampleFrom = { after: pin.cid }
        if (pinnedHere(pin, self)) replicasLeft--
        if (++passed >= most || (passed >= least && replicasLeft <= 0)) return
      }
  }

  async #quickCheck(quick: NonNullable<ScrubRecord['quick']>, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#deps
    const startedAt = clock.monotonic()
    if (quick.after === undefined) logger.warn('a block was lost, so this peer checks all its pins')
    for await (const pin of this.#pins(quick, signal)) {
      await this.#visit(pin, signal)
      quick.after = pin.cid
      await this.#saveIfDue()
    }
    this.#record.quick = undefined
    this.#noQuickCheckUntil = startedAt + Math.max(MINUTE_MS, (clock.monotonic() - startedAt) / QUICK_DUTY_CYCLE)
  }

  /** Begins or continues a scrub, if one is due. */
  async #scrub(signal: AbortSignal): Promise<void> {
    const { state, clock, logger } = this.#deps
    const record = this.#record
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
    await this.#save()
  }

  /** Has the node verify its blocks in the order of its disk, if it can. The walk through the pins then skips the leaves. */
  async #scan(scrub: Scrub, signal: AbortSignal): Promise<void> {
    const { ipfs, logger } = this.#deps
    const record = this.#record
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
        scrub.isScanned = await this.#reads.scan(options)
      } catch (err) {
        if (turnedOff.signal.aborted) return
        if (await this.#isOutage(err, signal)) throw err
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
      for await (const pin of this.#pins(scrub, signal)) {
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
    for await (const pin of this.#pins({}, signal)) if (this.#isOwed(round, pin)) round.unread++
    return round
  }

  /** Whether this is one of the replicas that the round set out to read. */
  #isOwed({ startedAt, since = Number.NEGATIVE_INFINITY }: Round, pin: Pin): boolean {
    return timeOf(pin) >= since && timeOf(pin) <= startedAt && pinnedHere(pin, this.#deps.self)
  }

  #dueScrub(): Scrub | undefined {
    const record = this.#record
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
    await this.#saveIfDue()
  }

  /** Returns false if IPFS failed to read the pin. */
  async #readWhole(scrub: Scrub, pin: Pin, from: readonly number[], signal: AbortSignal): Promise<boolean> {
    const onBlock = (bytes: number, position: readonly number[]): Promise<void> => {
      // A retry has no position.
      scrub.position &&= [...position]
      return this.#onRead(scrub, bytes, signal)
    }
    const outcome = await this.#visit(pin, signal, { from, onBlock, skipsLeaves: scrub.isScanned === true })
    if (outcome === 'unverifiable') scrub.unverifiable++
    return outcome !== 'failed'
  }

  async #onRead(scrub: Scrub, bytes: number, signal: AbortSignal): Promise<void> {
    scrub.bytes += bytes
    await this.#saveIfDue()
    await unlessAborted(this.#readingPaths, signal)
  }

  /** An IPFS node that hangs or shuts down fails with all kinds of errors, which say nothing about the content. */
  async #isOutage(err: unknown, signal: AbortSignal): Promise<boolean> {
    return signal.aborted || isIpfsUnreachable(err) || (await this.#deps.identity.ipfsIdentity()).error !== ''
  }

  /** Checks one path of a pin or, with `whole`, all its blocks. Throws only if IPFS is down or the signal fires. */
  async #visit(pin: Pin, signal: AbortSignal, whole?: ResumableRead & { skipsLeaves: boolean }): Promise<Outcome> {
    const { self, ipfs, tracker, logger } = this.#deps
    // A repair reads all blocks itself.
    if (!pinnedHere(pin, self) || tracker.isRepairing(pin.cid)) return 'done'
    const options = { priority: 'scrub', signal } as const
    try {
      // The tracker's status does not tell, because the tracker can queue a pin that IPFS has already completed.
      if (await isPinned(ipfs, pin, { signal })) {
        const how = whole && ({ depth: 'whole', pass: this.#pass, skipsLeaves: whole.skipsLeaves } as const)
        const { notChecked } = await this.#reads.check(pin, { ...options, depth: 'path', ...how }, whole)
        return notChecked === undefined ? 'done' : 'unverifiable'
      }
      if ((await tracker.status(pin.cid, { signal })).status === TrackerStatus.pinError)
        await this.#reads.check(pin, { ...options, depth: 'path', hasFailed: true })
      return 'done'
    } catch (err) {
      if (await this.#isOutage(err, signal)) throw err
      logger[whole ? 'warn' : 'debug']('cannot read a pin to verify it', { cid: pin.cid, err })
      return 'failed'
    }
  }

  /** Yields pins in key order. It reopens the listing for each chunk, since a view held for days prevents compaction. */
  async *#pins(from: { after?: CidText | undefined; skip?: number }, signal: AbortSignal): AsyncIterable<Pin> {
    let { after, skip = 0 } = from
    for (; ; skip = 0) {
      let pins: readonly Pin[] = []
      for await (pins of this.#deps.state.list({ signal, skip, ...(after !== undefined && { after }) }))
        if (pins.length > 0) break
      if (pins.length === 0) return
      yield* pins
      after = pins.at(-1)?.cid
    }
  }

  async #saveIfDue(): Promise<void> {
    if (this.#deps.clock.monotonic() - this.#saved.at >= SAVE_INTERVAL_MS) await this.#save()
  }

  /** Never rejects: a peer whose disk is full or failing has all the more reason to go on. */
  #save(): Promise<void> {
    const { store, clock, logger } = this.#deps
    const saved = this.#saved
    saved.at = clock.monotonic()
    this.#saving = this.#saving.then(async () => {
      const json = JSON.stringify(this.#record)
      if (json === saved.json) return
      try {
        await store?.write(structuredClone(this.#record))
        saved.json = json
        saved.hasFailed = false
      } catch (err) {
        if (!saved.hasFailed) logger.warn('cannot save the progress of the scrub', { err })
        saved.hasFailed = true
      }
    })
    return this.#saving
  }
}
