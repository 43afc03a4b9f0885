import { isDeepStrictEqual } from 'node:util'
import type { PinWrite } from '@cluster/interface'
import { type AbortOptions, type CidText, type Clock, type Pin, PinType, pinOf } from '@cluster/interface'
import type { HistorySettings } from '@cluster/peer-kit'
import {
  CLOCK_STEP_MS,
  isAhead,
  isOnlyRequested,
  type Operation,
  type OwnChange,
  parseOperation,
} from '@cluster/peer-kit'
import { isPart } from '@cluster/pinset'
import type { Hold } from '../holds.ts'
import { formerPin, type StoredEntry } from './entry.ts'
import type { GracePeriod, GracePeriodStore } from './grace-periods.ts'

const UNPINNED: GracePeriod = {
  isPinned: false,
  index: 0,
  operations: [],
  isForRequest: false,
  until: 0,
  type: PinType.data,
  maxDepth: -1,
}

/** Stands for the operation of a removal that no history explains. */
const UNEXPLAINED = 'snapshot'

type Deadline = Pick<GracePeriod, 'until' | 'term'>

const NO_DEADLINE: Deadline = { until: 0, term: undefined }

const gracePeriodOf = ({ index, operation }: StoredEntry, pin: Pin, deadline: Deadline): GracePeriod => ({
  isPinned: true,
  index,
  operations: [operation.id],
  isForRequest: isOnlyRequested(pin),
  ...deadline,
  type: pin.type,
  maxDepth: pin.maxDepth,
})

interface GraceRulesDeps {
  readonly periods: GracePeriodStore
  /** The record of `History`, which changes in place. */
  readonly meta: {
    readonly savedAt?: number | undefined
    latest?: number | undefined
    readonly gap?: object | undefined
    readonly autoGc?: object | undefined
  }
  readonly flush: () => Promise<void>
  readonly onChange: () => void
  readonly settings: Pick<HistorySettings, 'gracePeriodMs'>
  readonly clock: Clock
}

interface Recorded {
  readonly own: OwnChange
  readonly entry: StoredEntry | undefined
  readonly wasPinned: boolean
}

/** Decides when the grace period of a removed root starts and ends. */
export class GraceRules {
  readonly #deps: GraceRulesDeps
  /** Covers the time for which this peer was off before this start, in Unix milliseconds. */
  readonly #downtime: { readonly from: number; readonly to: number }
  /** The last offset of the system clock from the monotonic one. Undefined until the clock is first read. */
  #offset: number | undefined
  #hasJumped = false

  constructor(deps: GraceRulesDeps) {
    this.#deps = deps
    this.#downtime = { from: deps.meta.savedAt ?? Infinity, to: deps.clock.now() }
  }

  /** `History` calls this once for each write to the pinset. */
  record({ cid, index, pin, operation }: PinWrite, { own, entry, wasPinned }: Recorded): void {
    if (this.#takesOverGracePeriod(cid, own)) this.#endPinned(cid, index)
    if (entry?.change === 'unpin' && this.#pinForGrace(cid, entry)) return
    if (wasPinned && pin === undefined)
      this.#spareRemoved(cid, index, entry?.operation ?? parseOperation(operation ?? ''))
  }

  /** `History` calls this for each entry that it has fetched from another peer. */
  fill(entry: StoredEntry, heldMs: number): void {
    const { index } = entry
    const pin = formerPin(entry)
    const until = this.#deps.clock.now() + Math.min(heldMs, this.#deps.settings.gracePeriodMs)
    if (heldMs > 0) this.#deps.periods.add(pin.cid, gracePeriodOf(entry, pin, this.#deadlineAt(until)))
    else if (entry.change === 'unpin') this.fillRemoval(pin.cid, index, entry.operation)
  }

  /**
   * Whether IPFS must keep the pin of a removed CID, so that the unpin can be undone. While history entries are missing, this is
   * true for every CID, because a missing entry could start a grace period for any of them.
   */
  isInGracePeriod(cid: CidText): boolean {
    return this.#deps.meta.gap !== undefined || this.#deps.periods.getPinned(cid) !== undefined
  }

  /** Defined while `isInGracePeriod`. The end is unknown for a shared shard, and while history entries are missing. */
  holdOf(root: CidText): Hold | undefined {
    const period = this.#deps.periods.getPinned(root)
    if (period === undefined && this.#deps.meta.gap === undefined) return undefined
    const { maxDepth: depth = -1, until, operations, type } = period ?? {}
    return { root, depth, reason: 'undo', until: until || undefined, operations, isSharded: type === PinType.meta }
  }

  /** Returns the former pin of a CID in its grace period, with only the fields that IPFS needs. */
  formerPin(cid: CidText): Pin | undefined {
    const period = this.#deps.periods.getPinned(cid)
    return period && { ...pinOf(cid), maxDepth: period.maxDepth }
  }

  /** The log index at which a root was removed, for as long as collections spare its content. */
  removalIndex(cid: CidText): number | undefined {
    return this.#deps.periods.get(cid)?.index || undefined
  }

  /** The IDs of the operations that have removed it. */
  removalOperations(cid: CidText): readonly string[] {
    return this.#deps.periods.get(cid)?.operations.filter((id) => id !== UNEXPLAINED) ?? []
  }

  graceIndex(cid: CidText): number | undefined {
    return this.#deps.periods.getPinned(cid)?.index
  }

  endGrace(cid: CidText): void {
    if (this.#deps.periods.end(cid, Number.POSITIVE_INFINITY)) this.#deps.onChange()
  }

  /** The deadline stays, since this peer may have an unpinned copy that the new pin does not take over. */
  #endPinned(cid: CidText, index: number): void {
    const { until, term } = this.#deps.periods.get(cid) ?? NO_DEADLINE
    if (!this.#deps.periods.end(cid, index)) return
    if (this.#deps.meta.autoGc !== undefined && until) this.#spare(cid, { until, term })
    this.#deps.onChange()
  }

  #spareRemoved(cid: CidText, index: number, operation: Operation | undefined): void {
    if (this.#deps.meta.autoGc === undefined) return
    const operations = operation === undefined ? [] : [operation.id]
    this.#deps.periods.add(cid, { ...UNPINNED, index, operations, ...this.#deadlineOf(operation) })
  }

  /** Has automatic collections spare a root until a deadline, unless it is pinned for a grace period anyway. */
  spare(cid: CidText, until?: number): void {
    this.#spare(cid, until === undefined ? this.#deadlineOf() : this.#deadlineAt(until))
  }

  #spare(cid: CidText, deadline: Deadline): void {
    const period = this.#deps.periods.get(cid) ?? UNPINNED
    if (!period.isPinned) this.#deps.periods.add(cid, { ...period, ...deadline })
  }

  /**
   * A period starts now, so that a wrong clock on another peer cannot shorten it. The exception is a removal from this
   * peer's downtime: otherwise the versions that it has missed would all take room for another period.
   */
  #deadlineOf(removal?: Operation): Deadline {
    const start = removal !== undefined && this.#wasOffDuring(removal) ? removal.time : this.#deps.clock.now()
    return this.#deadlineAt(start + this.#deps.settings.gracePeriodMs)
  }

  #deadlineAt(until: number): Deadline {
    const end = Math.round(until + this.#readClock())
    return { until: Math.round(until), term: { ms: this.#deps.settings.gracePeriodMs, end } }
  }

  /** Notes a jump of the clock, and returns how far it is behind the latest time that it has ever shown. */
  #readClock(): number {
    const { clock, meta } = this.#deps
    const now = clock.now()
    const offset = now - clock.monotonic()
    this.#hasJumped ||= Math.abs(offset - (this.#offset ?? Infinity)) > CLOCK_STEP_MS
    this.#offset = offset
    meta.latest = Math.max(meta.latest ?? now, now)
    return isAhead(meta.latest, clock) ? meta.latest - now : 0
  }

  /**
   * Corrects the deadlines after a start or a jump of the clock. A period that has begun in the future starts anew. Nobody
   * can tell which of the two times is right, so it gets its former end back if the clock returns.
   */
  async followClock(options: AbortOptions): Promise<void> {
    const { periods, clock, flush, onChange } = this.#deps
    this.#readClock()
    if (!this.#hasJumped) return
    this.#hasJumped = false
    const corrected = ({ until, term }: Deadline): number => {
      if (term === undefined) return until
      if (!isAhead(term.end - term.ms, clock)) return Math.max(until, term.end)
      return isAhead(until - term.ms, clock) ? Math.round(clock.now()) + term.ms : until
    }
    await flush()
    for await (const chunk of periods.list(options)) {
      for (const [cid, listed] of chunk) {
        const period = corrected(listed) === listed.until ? undefined : periods.get(cid)
        if (period === undefined) continue
        periods.set(cid, { ...period, until: corrected(period) })
        onChange()
      }
      await flush()
    }
  }

  #wasOffDuring({ time }: Operation): boolean {
    return time > this.#downtime.from && time < this.#downtime.to
  }

  /** Dates a removal that this peer has skipped while it was off. Any other gets its deadline when it is unpinned. */
  fillRemoval(cid: CidText, index: number, operation: Operation): void {
    if (this.#wasOffDuring(operation)) this.#spareRemoved(cid, index, operation)
  }

  /**
   * Starts a grace period for a CID that the snapshot at `index` removed from the pinset. Returns false if the CID
   * already has one.
   */
  keepUnexplained(cid: CidText, index: number): boolean {
    if (this.#deps.periods.getPinned(cid) !== undefined) return false
    this.#deps.periods.set(cid, {
      ...UNPINNED,
      isPinned: true,
      index,
      operations: [UNEXPLAINED],
      ...this.#deadlineOf(),
    })
    return true
  }

  /**
   * Ends the grace periods that `matches` selects, and yields the CIDs that IPFS may unpin as a result, in chunks. Shards are handled
   * last, because several roots can share a shard. The shard must be kept while any of those roots is still in its grace
   * period.
   */
  async *release(
    matches: (period: GracePeriod, operation: string) => boolean,
    options: AbortOptions,
  ): AsyncGenerator<readonly CidText[]> {
    const { periods } = this.#deps
    for (const areParts of [false, true]) {
      await this.#deps.flush()
      for await (const chunk of periods.list(options)) {
        const ended: CidText[] = []
        for (const [cid, period] of chunk) {
          if (isPart(period) === areParts && this.#release(cid, period, matches)) ended.push(cid)
        }
        await this.#deps.flush()
        if (ended.length === 0) continue
        this.#deps.onChange()
        yield ended
      }
    }
  }

  /** Returns whether the CID no longer has to stay pinned. */
  #release(cid: CidText, listed: GracePeriod, matches: (period: GracePeriod, operation: string) => boolean): boolean {
    const { periods } = this.#deps
    const { autoGc } = this.#deps.meta
    if (!listed.isPinned && autoGc === undefined && !periods.getPinned(cid)) periods.end(cid, listed.index)
    const isDue = (period: GracePeriod, operation: string) => period.until === 0 || matches(period, operation)
    const period = listed.operations.some((operation) => isDue(listed, operation)) ? periods.get(cid) : undefined
    if (period?.index !== listed.index) return false
    const operations = period.operations.filter((operation) => !isDue(period, operation))
    if (operations.length > 0) periods.set(cid, { ...period, operations })
    else if (!periods.mayBeShared(period)) {
      const until = Math.min(period.until, Math.round(this.#deps.clock.now()))
      // The record outlasts the pin, since a root that is unpinned without one gets a new period.
      if (autoGc !== undefined && until > 0)
        periods.set(cid, { ...UNPINNED, index: period.index, ...this.#deadlineAt(until) })
      else periods.end(cid, period.index)
      return period.isPinned
    } else if (period.until !== 0) periods.set(cid, { ...period, ...NO_DEADLINE })
    return false
  }

  /** Deletes the records of the unpinned roots that `isOver` selects. */
  async forgetUnpinned(
    isOver: (cid: CidText, period: GracePeriod) => Promise<boolean>,
    options: AbortOptions,
  ): Promise<void> {
    const { periods } = this.#deps
    await this.#deps.flush()
    for await (const chunk of periods.list(options)) {
      for (const [cid, period] of chunk)
        if (!period.isPinned && (await isOver(cid, period)) && isDeepStrictEqual(periods.get(cid), period))
          periods.end(cid, period.index)
      await this.#deps.flush()
    }
    await periods.summarize(options)
  }

  /**
   * Whether an administrator has pinned all of the held content again, with this write or one that a snapshot has
   * skipped. An account's request does not end a grace period, because it may be removed, or fail its quota, a moment
   * later.
   */
  #takesOverGracePeriod(cid: CidText, { before, after }: OwnChange): boolean {
    const period = this.#deps.periods.getPinned(cid)
    if (period === undefined) return false
    const covers = (pin: Pin | undefined) => pin !== undefined && (pin.maxDepth !== 0 || period.maxDepth === 0)
    return covers(before) ? !period.isForRequest : covers(after)
  }

  /** Returns whether the removal keeps its root pinned for a grace period. */
  #pinForGrace(cid: CidText, entry: StoredEntry): boolean {
    const { gracePeriodMs } = this.#deps.settings
    const { index, operation } = entry
    const pin = formerPin(entry, cid)
    const { type } = pin
    // While history entries are missing, assume that any shard may belong to a root that is in its grace period.
    const mayBeShared =
      this.#deps.periods.mayBeShared({ type, index }) || (isPart({ type }) && this.#deps.meta.gap !== undefined)
    if (gracePeriodMs === 0 || !(operation.hasGrace || mayBeShared)) return false
    this.#deps.periods.add(
      cid,
      gracePeriodOf(entry, pin, operation.hasGrace ? this.#deadlineOf(operation) : NO_DEADLINE),
    )
    this.#deps.onChange()
    return true
  }
}
