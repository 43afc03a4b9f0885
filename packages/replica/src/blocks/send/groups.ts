import type { AbortOptions, Clock, PeerId, Timer } from '@cluster/interface'
import { SHARED_BYTES } from '@cluster/peer-kit/rpc'
import { unlessAborted } from '@cluster/runtime'

/** A group with this many uploads or bytes leaves at once. One more upload would still fit into its message. */
const GROUP_MAX = 64
const GROUP_BYTES = 2 * SHARED_BYTES
/** The longest that a group gathers, unless its destination is busy. */
const GATHER_MS = 50
/** The longest that a group waits for a busy destination. */
const WAIT_MS = 1_000

interface Group {
  /** Starts the calls of the uploads that are still waiting. Each promise resolves when its call has ended. */
  readonly starts: Set<() => Promise<unknown>>
  bytes: number
}

/** The groups of one destination. It exists for as long as its uploads overlap. */
interface Lane {
  next: Group
  /** Set while `next` has to wait. */
  hold: Timer | undefined
  /** The number of groups in flight. */
  running: number
  /** The quickest answer, which stands for the round trip, and by how much the latest one exceeded it. */
  shortestMs: number
  busyMs: number
}

const newGroup = (): Group => ({ starts: new Set(), bytes: 0 })

/**
 * Makes the small uploads that overlap call each destination in the same event-loop iteration. They then share an RPC
 * message, a write and a lease node, which costs Kubo more than an upload, and go on to share their commits and pins.
 * A group waits for a destination that is busy, but not for one that is far away.
 */
export class UploadGroups {
  readonly #clock: Clock
  readonly #lanes = new Map<PeerId, Lane>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Makes an upload's `call` to `peer` together with the next group, or at once if the upload is alone. */
  async send<T>(peer: PeerId, bytes: number, call: () => Promise<T>, { signal }: AbortOptions): Promise<T> {
    if (bytes > SHARED_BYTES) return call()
    const lane = this.#lanes.get(peer) ?? {
      next: newGroup(),
      hold: undefined,
      running: 0,
      shortestMs: Infinity,
      busyMs: 0,
    }
    this.#lanes.set(peer, lane)
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const start = () => call().then(resolve, reject)
    const group = lane.next
    group.starts.add(start)
    group.bytes += bytes
    if (lane.hold === undefined || group.starts.size >= GROUP_MAX || group.bytes >= GROUP_BYTES)
      this.#sendNext(peer, lane)
    try {
      return await unlessAborted(promise, signal)
    } finally {
      group.starts.delete(start)
    }
  }

  #sendNext(peer: PeerId, lane: Lane): void {
    const clock = this.#clock
    const starts = [...lane.next.starts]
    lane.next = newGroup()
    lane.hold?.cancel()
    lane.hold = undefined
    if (starts.length === 0) {
      if (lane.running === 0) this.#lanes.delete(peer)
      return
    }
    const holdFor = (ms: number) => clock.schedule(ms, () => this.#sendNext(peer, lane), { ref: true })
    const holdMs = Math.min(GATHER_MS + lane.busyMs, WAIT_MS)
    const hold = holdFor(holdMs)
    const sentAt = clock.monotonic()
    lane.hold = hold
    lane.running++
    void Promise.all(starts.map((start) => start())).then(() => {
      const ms = clock.monotonic() - sentAt
      lane.running--
      lane.shortestMs = Math.min(lane.shortestMs, ms)
      lane.busyMs = ms - lane.shortestMs
      // A later group holds the lane.
      if (lane.hold !== hold && lane.hold !== undefined) return
      // The uploads of a larger group come back later, since they have more to commit.
      const isOverlapping = starts.length > 1 || lane.next.starts.size > 0
      const gatherMs = isOverlapping ? Math.min(starts.length * ms, GATHER_MS, holdMs - ms) : 0
      if (gatherMs < 1) return this.#sendNext(peer, lane)
      hold.cancel()
      lane.hold = holdFor(gatherMs)
    })
  }
}
