import { type AbortOptions, type Clock, isClusterError, type PeerId } from '@cluster/interface'
import { Deadline, timedOutAfter } from './deadline.ts'

/** Default timeout for one peer's reply in a fan-out. */
export const PEER_TIMEOUT_MS = 15_000

export type Reply<T> = { peer: PeerId; value: T } | { peer: PeerId; error: unknown }

/** Calls all peers concurrently and yields the replies as they arrive. Peers that deny access are omitted. */
export async function* callAll<T>(
  peers: readonly PeerId[],
  call: (peer: PeerId, options: { signal: AbortSignal }) => Promise<T>,
  { clock, signal, limitMs = PEER_TIMEOUT_MS }: { clock: Clock; limitMs?: number } & AbortOptions,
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
  const callOne = async (index: number, peer: PeerId) => {
    try {
      add(index, { peer, value: await call(peer, options) })
    } catch (error) {
      add(index, { peer, error })
    }
  }
  if (options.signal.aborted) giveUp()
  options.signal.addEventListener('abort', giveUp)
  for (const [index, peer] of pending) void callOne(index, peer)
  while (pending.size + replies.length > 0) {
    const reply = replies.shift()
    if (reply !== undefined) yield reply
    else
      await new Promise<void>((resolve) => {
        wake = resolve
      })
  }
}
