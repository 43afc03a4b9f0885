import { BYTE_HASHES } from './buzhash-table.ts'

const MIN = 128 * 1024
const MAX = 512 * 1024
const MASK = (1 << 17) - 1
const WINDOW = 32

/** The buffer of the last finished file, for the next one. */
let spare: Buffer | undefined

/** Content-defined chunking with a rolling hash over the last 32 bytes, identical to Kubo's `buzhash`. */
export async function* buzhash(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const buffer = spare ?? Buffer.allocUnsafeSlow(MAX)
  spare = undefined
  let filled = 0
  function* cut() {
    const end = filled < MIN ? filled : boundary(buffer.subarray(0, filled))
    yield buffer.subarray(0, end)
    buffer.copyWithin(0, end, filled)
    filled -= end
  }
  for await (const piece of source)
    for (let at = 0; at < piece.length;) {
      const part = piece.subarray(at, at + MAX - filled)
      buffer.set(part, filled)
      filled += part.length
      at += part.length
      if (filled === MAX) yield* cut()
    }
  while (filled > 0) yield* cut()
  spare = buffer
}

function boundary(buffer: Uint8Array): number {
  const hash = (at: number): number => BYTE_HASHES[buffer[at] ?? 0] ?? 0
  let state = 0
  for (let at = MIN - WINDOW; at < MIN; at++) state = rotate(state) ^ hash(at)
  let at = MIN - WINDOW
  for (; at < buffer.length - WINDOW; at++) {
    if ((state & MASK) === 0) break
    state = rotate(state) ^ hash(at) ^ hash(at + WINDOW)
  }
  return at + WINDOW
}

const rotate = (word: number): number => (word << 1) | (word >>> 31)
