import { type Bytes, DATA, FIN, type Frame, GO_AWAY, HEADER_BYTES, RST, splitFrame, WINDOW_UPDATE } from './frames.ts'
import type { Pace } from './pace.ts'

/**
 * Maximum payload per yamux frame. A frame of this size, with its header, fills exactly one noise message. Frames are
 * kept small because the receiver only processes complete frames. If one frame filled the whole receive window, the
 * sender would stall until that frame had fully arrived and the receiver had sent a window update.
 */
const DATA_MAX = 65_535 - 16 - HEADER_BYTES

export interface FrameSchedulerDeps {
  readonly pace: Pick<Pace, 'roomFor' | 'sent'>
  send(bytes: Bytes): void
  /** Called when frames of a stream are queued, so that the stream's writer can be paused. */
  onWaiting(stream: number): void
  /** Called when all queued frames of a stream have been sent. */
  onSent(stream: number): void
}

/**
 * Sends the frames of one connection as fast as `Pace` allows, in order within a stream and round-robin across streams.
 * Pings and window updates are never queued. A stream's queue is bounded by its receiver's window.
 */
export class FrameScheduler {
  readonly #deps: FrameSchedulerDeps
  /** Queued frames by stream, in round-robin order. */
  readonly #waiting = new Map<number, Frame[]>()

  constructor(deps: FrameSchedulerDeps) {
    this.#deps = deps
  }

  put(frame: Frame): void {
    const { type, flags, stream } = frame
    // The connection is about to close, so flush everything.
    if (type === GO_AWAY) this.#sendAll()
    // When a stream is reset (RST), discard its queued frames. Keep them if one of them closes the stream (FIN),
    // because data that was written before a close must still be delivered.
    if (flags & RST && !this.#waiting.get(stream)?.some((each) => each.flags & FIN)) this.drop(stream)
    if (type === WINDOW_UPDATE && flags === 0) this.#deps.send(frame.bytes)
    else this.#sendOrQueue(frame)
  }

  drop(stream: number): void {
    this.#waiting.delete(stream)
  }

  /** Sends a queued frame of the stream whose turn it is. Returns false if `Pace` has room for none. */
  sendQueued(): boolean {
    for (const [stream, frames] of this.#waiting) {
      if (!this.#sendNext(frames)) continue
      this.#waiting.delete(stream)
      if (frames.length > 0) this.#waiting.set(stream, frames)
      else this.#deps.onSent(stream)
      return true
    }
    return false
  }

  #sendOrQueue(frame: Frame): void {
    const frames = this.#waiting.get(frame.stream) ?? []
    if (frames.push(frame) === 1) while (this.#sendNext(frames));
    if (frames.length === 0) return
    this.#waiting.set(frame.stream, frames)
    this.#deps.onWaiting(frame.stream)
  }

  /** Sends all or part of the first frame. Returns false if nothing was sent. */
  #sendNext(frames: Frame[]): boolean {
    const { pace, send } = this.#deps
    const [frame] = frames
    if (frame === undefined) return false
    const size = frame.type === DATA ? frame.length : 0
    const length = size === 0 ? 0 : Math.min(size, DATA_MAX, pace.roomFor(frame.stream, size))
    if (length === 0 && size > 0) return false
    const [first, rest] = length < size ? splitFrame(frame, length) : [frame]
    if (rest === undefined) frames.shift()
    else frames[0] = rest
    send(first.bytes)
    if (length > 0) pace.sent(frame.stream, length)
    return true
  }

  #sendAll(): void {
    for (const frames of this.#waiting.values()) for (const { bytes } of frames) this.#deps.send(bytes)
    this.#waiting.clear()
  }
}
