import type { Clock } from '@cluster/interface'
import type { Stream } from '@libp2p/interface'

/** Timeouts for the remote side of a stream, in milliseconds. */
export interface StreamTimeouts {
  /** Timeout for receiving the request header, and the argument of a unary call. */
  readonly argMs: number
  /** Timeout for the remote to read any of the data sent to it. */
  readonly stallMs: number
  /**
   * Timeout for the caller of a streaming method to read a reply. It is long because a user may be paging through a
   * list; Go waits forever. If the caller disconnects, the call ends anyway.
   */
  readonly pauseMs: number
  /** Timeout for the remote to close the stream after the call. */
  readonly lingerMs: number
}

const DEFAULT: StreamTimeouts = { argMs: 10_000, stallMs: 30_000, pauseMs: 3_600_000, lingerMs: 5_000 }

export const withDefaultTimeouts = (given: Partial<StreamTimeouts>): StreamTimeouts => ({ ...DEFAULT, ...given })

/**
 * Waits for the remote to close a stream that we have closed, and resets it on timeout. js-libp2p counts a stream
 * against the connection's limit until both sides have closed it.
 */
export function finish(clock: Clock, ms: number, stream: Stream): Promise<void> {
  if (stream.status !== 'open' && stream.status !== 'closing') return Promise.resolve()
  return new Promise((resolve) => {
    const reset = () => stream.abort(new Error(`the remote peer did not close the stream within ${ms} ms`))
    const timer = clock.schedule(ms, reset, { ref: true })
    stream.addEventListener('close', () => {
      timer.cancel()
      resolve()
    })
  })
}
