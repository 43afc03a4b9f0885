import { type Clock, isClusterError, type PeerId, type Timer } from '@cluster/interface'
import { Deadline, timedOutAfter } from './deadline.ts'

/** Default timeout for one peer's reply in a fan-out. */
export const PEER_TIMEOUT_MS = 15_000

/** Maximum number of calls of one fan-out that are in flight and not yet overdue. */
const CONCURRENCY = 32
/**
 * After this long, or a twentieth of the timeout, calls no longer count against `CONCURRENCY`. Otherwise frozen peers
 * could take all slots, and the healthy ones would time out without having been called.
 */
const OVERDUE_MS = 250

export type Reply<T> = { peer: PeerId; value: T } | { peer: PeerId; error: unknown }

/**
 * Calls the peers, a limited number at a time, and yields the replies as they arrive. Peers that deny access are
 * omitted. `limitMs` is the timeout of the whole fan-out (0: none).
 */
export async function* callAll<T>(
  peers: readonly PeerId[],
  call: (peer: PeerId, options: { signal: AbortSignal }) => Promise<T>,
  { clock, signal, limitMs = PEER_TIMEOUT_MS }: { clock: Clock; signal?: AbortSignal | undefined; limitMs?: number },
): AsyncIterable<Reply<T>> {
  if (peers.length === 0) return
  // All calls share one deadline: an abort signal per peer would cost more CPU than the call itself.
  const deadline = new Deadline(clock, limitMs, { signal, expired: () => timedOutAfter(limitMs) })
  const options = { signal: deadline.signal }
  const pending = new Map(peers.entries())
  const replies: Reply<T>[] = []
  let wake = () => {}
  const add = (index: number, reply: Reply<T>) => {
    if (!pending.delete(index)) return
    if (pending.size === 0) deadline.end()
    if (!('error' in reply && isClusterError(reply.error, 'RPC_NOT_AUTHORIZED'))) replies.push(reply)
    wake()
  }
  const giveUp = () => {
    for (const [index, peer] of pending) add(index, { peer, error: options.signal.reason })
  }
  const waiting = [...pending]
  const inFlight = new Set<number>()
  let overdue: Timer | undefined
  const callMore = () => {
    if (waiting.length === 0 || options.signal.aborted) return
    const next = waiting.splice(0, CONCURRENCY - inFlight.size)
    for (const [index] of next) inFlight.add(index)
    for (const [index, peer] of next) void callOne(index, peer)
    if (waiting.length === 0) return
    overdue ??= clock.schedule(Math.min(OVERDUE_MS, limitMs / 20 || OVERDUE_MS), () => {
      overdue = undefined
      inFlight.clear()
      callMore()
    })
  }
  const callOne = async (index: number, peer: PeerId) => {
    try {
      add(index, { peer, value: await call(peer, options) })
    } catch (error) {
      add(index, { peer, error })
    }
    if (inFlight.delete(index)) callMore()
  }
  if (options.signal.aborted) giveUp()
  options.signal.addEventListener('abort', giveUp)
  callMore()
  try {
    while (pending.size + replies.length > 0) {
      const reply = replies.shift()
      if (reply !== undefined) yield reply
      else
        await new Promise<void>((resolve) => {
          wake = resolve
        })
    }
  } finally {
    // If the consumer has left early, the remaining peers are never called.
    overdue?.cancel()
    for (const [index] of waiting.splice(0)) pending.delete(index)
    if (pending.size === 0) deadline.end()
  }
}

/**
 * Orders the other members by their distance from `self` on the ring of sorted IDs. If each peer takes the first few,
 * the load is spread evenly. If each takes the same even number, the choice is mutual.
 */
export function nearestFirst(members: readonly PeerId[], self: PeerId): readonly PeerId[] {
  const ring = [...members.filter((peer) => peer > self).sort(), ...members.filter((peer) => peer < self).sort()]
  return ring.flatMap((_, i) => ring.at(i % 2 === 0 ? i / 2 : -(i + 1) / 2) ?? [])
}

/** Returns the next `count` peers in each `round`, wrapping around, so that all peers get a turn. */
export function inRotation(peers: readonly PeerId[], count: number, round: number): readonly PeerId[] {
  if (peers.length <= count) return peers
  const start = (round * count) % peers.length
  return [...peers.slice(start), ...peers.slice(0, start)].slice(0, count)
}
