import type { Clock } from '@cluster/interface'
import type { Stream } from '@libp2p/interface'

/** How long to wait for the other side, in milliseconds. */
export interface StreamTimeouts {
  /** For the name of the method, and for the argument of a unary call. */
  readonly argMs: number
  /** For the other side to receive some of what was sent. */
  readonly stallMs: number
  /**
   * For the caller of a streaming method to receive a reply. This is long, since somebody may be paging through a long
   * list. Go waits for ever. When the caller is gone, the connection ends, and with it the call.
   */
  readonly pauseMs: number
  /** For the other side to close a stream after the call. */
  readonly lingerMs: number
}

const DEFAULT: StreamTimeouts = { argMs: 10_000, stallMs: 30_000, pauseMs: 3_600_000, lingerMs: 5_000 }

export const patienceOf = (given: Partial<StreamTimeouts>): StreamTimeouts => ({ ...DEFAULT, ...given })

/**
 * Waits until the other side has closed the stream, after this side has. If that takes too long, resets the stream.
 * js-libp2p limits the streams of a connection, and counts each one until both sides are closed.
 */
export function finish(clock: Clock, ms: number, stream: Stream): Promise<void> {
  if (stream.status !== 'open' && stream.status !== 'closing') return Promise.resolve()
  return new Promise((resolve) => {
    const timer = clock.schedule(ms, () => stream.abort(new Error(`the other side did not close within ${ms} ms`)))
    stream.addEventListener('close', () => {
      timer.cancel()
      resolve()
    })
  })
}
