import { DATA, type Header, SYN, WINDOW_UPDATE } from './frames.ts'
import type { Pace } from './pace.ts'

/** The initial window of every yamux stream, in bytes. */
export const FIRST_WINDOW = 256 * 1024
/**
 * Time that a busy peer may need, beyond the round-trip time, to process data and update the window. Pings do not
 * include this time, because they are answered immediately.
 */
const HANDLING_MS = 20

interface Window {
  size: number
  /** Bytes that the sender may still send. */
  open: number
  /** Window credit, in bytes, that libp2p-yamux has granted but that has not been passed on to the sender yet. */
  withheld: number
  grantedAt: number
}

/**
 * Decides which of libp2p-yamux's window updates reach the sender. That library sends an update after every frame, and
 * doubles a receive window based on the last round-trip time. The round-trip time increases with the data in flight, so
 * windows that are already too large keep growing.
 *
 * This class, like Go's yamux, only sends an update when half of the window is used. It doubles the window only if
 * using that half took no longer than a round trip on an idle link. The sender never gets more credit than the library
 * has granted.
 */
export class Windows {
  readonly #pace: Pick<Pace, 'measure' | 'shortest'>
  /** The receive window of each stream, by stream id. */
  readonly #windows = new Map<number, Window>()

  constructor(pace: Pick<Pace, 'measure' | 'shortest'>) {
    this.#pace = pace
  }

  received(header: Header): void {
    const window = this.#windowOf(header)
    if (window !== undefined && header.type === DATA) window.open -= header.length
  }

  /**
   * Call this for each frame that libp2p-yamux sends. Returns the value to send in the header's `length` field, which
   * for a window update is the credit granted.
   */
  sending(header: Header): number {
    const window = this.#windowOf(header)
    if (header.type !== WINDOW_UPDATE) return header.length
    if (window === undefined || header.length === 0) return 0
    window.withheld += header.length
    return window.open > window.size / 2 ? 0 : this.#grant(window)
  }

  /**
   * Forgets the windows of all streams that are not in `streams`. This keeps the number of tracked windows within
   * libp2p-yamux's stream limit.
   */
  keepOnly(streams: readonly { readonly streamId: number }[]): void {
    if (this.#windows.size <= streams.length) return
    const open = new Set(streams.map(({ streamId }) => streamId))
    for (const stream of this.#windows.keys()) if (!open.has(stream)) this.#windows.delete(stream)
  }

  #windowOf({ stream, flags }: Header): Window | undefined {
    // A SYN flag opens a stream, except on stream 0. That id stands for the connection itself, whose pings also carry
    // the SYN flag.
    if (flags & SYN && stream !== 0 && !this.#windows.has(stream))
      this.#windows.set(stream, { size: FIRST_WINDOW, open: FIRST_WINDOW, withheld: 0, grantedAt: performance.now() })
    return this.#windows.get(stream)
  }

  #grant(window: Window): number {
    const pace = this.#pace
    // Measure the round-trip time again. The first measurement may be too high, because peers respond slowly while they
    // are starting.
    pace.measure()
    const now = performance.now()
    const isFast = Number.isFinite(pace.shortest) && now - window.grantedAt <= pace.shortest + HANDLING_MS
    if (isFast && window.open + window.withheld >= 2 * window.size) window.size *= 2
    const granted = Math.min(window.withheld, window.size - window.open)
    window.withheld -= granted
    window.open += granted
    window.grantedAt = now
    return granted
  }
}
