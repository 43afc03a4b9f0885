import { type AbortOptions, type Clock, isClusterError, type PeerId } from '@cluster/interface'
import { Deadline, timedOutAfter } from '@cluster/runtime'

/** Milliseconds that one peer may take to answer a question of a fan-out. */
export const PEER_LIMIT_MS = 15_000

export type Answer<T> = { peer: PeerId; value: T } | { peer: PeerId; error: unknown }

/** Asks all peers at once; answers come in the order of their arrival. Peers that deny access are left out. */
export async function* askAll<T>(
  peers: readonly PeerId[],
  ask: (peer: PeerId, options: { signal: AbortSignal }) => Promise<T>,
  { clock, signal, limitMs = PEER_LIMIT_MS }: { clock: Clock; limitMs?: number } & AbortOptions,
): AsyncIterable<Answer<T>> {
  if (peers.length === 0) return
  // All peers share one deadline: a signal for each would take more processor time than the question.
  const deadline = new Deadline(clock, limitMs, { signal, expired: () => timedOutAfter(limitMs) })
  const options = { signal: deadline.signal }
  const open = new Map(peers.entries())
  const answers: Answer<T>[] = []
  let wake = () => {}
  const add = (index: number, answer: Answer<T>) => {
    if (!open.delete(index)) return
    if (open.size === 0) deadline.end()
    if (!('error' in answer && isClusterError(answer.error, 'RPC_NOT_AUTHORIZED'))) answers.push(answer)
    wake()
  }
  const giveUp = () => {
    for (const [index, peer] of open) add(index, { peer, error: options.signal.reason })
  }
  const askOne = async (index: number, peer: PeerId) => {
    try {
      add(index, { peer, value: await ask(peer, options) })
    } catch (error) {
      add(index, { peer, error })
    }
  }
  if (options.signal.aborted) giveUp()
  options.signal.addEventListener('abort', giveUp)
  for (const [index, peer] of open) void askOne(index, peer)
  while (open.size + answers.length > 0) {
    const answer = answers.shift()
    if (answer !== undefined) yield answer
    else
      await new Promise<void>((resolve) => {
        wake = resolve
      })
  }
}
