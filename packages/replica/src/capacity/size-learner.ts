import type { AbortOptions, CidText, Clock, PeerId, Pin, StateReader } from '@cluster/interface'
import { isSizedByRoot, pinnedHere } from '@cluster/peer-kit'
import type { Loop, Workers } from '@cluster/runtime'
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
  workers: Workers
  clock: Clock
}

interface Wanted {
  attempts: number
  /** When the next lookup is due, in monotonic milliseconds. Infinite while a lookup is in progress. */
  dueAt: number
}

/** Looks up pin sizes in the background at a limited rate, from the local replica or else from other peers. */
export class SizeLearner {
  readonly #deps: SizeLearnerDeps
  readonly #wanted = new Map<CidText, Wanted>()
  readonly #loop: Loop
  /** When the next round is due, in monotonic milliseconds. Until the end of a round, nothing can bring it forward. */
  #roundAt = Number.NEGATIVE_INFINITY
  /**
   * True while this peer is reading all blocks of a pin to compute its size. That can take hours, so it is done for one
   * pin at a time, and other size lookups continue meanwhile.
   */
  #isWalking = false
  #changes = 0
  #roundMs = ROUND_MS

  constructor(deps: SizeLearnerDeps) {
    this.#deps = deps
    this.#loop = deps.workers.add({
      name: 'looking up the sizes of pins',
      intervalMs: () => this.#rest(),
      run: (signal) => this.#runRound(signal),
    })
  }

  stop(): Promise<void> {
    return this.#loop.stop()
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
    const now = this.#deps.clock.monotonic()
    const at = Math.max(dueAt, now + this.#roundMs)
    if (at >= this.#roundAt) return
    this.#roundAt = at
    this.#loop.runIn(at - now)
  }

  /** Returns the delay after a round, which is infinite while no lookup is due. */
  #rest(): number {
    const now = this.#deps.clock.monotonic()
    if (this.#wanted.size === 0) this.#roundMs = ROUND_MS
    this.#roundAt = Math.max(now + this.#roundMs, Math.min(...[...this.#wanted.values()].map(({ dueAt }) => dueAt)))
    return this.#roundAt - now
  }

  /** Looks up a batch of queued sizes, newest first, since a user is most likely waiting for the newest pins. */
  async #runRound(signal: AbortSignal): Promise<void> {
    const { self, state, sizes, isBusy, clock } = this.#deps
    this.#roundAt = Number.NEGATIVE_INFINITY
    this.#roundMs = this.#changes > BULK_CHANGES ? BULK_ROUND_MS : ROUND_MS
    this.#changes = 0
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
        void this.#try(pin, wanted, signal, (to) => this.#queryPeer(pin, wanted, to))
      else if (reads++ < READS_PER_ROUND) lookups.push(this.#read(pin, wanted, signal))
    }
    await Promise.all(lookups)
  }

  async #read(pin: Pin, wanted: Wanted, signal: AbortSignal): Promise<void> {
    const { sources } = this.#deps
    const depth = sizedDepth(pin)
    if (isSizedByRoot(pin.cid, depth))
      return this.#try(pin, wanted, signal, (options) => sources.fromRoot(pin.cid, depth, options))
    if (this.#isWalking) {
      wanted.dueAt = this.#deps.clock.monotonic() + 2 * ROUND_MS
      return
    }
    this.#isWalking = true
    // Mark all attempts as used, so that this lookup is not retried: reading every block of the replica is expensive.
    wanted.attempts = RETRY_MS.length
    void this.#try(pin, wanted, signal, (options) => sources.fromReplica(pin, options)).finally(() => {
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
  async #try(
    pin: Pin,
    wanted: Wanted,
    signal: AbortSignal,
    find: (options: AbortOptions) => Promise<number | undefined>,
  ): Promise<void> {
    const { sizes, clock } = this.#deps
    wanted.dueAt = Number.POSITIVE_INFINITY
    // `find` throws only when the learner stops. Each lookup gets its own signal, because Node warns when one signal
    // has many listeners.
    const size = await find({ signal: AbortSignal.any([signal]) }).catch(() => undefined)
    const current = this.#wanted.get(pin.cid)
    if (size !== undefined && current !== undefined) sizes.record(pin, size)
    if (current !== wanted) return
    const delayMs = size === undefined ? RETRY_MS[wanted.attempts++] : undefined
    if (delayMs === undefined) return this.forget(pin.cid)
    wanted.dueAt = clock.monotonic() + delayMs
    this.#schedule(wanted.dueAt)
  }
}
