import { BYTE_HASHES } from './buzhash-table.ts'
import { BytesReader } from './bytes-reader.ts'

const MIN = 128 * 1024
const MAX = 512 * 1024
const MASK = (1 << 17) - 1
const WINDOW = 32

/** Content-defined chunking with a rolling hash over the last 32 bytes, identical to Kubo's `buzhash`. */
export async function* buzhash(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const reader = new BytesReader(source)
  let rest = Buffer.alloc(0)
  try {
    for (;;) {
      const buffer = Buffer.concat([rest, await reader.read(MAX - rest.length)])
      if (buffer.length === 0) return
      const end = buffer.length < MIN ? buffer.length : boundary(buffer)
      yield buffer.subarray(0, end)
      rest = buffer.subarray(end)
    }
  } finally {
    await reader.close()
  }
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
