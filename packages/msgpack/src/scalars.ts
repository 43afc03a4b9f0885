import { type Codec, codec } from './codec.ts'
import { MsgpackError } from './errors.ts'

export const bool = (): Codec<boolean> =>
  codec({
    write: (w, value) => w.bool(value),
    read: (r) => r.bool(),
    zero: () => false,
    isZero: (value) => !value,
  })

/** A Go `int` or `int64`. Values that are not safe integers are an error, in both directions. */
export const int = (): Codec<number> =>
  codec({
    write: (w, value) => w.int(value),
    read: (r) => r.integer(),
    zero: () => 0,
    isZero: (value) => value === 0,
  })

/** A Go `uint` or `uint64`. Values that are not safe integers are an error, in both directions. */
export const uint = (): Codec<number> =>
  codec({
    write: (w, value) => w.uint(value),
    read: (r) => r.unsigned(),
    zero: () => 0,
    isZero: (value) => value === 0,
  })

/** A Go `int64`, as a bigint. */
export const int64 = (): Codec<bigint> =>
  codec({
    write: (w, value) => w.int64(value),
    read: (r) => r.int64(),
    zero: () => 0n,
    isZero: (value) => value === 0n,
  })

/** A Go `uint64`, as a bigint. */
export const uint64 = (): Codec<bigint> =>
  codec({
    write: (w, value) => w.uint64(value),
    read: (r) => r.uint64(),
    zero: () => 0n,
    isZero: (value) => value === 0n,
  })

export const float64 = (): Codec<number> =>
  codec({
    write: (w, value) => w.float64(value),
    read: (r) => r.float(),
    zero: () => 0,
    isZero: (value) => value === 0,
  })

/** A Go string. Bytes that are not UTF-8 are read as U+FFFD. */
export const text = (): Codec<string> =>
  codec({
    write: (w, value) => w.text(value),
    read: (r) => r.text(),
    zero: () => '',
    isZero: (value) => value === '',
  })

/** A Go `[]byte`; nil is read as empty. */
export const bytes = (): Codec<Uint8Array> =>
  codec<Uint8Array>({
    write: (w, value) => w.bytes(value),
    read: (r) => r.bytes(),
    zero: () => new Uint8Array(0),
    isZero: (value) => value.length === 0,
  })

/**
 * Like `bytes`, but zero-copy, which is twice as fast for many small values. The view keeps the entire message in
 * memory, so use it when the bytes make up most of the message or are copied later. `isImmutable` promises that a value
 * never changes after it was written, so that a `FrameWriter` need not copy it either.
 */
export const bytesView = ({ isImmutable = false } = {}): Codec<Uint8Array> =>
  codec<Uint8Array>({
    ...bytes(),
    write: (w, value) => (isImmutable ? w.immutableBytes(value) : w.bytes(value)),
    read: (r) => r.view(),
  })

/**
 * Wraps a codec so that nil decodes to `undefined` instead of the zero value. In a struct field with `omitEmpty`, only
 * `undefined` is then omitted.
 */
export const nullable = <T>(inner: Codec<T>): Codec<T | undefined> =>
  codec<T | undefined>({
    write: (w, value) => (value === undefined ? w.nil() : inner.write(w, value)),
    read: (r) => inner.read(r),
    zero: () => undefined,
    isZero: (value) => value === undefined,
  })

const EMPTY = codec<undefined>({
  write: (w) => w.mapHeader(0),
  read: (r) => {
    if (r.isArray()) r.skip()
    else for (let i = r.mapHeader() * 2; i > 0; i--) r.skip()
    return undefined
  },
  zero: () => undefined,
  isZero: () => true,
})
/** A Go `struct{}`, encoded as an empty map. Entries sent by a peer are skipped. Always returns the same instance. */
export const empty = (): Codec<undefined> => EMPTY

/** For unused values: skips anything when decoding, and encodes nil. */
export const ignored = (): Codec<undefined> =>
  codec<undefined>({
    write: (w) => w.nil(),
    read: (r) => {
      r.skip()
      return undefined
    },
    zero: () => undefined,
    isZero: () => true,
  })

/** Validates the values that `inner` decodes. `why` is the error message. */
export const checked = <T>(inner: Codec<T>, check: (value: T) => boolean, why: string): Codec<T> =>
  codec<T>({
    write: inner.write,
    read: (r) => {
      const at = r.offset
      const value = inner.read(r)
      if (!check(value)) throw new MsgpackError('range', `${String(value)}: ${why}`, at)
      return value
    },
    zero: inner.zero,
    isZero: inner.isZero,
    merges: inner.merges,
  })
