import type { AbortOptions, Clock, PeerId, Pin } from '@cluster/interface'
import { POLL_MAX_MS } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import { inParallel } from '@cluster/runtime/parallel'
import { type CoverOptions, isCovered, type ReplicaGuard } from './guard.ts'
import type { ObservedPin } from './observed.ts'
import type { Probe } from './probe.ts'

const CONCURRENCY = 16
/** A round starts no more reads after this time, so that its caller can report progress. */
const ROUND_MS = 5_000
/** A round starts no more reads once so many are known to take long. */
const SLOW_MAX = 64

type Guard = Pick<ReplicaGuard, 'guarantors' | 'confirm'>

/** For content of which any one intact copy suffices. The pin's `allocations` name its other holders. */
export const anyCopyGuard = (probe: Pick<Probe, 'read'>): Guard => ({
  guarantors: ({ allocations }) => allocations,
  async confirm({ cid, maxDepth, allocations }, options = {}) {
    for (const reader of allocations) {
      const result = await probe.read(reader, { cid, maxDepth, isWhole: true }, options)
      if (result === 'intact') return { held: 1, needed: 1, reader }
      if (result === 'reading') return { held: 0, needed: 1, isReading: true }
    }
    return { held: 0, needed: 1 }
  },
})

interface Progress {
  /** The pins that are done, by the peer that has read them whole. They are read again if that peer drops out. */
  readonly done: Map<PeerId, CidSet>
  /** In monotonic milliseconds. */
  expiresAt: number
  isUnfinished: boolean
  left: number
}

export interface RoundOptions extends CoverOptions, AbortOptions {
  readonly without: PeerId
  /** Called for each pin of which too few replicas could be read. */
  readonly onFailed?: (pin: Pin) => void
  /** Called for each pin whose read goes on in the background. */
  readonly onReading?: (pin: Pin) => void
}

/**
 * Has the guard confirm every pin of a departing peer. That can take days, so the work is done in rounds, each of which
 * continues the one before.
 */
export class DepartureReads {
  readonly #guard: Guard
  readonly #clock: Clock
  readonly #departures = new Map<string, Progress>()
  #spentMs = 0

  constructor(guard: Guard, clock: Clock) {
    this.#guard = guard
    this.#clock = clock
  }

  /** How long all rounds so far have waited for reads. */
  get spentMs(): number {
    return this.#spentMs
  }

  /** The number of pins that the last round for this peer has left unread. */
  left(without: PeerId): number {
    const progress = this.#departures.get(keyOf({ without }))
    return progress !== undefined && progress.expiresAt > this.#clock.monotonic() ? progress.left : 0
  }

  /** Returns the number of pins that are still to be read, and of those whose reads have failed. */
  async round(pins: AsyncIterable<readonly ObservedPin[]>, options: RoundOptions) {
    const clock = this.#clock
    const progress = this.#progressOf(options)
    const { done } = progress
    let [left, slow, failed, spentMs] = [0, 0, 0, 0]
    const isDone = ({ pin, replicas }: ObservedPin) =>
      this.#guard
        .guarantors(pin, options.without)
        .some((peer) => replicas.get(peer) === 'pinned' && done.get(peer)?.has(pin.cid))
    const read = async (pin: Pin) => {
      const { reader, isReading, ...cover } = await this.#guard.confirm(pin, options)
      if (isReading) {
        left++
        slow++
        options.onReading?.(pin)
      } else if (reader !== undefined && isCovered(cover)) {
        const cids = done.get(reader) ?? new CidSet()
        done.set(reader, cids)
        cids.add(pin.cid)
      } else {
        failed++
        options.onFailed?.(pin)
      }
    }
    for await (const chunk of pins) {
      const startedAt = clock.monotonic()
      const unread = chunk.filter((observed) => !isDone(observed))
      await inParallel(unread, CONCURRENCY, async ({ pin }) => {
        if (slow < SLOW_MAX && spentMs + clock.monotonic() - startedAt < ROUND_MS) await read(pin)
        else left++
      })
      spentMs += clock.monotonic() - startedAt
    }
    this.#spentMs += spentMs
    // Work of several rounds must outlast the checks that follow it. That of a single round is kept just long enough for
    // a check that follows at once, so that a later command notices a disk that has failed since.
    const keepMs = left > 0 || progress.isUnfinished ? POLL_MAX_MS : Math.min(spentMs, ROUND_MS)
    progress.expiresAt = Math.max(progress.expiresAt, clock.monotonic() + keepMs)
    progress.isUnfinished = left > 0
    progress.left = left
    return { left, failed }
  }

  #progressOf(options: RoundOptions): Progress {
    const now = this.#clock.monotonic()
    for (const [key, { expiresAt }] of this.#departures) if (expiresAt <= now) this.#departures.delete(key)
    return this.#departures.getOrInsert(keyOf(options), {
      done: new Map(),
      expiresAt: 0,
      isUnfinished: false,
      left: 0,
    })
  }
}

const keyOf = ({ without, dropping = [], needsOne = false }: RoundOptions): string =>
  `${without} ${dropping} ${needsOne}`
