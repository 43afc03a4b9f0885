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
import { isSizedByRoot, pinnedHere } from '@cluster/peer-kit'
import { type PinSizes, sizedDepth } from './pin-sizes.ts'
import type { SizeSources } from './size-sources.ts'

const QUEUE_MAX = 2_000
/**
 * `ROUND_MS`, `PINS_PER_ROUND` and `READS_PER_ROUND` cap the load at 1,000 size lookups and 50 IPFS requests per
 * second.
 */
const ROUND_MS = 100
const PINS_PER_ROUND = 100
const READS_PER_ROUND = 5
/**
 * If more than this many pins change between two rounds of size lookups, a bulk change is probably running. The rounds
 * then run only once per `BULK_ROUND_MS`, so that they do not compete with it.
 */
const BULK_CHANGES = 20
const BULK_ROUND_MS = 1_000
/**
 * Delays between attempts to look up one pin's size. After the last attempt, the lookup is repeated only on request.
 */
const RETRY_MS = [200, 500, 1_000, 2_000, 5_000, 15_000, 60_000] as const

export interface SizeLearnerDeps {
  self: PeerId
  state: Pick<StateReader, 'get'>
  sizes: PinSizes
  sources: SizeSources
  /** The members to query for the size of a pin. */
  peersFor: (pin: Pin) => readonly PeerId[]
  /** Whether the tracker is still working on a CID. */
  isBusy: (cid: CidText) => boolean
  clock: Clock
  logger: Logger
}

interface Wanted {
  attempts: number
  /** When the next lookup is due, in monotonic milliseconds. Infinite while a lookup is in progress. */
  dueAt: number
}

/** Looks up pin sizes in the background at a limited rate, from the local replica or else from other peers. */
export class SizeLearner implements Startable {
  readonly #deps: SizeLearnerDeps
  readonly #wanted = new Map<CidText, Wanted>()
  readonly #control = new AbortController()
  #timer: Timer | undefined
  #timerDueAt = Number.POSITIVE_INFINITY
  #round: Promise<void> | undefined
  /**
   * True while this peer is reading all blocks of a pin to compute its size. That can take hours, so it is done for one
   * pin at a time, and other size lookups continue meanwhile.
   */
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

  /** Queues a pin that has just been written or pinned. If the queue is full, the oldest entries are evicted. */
  prioritize(cid: CidText): void {
    this.#changes++
    this.#wanted.delete(cid)
    if (this.#wanted.size >= QUEUE_MAX) {
      // Evict in bulk, because finding the first entry of a Map gets slow after many deletions.
      for (const oldest of [...this.#wanted.keys()].slice(0, QUEUE_MAX / 4)) this.#wanted.delete(oldest)
    }
    this.request(cid)
  }

  /** Queues a pin whose size was requested but is unknown. Ignored if the queue is full. */
  request(cid: CidText): void {
    const wanted = this.#wanted.get(cid)
    if (wanted === undefined && this.#wanted.size >= QUEUE_MAX) return
    if (wanted === undefined) this.#wanted.set(cid, { attempts: 0, dueAt: 0 })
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
        .catch((err: unknown) => logger.debug('cannot look up pin sizes', { err }))
        .finally(() => {
          this.#round = undefined
          if (this.#wanted.size === 0) this.#roundMs = ROUND_MS
          this.#schedule(Math.min(...[...this.#wanted.values()].map((wanted) => wanted.dueAt)))
        })
    })
  }

  /** Looks up a batch of queued sizes, newest first, since a user is most likely waiting for the newest pins. */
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
        void this.#try(pin, wanted, (to) => this.#queryPeer(pin, wanted, to))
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
    // Mark all attempts as used, so that this lookup is not retried: reading every block of the replica is expensive.
    wanted.attempts = RETRY_MS.length
    void this.#try(pin, wanted, (options) => sources.fromReplica(pin, options)).finally(() => {
      this.#isWalking = false
    })
  }

  async #queryPeer(pin: Pin, { attempts }: Wanted, options: AbortOptions): Promise<number | undefined> {
    const { sources, peersFor } = this.#deps
    const peers = peersFor(pin)
    const peer = peers[attempts % peers.length]
    return peer === undefined ? undefined : sources.fromPeer(peer, pin.cid, sizedDepth(pin), options)
  }

  /** Never rejects. */
  async #try(pin: Pin, wanted: Wanted, find: (options: AbortOptions) => Promise<number | undefined>): Promise<void> {
    const { sizes, clock } = this.#deps
    wanted.dueAt = Number.POSITIVE_INFINITY
    // `find` throws only when the learner stops. Each lookup gets its own signal, because Node warns when one signal
    // has many listeners.
    const size = await find({ signal: AbortSignal.any([this.#control.signal]) }).catch(() => undefined)
    const current = this.#wanted.get(pin.cid)
    if (size !== undefined && current !== undefined) sizes.record(pin, size)
    if (current !== wanted) return
    const delayMs = size === undefined ? RETRY_MS[wanted.attempts++] : undefined
    if (delayMs === undefined) return this.forget(pin.cid)
    wanted.dueAt = clock.monotonic() + delayMs
    this.#schedule(wanted.dueAt)
  }
}
