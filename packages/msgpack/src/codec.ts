import { MsgpackError } from './errors.ts'
import { Reader } from './reader.ts'
import { Writer } from './writer.ts'

/** Encodes and decodes one type of value. As in Go, msgpack nil stands for the zero value of the type. */
export interface Codec<T> {
  write(writer: Writer, value: T): void
  /** Reads the next value. A msgpack nil is read as `zero()`. Throws `MsgpackError`. */
  read(reader: Reader): T
  /**
   * Returns the zero value, which is used for nil and for a missing struct key. A mutable zero value is a new object on
   * each call.
   */
  zero(): T
  /** Whether Go omits this value from a field tagged `omitempty`. */
  isZero(value: T): boolean
  /** True for Go maps: when Go decodes into a reused object, it merges the new entries into the existing map. */
  readonly merges: boolean
  encode(value: T): Uint8Array<ArrayBuffer>
  /** Decodes a value that must span all of `bytes`. Throws `MsgpackError`. */
  decode(bytes: Uint8Array): T
}

export type CodecOf<C> = C extends Codec<infer T> ? T : never

/**
 * A writer is kept for reuse only up to this size in bytes. Otherwise the memory needed to encode one large value would
 * never be freed.
 */
export const POOLED_BYTES_MAX = 1 << 20
let idle: Writer | undefined = new Writer(4096)

/** Calls `fill` with a writer and returns the bytes written. Reentrant: `fill` may call `written`. */
export const written = (fill: (writer: Writer) => void): Uint8Array<ArrayBuffer> => {
  const writer = idle ?? new Writer()
  idle = undefined
  writer.truncate(0)
  fill(writer)
  const out = writer.take()
  if (out.length <= POOLED_BYTES_MAX) idle = writer
  return out
}

/** Builds a codec from `write` and `read`, adding `encode` and `decode`. */
export const codec = <T>(
  impl: Pick<Codec<T>, 'write' | 'zero' | 'isZero'> & { read(reader: Reader): T; merges?: boolean },
): Codec<T> => ({
  write: impl.write,
  read: (reader) => (reader.takeNil() ? impl.zero() : impl.read(reader)),
  zero: impl.zero,
  isZero: impl.isZero,
  merges: impl.merges ?? false,
  encode: (value) => written((writer) => impl.write(writer, value)),
  decode(bytes) {
    const reader = new Reader(bytes)
    const value = this.read(reader)
    if (reader.remaining > 0) {
      throw new MsgpackError('trailing', `${reader.remaining} trailing bytes after the value`, reader.offset)
    }
    return value
  },
})

/**
 * Builds a codec that converts the values of `inner` to and from another type. For nil and for a missing key, `decode`
 * receives the zero value of `inner`. Anything that `decode` throws becomes a MsgpackError with code `invalid`. If
 * `isZero` is omitted, the codec has to call `encode` whenever it tests whether a value is zero.
 */
export const mapped = <W, T>(
  inner: Codec<W>,
  decode: (value: W) => T,
  encode: (value: T) => W,
  isZero: (value: T) => boolean = (value) => inner.isZero(encode(value)),
): Codec<T> => {
  const convert = (value: W, at?: number): T => {
    try {
      return decode(value)
    } catch (cause) {
      if (cause instanceof MsgpackError) throw cause
      throw new MsgpackError('invalid', cause instanceof Error ? cause.message : String(cause), at, { cause })
    }
  }
  return codec<T>({
    write: (writer, value) => inner.write(writer, encode(value)),
    read: (reader) => {
      const at = reader.offset
      return convert(inner.read(reader), at)
    },
    zero: () => convert(inner.zero()),
    isZero,
  })
}
