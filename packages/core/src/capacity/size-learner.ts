import type {
  AbortOptions,
  CidText,
  Clock,
  Logger,
  PeerId,
  Pin,
  Startable,
  StateReader,
  Timer,
} from '@cluster/interface'
import { pinnedHere } from '../tracker/pinned-here.ts'
import { type PinSizes, sizedDepth } from './pin-sizes.ts'
import { isSizedByRoot } from './root-size.ts'
import type { SizeSources } from './size-sources.ts'

const QUEUE_MAX = 2_000
/** These three bound the cost: at most 1,000 lookups and 50 requests to IPFS per second. */
const ROUND_MS = 100
const PINS_PER_ROUND = 100
const READS_PER_ROUND = 5
/** More changes than this between two rounds mean bulk pinning. It goes first, so the next round comes later. */
const BULK_CHANGES = 20
const BULK_ROUND_MS = 1_000
/** The pauses between the tries for one pin. After the last one, it is tried again when somebody looks at it. */
const RETRY_MS = [200, 500, 1_000, 2_000, 5_000, 15_000, 60_000] as const

export interface SizeLearnerDeps {
  self: PeerId
  state: Pick<StateReader, 'get'>
  sizes: PinSizes
  sources: SizeSources
  /** The members to ask about a pin. */
  peersFor: (pin: Pin) => readonly PeerId[]
  /** Whether the tracker still works on a CID. */
  isBusy: (cid: CidText) => boolean
  clock: Clock
  logger: Logger
}

interface Wanted {
  tries: number
  /** Monotonic milliseconds. Infinite while it is being looked up. */
  dueAt: number
}

/** Finds sizes in the background, at a limited rate: from a replica on this peer, or else from other peers. */
export class SizeLearner implements Startable {
  readonly #deps: SizeLearnerDeps
  readonly #wanted = new Map<CidText, Wanted>()
  readonly #control = new AbortController()
  #timer: Timer | undefined
  #timerDueAt = Number.POSITIVE_INFINITY
  #round: Promise<void> | undefined
  /** A whole replica is being read. That can take hours, so it runs beside the rounds, one at a time. */
  #isWalking = false
  #isStarted = false
  #changes = 0
  #roundMs = ROUND_MS

  constructor(deps: SizeLearnerDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    this.#isStarted = true
    this.#schedule()
  }

  async stop(): Promise<void> {
    this.#control.abort()
    this.#timer?.cancel()
    await this.#round
  }

  /** For a pin that has just been written or completed. If the queue is full, it replaces the oldest entry. */
  prioritize(cid: CidText): void {
    this.#changes++
    this.#wanted.delete(cid)
    if (this.#wanted.size >= QUEUE_MAX) {
      // In bulk, because finding the first entry of a Map gets slow with many deletions.
      for (const oldest of [...this.#wanted.keys()].slice(0, QUEUE_MAX / 4)) this.#wanted.delete(oldest)
    }
    this.request(cid)
  }

  /** For a pin whose size somebody has missed. Ignored if the queue is full. */
  request(cid: CidText): void {
    const wanted = this.#wanted.get(cid)
    if (wanted === undefined && this.#wanted.size >= QUEUE_MAX) return
    if (wanted === undefined) this.#wanted.set(cid, { tries: 0, dueAt: 0 })
    else if (Number.isFinite(wanted.dueAt)) wanted.dueAt = 0
    this.#schedule()
  }

  forget(cid: CidText): void {
    this.#wanted.delete(cid)
  }

  #schedule(dueAt = 0): void {
    if (!this.#isStarted || this.#control.signal.aborted || this.#round !== undefined || this.#wanted.size === 0) return
    const { clock, logger } = this.#deps
    const now = clock.monotonic()
    const at = Math.max(dueAt, now + this.#roundMs)
    if (at >= this.#timerDueAt) return
    this.#timer?.cancel()
    this.#timerDueAt = at
    this.#timer = clock.schedule(at - now, () => {
      this.#timerDueAt = Number.POSITIVE_INFINITY
      this.#roundMs = this.#changes > BULK_CHANGES ? BULK_ROUND_MS : ROUND_MS
      this.#changes = 0
      this.#round = this.#runRound()
        .catch((err: unknown) => logger.debug('cannot learn the sizes of pins', { err }))
        .finally(() => {
          this.#round = undefined
          if (this.#wanted.size === 0) this.#roundMs = ROUND_MS
          this.#schedule(Math.min(...[...this.#wanted.values()].map((wanted) => wanted.dueAt)))
        })
    })
  }

  /** Takes the newest entries first: those are what a user is waiting for. */
  async #runRound(): Promise<void> {
    const { self, state, sizes, isBusy, clock } = this.#deps
    const now = clock.monotonic()
    const due = [...this.#wanted].filter(([, { dueAt }]) => dueAt <= now).slice(-PINS_PER_ROUND)
    const pins: Pin[] = []
    let reads = 0
    for (const [cid] of due.reverse()) {
      const pin = await state.get(cid)
      if (pin === undefined) this.forget(cid)
      else pins.push(pin)
    }
    const known = await sizes.cached(pins)
    const lookups: Promise<void>[] = []
    for (const [i, pin] of pins.entries()) {
      const wanted = this.#wanted.get(pin.cid)
      if (wanted === undefined || known[i] !== undefined) this.forget(pin.cid)
      else if (!pinnedHere(pin, self) || isBusy(pin.cid))
        void this.#try(pin, wanted, (to) => this.#ask(pin, wanted, to))
      else if (reads++ < READS_PER_ROUND) lookups.push(this.#read(pin, wanted))
    }
    await Promise.all(lookups)
  }

  async #read(pin: Pin, wanted: Wanted): Promise<void> {
    const { sources } = this.#deps
    const depth = sizedDepth(pin)
    if (isSizedByRoot(pin.cid, depth))
      return this.#try(pin, wanted, (options) => sources.fromRoot(pin.cid, depth, options))
    if (this.#isWalking) {
      wanted.dueAt = this.#deps.clock.monotonic() + 2 * ROUND_MS
      return
    }
    this.#isWalking = true
    // A walk is too expensive to repeat.
    wanted.tries = RETRY_MS.length
    void this.#try(pin, wanted, (options) => sources.fromReplica(pin, options)).finally(() => {
      this.#isWalking = false
    })
  }

  async #ask(pin: Pin, { tries }: Wanted, options: AbortOptions): Promise<number | undefined> {
    const { sources, peersFor } = this.#deps
    const peers = peersFor(pin)
    const peer = peers[tries % peers.length]
    return peer === undefined ? undefined : sources.fromPeer(peer, pin.cid, sizedDepth(pin), options)
  }

  /** Never rejects. */
  async #try(pin: Pin, wanted: Wanted, find: (options: AbortOptions) => Promise<number | undefined>): Promise<void> {
    const { sizes, clock } = this.#deps
    wanted.dueAt = Number.POSITIVE_INFINITY
    // Sources only throw when this is stopped. Each gets its own signal, since one allows few listeners.
    const size = await find({ signal: AbortSignal.any([this.#control.signal]) }).catch(() => undefined)
    const current = this.#wanted.get(pin.cid)
    if (size !== undefined && current !== undefined) sizes.record(pin, size)
    if (current !== wanted) return
    const pauseMs = size === undefined ? RETRY_MS[wanted.tries++] : undefined
    if (pauseMs === undefined) return this.forget(pin.cid)
    wanted.dueAt = clock.monotonic() + pauseMs
    this.#schedule(wanted.dueAt)
  }
}
