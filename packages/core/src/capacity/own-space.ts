import { type Clock, isEverywhere, type Logger, type Pin, type Timer } from '@cluster/interface'
import { isFull, type Space } from './space.ts'
import { heldNote, NO_SPACE_MAX, type SpaceReport } from './space-report.ts'

/** For so long, pings name a pin that did not fit, so that peers which were away get the alert, too. */
const REPORT_MS = 3_600_000
/** Changes within this time are published together. */
const GATHER_MS = 200
const WARN_PAUSE_MS = 10_000
/** Pings are small, and the text of an error of IPFS may not be. */
const WHY_MAX = 400

/** What this peer tells the others about its space. */
export class OwnSpace {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #listeners = new Set<() => void>()
  #space: Space | undefined
  #noSpace: NonNullable<SpaceReport['no_space']> = []
  #held: SpaceReport['held']
  #timer: Timer | undefined
  #warnedAt = Number.NEGATIVE_INFINITY

  constructor({ clock, logger }: { clock: Clock; logger: Logger }) {
    this.#clock = clock
    this.#logger = logger
  }

  /** The last measurement. A full peer has one, too, although it publishes no `freespace`. */
  get space(): Space | undefined {
    return this.#space
  }

  /** Undefined if there is nothing to tell. */
  report(): SpaceReport | undefined {
    const space = this.#space
    const recent = this.#noSpace.filter(({ at }) => this.#clock.now() - at < REPORT_MS)
    if (space === undefined && recent.length === 0) return undefined
    return {
      ...(space && { reserve: Number(space.reserve) }),
      ...(space && isFull(space) && { is_full: true }),
      ...(this.#held && { held: this.#held }),
      ...(recent.length > 0 && { no_space: recent }),
    }
  }

  /** Calls the listener when the metrics should be published ahead of time. */
  onNews(listener: () => void): void {
    this.#listeners.add(listener)
  }

  /** Takes the measurement behind the `freespace` metric. */
  measured(space: Space): void {
    const before = this.#space
    this.#space = space
    if (before === undefined || isFull(before) !== isFull(space)) this.#fullChanged()
  }

  /** Takes how much content is in its grace period here. */
  holds(held: NonNullable<SpaceReport['held']>): void {
    const before = this.#held
    this.#held = held.pins > 0 ? held : undefined
    if (before?.pins !== this.#held?.pins) this.#fullChanged()
  }

  get heldNote(): string {
    return heldNote(this.#held)
  }

  #fullChanged(): void {
    if (this.#held !== undefined && this.#space !== undefined && isFull(this.#space))
      this.#logger.warn(`this peer is full${this.heldNote}`)
    this.changed()
  }

  refused(pin: Pin, why: string): void {
    const { cid } = pin
    const next = isEverywhere(pin)
      ? 'It is pinned on all peers, so it waits until this one has room'
      : 'It moves to a peer with room, or waits until there is one'
    const text = `no space left for ${cid}: ${why.slice(0, WHY_MAX)}${this.heldNote}. ${next}`
    this.#noSpace = [...this.#noSpace, { at: this.#clock.now(), text }].slice(-NO_SPACE_MAX)
    this.changed()
    if (this.#clock.monotonic() - this.#warnedAt < WARN_PAUSE_MS) return
    this.#warnedAt = this.#clock.monotonic()
    this.#logger.warn('no space left for a pin', { cid, why: why + this.heldNote })
  }

  changed(): void {
    this.#timer ??= this.#clock.schedule(GATHER_MS, () => {
      this.#timer = undefined
      for (const listener of this.#listeners) listener()
    })
  }

  stop(): void {
    this.#timer?.cancel()
  }
}
