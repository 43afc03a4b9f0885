import { type Bytes, cut, DATA, FIN, type Frame, GO_AWAY, GRANT, HEADER_BYTES, RST } from './frames.ts'
import type { Pace } from './pace.ts'

/**
 * The most data in one frame. With its header it fits exactly into one message of noise. The receiver handles only whole
 * frames, so a frame as large as the window would have to arrive before any room is granted.
 */
const DATA_MAX = 65_535 - 16 - HEADER_BYTES

export interface OutboxDeps {
  readonly pace: Pick<Pace, 'roomFor' | 'sent'>
  send(bytes: Bytes): void
  /** Frames of this stream wait, so its writer should wait, too. */
  onWaiting(stream: number): void
  /** The frames of this stream that waited are sent. */
  onSent(stream: number): void
}

/**
 * Sends the frames of one connection as fast as `Pace` allows. The frames of a stream keep their order, and streams take
 * turns. Pings and grants never wait. No more of a stream can wait here than its receiver has granted.
 */
export class Outbox {
  readonly #deps: OutboxDeps
  /** By stream, in the order of their next turns. */
  readonly #waiting = new Map<number, Frame[]>()

  constructor(deps: OutboxDeps) {
    this.#deps = deps
  }

  put(frame: Frame): void {
    const { type, flags, stream } = frame
    // The connection is closed next.
    if (type === GO_AWAY) this.#sendAll()
    // What a writer has completed is delivered, even if the stream is reset afterwards.
    if (flags & RST && !this.#waiting.get(stream)?.some((each) => each.flags & FIN)) this.drop(stream)
    if (type === GRANT && flags === 0) this.#deps.send(frame.bytes)
    else this.#sendOrQueue(frame)
  }

  drop(stream: number): void {
    this.#waiting.delete(stream)
  }

  /** Sends frames that wait, as far as there is room. */
  goOn(): void {
    // A stream that has sent goes to the end of the map, where this loop meets it again.
    for (const [stream, frames] of this.#waiting) {
      if (!this.#sendNext(frames)) continue
      this.#waiting.delete(stream)
      if (frames.length > 0) this.#waiting.set(stream, frames)
      else this.#deps.onSent(stream)
    }
  }

  #sendOrQueue(frame: Frame): void {
    const frames = this.#waiting.get(frame.stream) ?? []
    if (frames.push(frame) === 1) while (this.#sendNext(frames));
    if (frames.length === 0) return
    this.#waiting.set(frame.stream, frames)
    this.#deps.onWaiting(frame.stream)
  }

  /** Sends the first frame, or a part of it. Gives false if nothing was sent. */
  #sendNext(frames: Frame[]): boolean {
    const { pace, send } = this.#deps
    const [frame] = frames
    if (frame === undefined) return false
    const size = frame.type === DATA ? frame.length : 0
    const length = size === 0 ? 0 : Math.min(size, DATA_MAX, pace.roomFor(frame.stream, size))
    if (length === 0 && size > 0) return false
    const [first, rest] = length < size ? cut(frame, length) : [frame]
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
