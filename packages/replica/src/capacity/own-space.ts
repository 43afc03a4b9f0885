import { type Clock, isEverywhere, type Logger, type Pin, type Timer } from '@cluster/interface'
import { isFull, type Space } from './space.ts'
import { heldNote, NO_SPACE_MAX, type SpaceReport } from './space-report.ts'

/**
 * How long this peer keeps reporting in its pings that a pin has failed for lack of disk space. Peers that were offline
 * at the time of the failure can then still raise an alert.
 */
const REPORT_MS = 3_600_000
/** Debounce interval for publishing changes. */
const DEBOUNCE_MS = 200
const WARN_INTERVAL_MS = 10_000
/**
 * Maximum length of the error text that a ping carries for a pin that ran out of disk space. Pings must stay small, and
 * IPFS errors can be long.
 */
const WHY_MAX = 400

export interface OwnSpaceDeps {
  clock: Clock
  logger: Logger
  autoGc?: { readonly sparesContent: boolean } | undefined
}

/** The space report that this peer publishes to the other peers. */
export class OwnSpace {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #autoGc: OwnSpaceDeps['autoGc']
  readonly #listeners = new Set<() => void>()
  #space: Space | undefined
  #noSpace: NonNullable<SpaceReport['no_space']> = []
  #held: SpaceReport['held']
  #whyReadOnly: string | undefined
  #stateShortage: string | undefined
  #timer: Timer | undefined
  #warnedAt = Number.NEGATIVE_INFINITY

  constructor({ clock, logger, autoGc }: OwnSpaceDeps) {
    this.#autoGc = autoGc
    this.#clock = clock
    this.#logger = logger
  }

  /** The latest measurement. Also set on a full peer, which publishes no `freespace` metric. */
  get space(): Space | undefined {
    return this.#space
  }

  /** Returns the space report for this peer's ping, or undefined if there is nothing to report. */
  report(): SpaceReport | undefined {
    const space = this.#space
    const recent = this.#noSpace.filter(({ at }) => Math.abs(this.#clock.now() - at) < REPORT_MS)
    if (space === undefined && recent.length === 0 && !this.isReadOnly && this.#stateShortage === undefined)
      return undefined
    return {
      ...(space && { reserve: Number(space.reserve) }),
      ...(space && isFull(space) && { is_full: true }),
      // Claim to be full too, so that every peer stops allocating to this one, whichever release it runs.
      ...(this.isReadOnly && { is_full: true, read_only: this.#whyReadOnly }),
      ...(this.#stateShortage !== undefined && { state_shortage: this.#stateShortage }),
      ...(this.#held && { held: this.#held }),
      ...(this.#autoGc?.sparesContent && { spares: true }),
      ...(recent.length > 0 && { no_space: recent }),
    }
  }

  /** Calls the listener when the metrics should be published ahead of schedule. */
  onNews(listener: () => void): void {
    this.#listeners.add(listener)
  }

  /** Records the measurement that the `freespace` metric is based on. */
  measured(space: Space): void {
    const before = this.#space
    this.#space = space
    if (before === undefined || isFull(before) !== isFull(space)) this.#fullChanged()
  }

  /** Records how much unpinned content this peer is still storing so that the unpins can be undone. */
  holds(held: NonNullable<SpaceReport['held']>): void {
    const before = this.#held
    this.#held = held.pins > 0 ? held : undefined
    if (before?.pins !== this.#held?.pins) this.#fullChanged()
  }

  /** Records why the IPFS repository cannot be written, or undefined if it can. */
  readOnly(why: string | undefined): void {
    this.#whyReadOnly = why
    this.changed()
  }

  get isReadOnly(): boolean {
    return this.#whyReadOnly !== undefined
  }

  /** Records why the state disk takes no new pins, or that it does. */
  stateDiskHas(shortage: string | undefined): void {
    if (shortage === undefined && this.#stateShortage === undefined) return
    this.#stateShortage = shortage?.slice(0, 2 * WHY_MAX)
    this.changed()
  }

  get heldBytes(): number | undefined {
    return this.#held?.bytes
  }

  get heldNote(): string {
    return heldNote({ held: this.#held, spares: this.#autoGc?.sparesContent })
  }

  #fullChanged(): void {
    if (this.#held !== undefined && this.#space !== undefined && isFull(this.#space))
      this.#logger.warn(`this peer is full${this.heldNote}`)
    this.changed()
  }

  refused(pin: Pin, why: string): void {
    const { cid } = pin
    const next = isEverywhere(pin)
      ? 'The pin is allocated to all peers, so it cannot move and waits until this peer has space'
      : 'It will be reallocated as soon as a peer has enough space'
    const text = `no space left for ${cid}: ${why.slice(0, WHY_MAX)}${this.heldNote}. ${next}`
    this.#noSpace = [...this.#noSpace, { at: this.#clock.now(), text }].slice(-NO_SPACE_MAX)
    this.changed()
    if (this.#clock.monotonic() - this.#warnedAt < WARN_INTERVAL_MS) return
    this.#warnedAt = this.#clock.monotonic()
    this.#logger.warn('no space left for a pin', { cid, why: why + this.heldNote })
  }

  changed(): void {
    this.#timer ??= this.#clock.schedule(DEBOUNCE_MS, () => {
      this.#timer = undefined
      for (const listener of this.#listeners) listener()
    })
  }

  stop(): void {
    this.#timer?.cancel()
  }
}
