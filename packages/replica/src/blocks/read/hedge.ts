import { setMaxListeners } from 'node:events'
import type { Clock, PeerId, Timer } from '@cluster/interface'

/** How often a call that has not returned is checked. */
export const HEDGE_MS = 250

export interface Hedging<T> {
  readonly clock: Clock
  /** Resolves to undefined if the peer has no result. Never rejects. */
  readonly call: (peer: PeerId, signal: AbortSignal) => Promise<T | undefined>
  /** Whether to stop relying on the call to a peer. It may still win. */
  readonly isOverdue: (peer: PeerId) => boolean
  /** Ends the search without a result. */
  readonly signal: AbortSignal | undefined
}

/**
 * Returns the first result from peers that are called in order: the next when the earlier ones have failed or are
 * overdue. After the first two, each step calls twice as many. The calls that have lost are aborted.
 */
export function firstResult<T>(
  peers: readonly PeerId[],
  { clock, call, isOverdue, signal }: Hedging<T>,
): Promise<T | undefined> {
  if (signal?.aborted) return Promise.resolve(undefined)
  const { promise, resolve } = Promise.withResolvers<T | undefined>()
  const control = new AbortController()
  /** The calls in flight that are not overdue. */
  const awaited = new Set<PeerId>()
  let [called, running, isOver] = [0, 0, false]
  let timer: Timer | undefined
  const finish = (result: T | undefined) => {
    isOver = true
    signal?.removeEventListener('abort', onAbort)
    timer?.cancel()
    if (running > 0) control.abort(LOST)
    resolve(result)
  }
  const onAbort = () => finish(undefined)
  const start = async (peer: PeerId) => {
    running++
    awaited.add(peer)
    const result = await call(peer, control.signal)
    running--
    awaited.delete(peer)
    if (isOver) return
    if (result === undefined) advance()
    else finish(result)
  }
  const check = () => {
    for (const peer of awaited) if (isOverdue(peer)) awaited.delete(peer)
    advance()
  }
  const advance = () => {
    if (awaited.size === 0) {
      const next = peers.slice(called, called + Math.max(1, called))
      called += next.length
      if (next.length > 1) setMaxListeners(0, control.signal)
      for (const peer of next) void start(peer)
    }
    timer?.cancel()
    if (running === 0) finish(undefined)
    else if (called < peers.length) timer = clock.schedule(HEDGE_MS, check)
  }
  signal?.addEventListener('abort', onAbort)
  advance()
  return promise
}

const LOST = new Error('another peer was faster')
