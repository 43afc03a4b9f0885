import { DATA, type Header, SYN, WINDOW_UPDATE } from './frames.ts'
import type { Pace } from './pace.ts'

/** The initial window of every yamux stream, in bytes. */
export const FIRST_WINDOW = 256 * 1024
/**
 * Allowance for processing time: a busy peer answers a ping immediately but takes this much longer to handle data and
 * update the window.
 */
const HANDLING_MS = 20

interface Window {
  size: number
  /** Bytes that the sender may still send. */
  open: number
  /** Bytes that the library has granted but that have not been announced to the sender yet. */
  withheld: number
  grantedAt: number
}

/**
 * Decides which of the library's window updates reach the sender. The library sends one after every frame, and doubles
 * a window based on the last round-trip time. That time increases with the data in flight, so windows that are already
 * too large keep growing.
 *
 * Here, as in Go, an update is sent when half of the window is used. The window only doubles if that took no longer
 * than an idle round trip. The sender never gets more credit than the library has granted.
 */
export class Windows {
  readonly #pace: Pick<Pace, 'measure' | 'shortest'>
  /** By stream. */
  readonly #windows = new Map<number, Window>()

  constructor(pace: Pick<Pace, 'measure' | 'shortest'>) {
    this.#pace = pace
  }

  received(header: Header): void {
    const window = this.#windowOf(header)
    if (window !== undefined && header.type === DATA) window.open -= header.length
  }

  /** Call this for each frame that the library sends. Returns the length to put in its header on the wire. */
  sending(header: Header): number {
    const window = this.#windowOf(header)
    if (header.type !== WINDOW_UPDATE) return header.length
    if (window === undefined || header.length === 0) return 0
    window.withheld += header.length
    return window.open > window.size / 2 ? 0 : this.#grant(window)
  }

  /** Drops the windows of all other streams, so that their number stays within the library's stream limit. */
  keepOnly(streams: readonly { readonly streamId: number }[]): void {
    if (this.#windows.size <= streams.length) return
    const open = new Set(streams.map(({ streamId }) => streamId))
    for (const stream of this.#windows.keys()) if (!open.has(stream)) this.#windows.delete(stream)
  }

  #windowOf({ stream, flags }: Header): Window | undefined {
    // Stream 0 is the connection itself, whose pings also carry the SYN flag.
    if (flags & SYN && stream !== 0 && !this.#windows.has(stream))
      this.#windows.set(stream, { size: FIRST_WINDOW, open: FIRST_WINDOW, withheld: 0, grantedAt: performance.now() })
    return this.#windows.get(stream)
  }

  #grant(window: Window): number {
    const pace = this.#pace
    // Measure again: the first ping was sent while the peers were starting, when responses are slow.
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
