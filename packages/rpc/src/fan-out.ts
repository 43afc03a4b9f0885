import type { AbortOptions, PeerId } from '@cluster/interface'
import type { RpcClient } from './client.ts'
import type { ArgOf, Methods, ReplyOf, StreamingName, UnaryName } from './methods.ts'

export interface FanOutOptions extends AbortOptions {
  /** Timeout for each peer's reply. In a streaming call, the timeout restarts with every reply. */
  timeoutMs: number
}

/** A peer's reply or error. An error is the last item from that peer. */
export type Answer<R> =
  | { readonly peer: PeerId; readonly value: R; readonly error?: undefined }
  | { readonly peer: PeerId; readonly error: unknown }

/** Calls all peers concurrently. Returns each peer's reply or error, in the order of `peers`. */
export const callAll = <M extends Methods, K extends UnaryName<M>>(
  client: RpcClient<M>,
  peers: readonly PeerId[],
  name: K,
  arg: ArgOf<M[K]>,
  options: FanOutOptions,
): Promise<Answer<ReplyOf<M[K]>>[]> =>
  Promise.all(
    peers.map(async (peer): Promise<Answer<ReplyOf<M[K]>>> => {
      try {
        return { peer, value: await client.call(peer, name, arg, options) }
      } catch (error) {
        options.signal?.throwIfAborted()
        return { peer, error }
      }
    }),
  )

/**
 * Streams from all peers concurrently, with backpressure, and yields replies as they arrive. Ending the iteration early
 * cancels all calls.
 */
export async function* streamAll<M extends Methods, K extends StreamingName<M>>(
  client: RpcClient<M>,
  peers: readonly PeerId[],
  name: K,
  args: readonly ArgOf<M[K]>[],
  options: FanOutOptions,
): AsyncGenerator<Answer<ReplyOf<M[K]>>, void, undefined> {
  type Item = Answer<ReplyOf<M[K]>>
  const ended = new AbortController()
  const signal = options.signal === undefined ? ended.signal : AbortSignal.any([options.signal, ended.signal])
  const calls = peers.map((peer) => ({ peer, replies: client.stream(peer, name, args, { ...options, signal }) }))
  const ready: { item: Item; resume: () => void }[] = []
  let wake = (): void => {}
  /** Resumes the call whose reply was yielded last. */
  let resume = (): void => {}
  let running = calls.length
  const handOver = (item: Item): Promise<void> =>
    new Promise((resolve) => {
      ready.push({ item, resume: resolve })
      wake()
    })
  const run = async ({ peer, replies }: (typeof calls)[number]): Promise<void> => {
    try {
      for await (const value of replies) await handOver({ peer, value })
    } catch (error) {
      void handOver({ peer, error })
    } finally {
      running--
      wake()
    }
  }
  try {
    for (const call of calls) void run(call)
    while (running > 0 || ready.length > 0) {
      const next = ready.shift()
      if (next === undefined) {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
        continue
      }
      resume = next.resume
      yield next.item
      resume()
    }
    options.signal?.throwIfAborted()
  } finally {
    // Cancel all calls. Some may be paused until the consumer reads their reply, so resume them to let them notice the
    // cancellation.
    ended.abort(new Error('the caller stopped reading replies'))
    resume()
    for (const waiting of ready) waiting.resume()
  }
}
