import { DATA, GRANT, type Header, SYN } from './frames.ts'
import type { Pace } from './pace.ts'

/** Bytes. Every stream of yamux begins with this window. */
export const FIRST_WINDOW = 256 * 1024
/** Milliseconds. A busy peer answers a ping at once, but needs so much longer to handle data and grant new room. */
const HANDLING_MS = 20

interface Window {
  size: number
  /** So many bytes the sender may still send. */
  open: number
  /** So many bytes the library has granted that the sender does not know of. */
  withheld: number
  grantedAt: number
}

/**
 * Decides which grants of the library reach the sender. The library grants after each frame, and doubles a window by the
 * last round trip. That is longer if much data is on its way, so its windows grow because they are too large already.
 *
 * Here a grant leaves when half of the window is used, as in Go. The window doubles only if that took no longer than a round
 * trip of an idle connection. The sender never gets more room than the library has granted.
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

  /** To be called for each frame that the library sends. Gives the length that the frame has on the wire. */
  sending(header: Header): number {
    const window = this.#windowOf(header)
    if (header.type !== GRANT) return header.length
    if (window === undefined || header.length === 0) return 0
    window.withheld += header.length
    return window.open > window.size / 2 ? 0 : this.#grant(window)
  }

  /** Forgets the windows of other streams. So there are never more than the library allows streams. */
  keepOnly(streams: readonly { readonly streamId: number }[]): void {
    if (this.#windows.size <= streams.length) return
    const open = new Set(streams.map(({ streamId }) => streamId))
    for (const stream of this.#windows.keys()) if (!open.has(stream)) this.#windows.delete(stream)
  }

  #windowOf({ stream, flags }: Header): Window | undefined {
    // Stream 0 is the connection itself, whose pings have the flag, too.
    if (flags & SYN && stream !== 0 && !this.#windows.has(stream))
      this.#windows.set(stream, { size: FIRST_WINDOW, open: FIRST_WINDOW, withheld: 0, grantedAt: performance.now() })
    return this.#windows.get(stream)
  }

  #grant(window: Window): number {
    const pace = this.#pace
    // Measure again: the first ping was sent while the peers were starting, when answers are slow.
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
