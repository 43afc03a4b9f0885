import { assertNotFreed } from '@cluster/runtime/buffers'
import { POOLED_BYTES_MAX } from './codec.ts'
import { Writer } from './writer.ts'

/** A shorter value is copied. From this length on, its header is always of the type raw 32. */
const REFERRED_BYTES_MIN = 0x1_0000
const RAW_32 = 0xdb

/** Leaves large immutable values out of its buffer, and notes their offsets in it. */
class PartsWriter extends Writer {
  referred: (readonly [offset: number, value: Uint8Array])[] = []

  override immutableBytes(value: Uint8Array): void {
    assertNotFreed(value)
    if (value.length < REFERRED_BYTES_MIN) this.bytes(value)
    else {
      this.byte(RAW_32)
      for (const shift of [24, 16, 8, 0]) this.byte(value.length >>> shift)
      this.referred.push([this.length, value])
    }
  }

  override truncate(length: number): void {
    super.truncate(length)
    this.referred = this.referred.filter(([offset]) => offset <= length)
  }
}

let idle: PartsWriter | undefined

/** Like `written`, but returns the bytes in parts if that saves copying a large value. */
export function writtenParts(fill: (writer: Writer) => void): Uint8Array | Uint8Array[] {
  const writer = idle ?? new PartsWriter()
  idle = undefined
  fill(writer)
  const own = writer.take()
  if (own.length <= POOLED_BYTES_MAX) idle = writer
  if (writer.referred.length === 0) return own
  const parts: Uint8Array[] = []
  let from = 0
  for (const [offset, value] of writer.referred.splice(0)) {
    parts.push(own.subarray(from, offset), value)
    from = offset
  }
  return from < own.length ? [...parts, own.subarray(from)] : parts
}
