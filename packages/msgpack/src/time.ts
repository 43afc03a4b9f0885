import { type Codec, codec } from './codec.ts'
import { MsgpackError } from './errors.ts'
import type { Reader } from './reader.ts'

const SECOND = 1_000_000_000n
/** Seconds from Go's zero time (year 1) to the Unix epoch. */
const YEAR_ONE = 62_135_596_800n
const ZERO_TIME = -YEAR_ONE * SECOND

const split = (nanos: bigint): { seconds: bigint; nanos: number } => {
  let seconds = nanos / SECOND
  let rest = nanos % SECOND
  if (rest < 0n) {
    seconds -= 1n
    rest += SECOND
  }
  return { seconds, nanos: Number(rest) }
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length)

// The helpers below use plain byte arithmetic, because creating a DataView for a few bytes would dominate the run time.

const uint32At = (bytes: Uint8Array, at: number): number =>
  (((bytes[at] ?? 0) << 24) | ((bytes[at + 1] ?? 0) << 16) | ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0)) >>> 0

const setUint32 = (bytes: Uint8Array, at: number, value: number): void => {
  bytes[at] = value >>> 24
  bytes[at + 1] = value >>> 16
  bytes[at + 2] = value >>> 8
  bytes[at + 3] = value
}

/** Encodes a UTC time in 4, 8 or 12 bytes (docs/internals/go/rpc.md#times). */
const compactBytes = (unixNanos: bigint): Uint8Array => {
  const { seconds, nanos } = split(unixNanos)
  if (seconds >= 0n && seconds < 1n << 34n) {
    const whole = Number(seconds)
    const short = nanos === 0 && whole < 2 ** 32
    const out = new Uint8Array(short ? 4 : 8)
    // In the 8-byte form, the upper 30 bits hold the nanoseconds and the lower 34 bits hold the seconds.
    if (!short) setUint32(out, 0, nanos * 4 + Math.floor(whole / 2 ** 32))
    setUint32(out, short ? 0 : 4, whole % 2 ** 32)
    return out
  }
  const out = new Uint8Array(12)
  viewOf(out).setUint32(0, nanos)
  viewOf(out).setBigInt64(4, seconds)
  return out
}

const fromCompact = (bytes: Uint8Array, at: number): bigint => {
  if (bytes.length === 4) return BigInt(uint32At(bytes, 0)) * SECOND
  if (bytes.length === 8) {
    const high = uint32At(bytes, 0)
    return BigInt((high % 4) * 2 ** 32 + uint32At(bytes, 4)) * SECOND + BigInt(high >>> 2)
  }
  const view = viewOf(bytes)
  if (bytes.length === 12) return view.getBigInt64(4) * SECOND + BigInt(view.getUint32(0))
  throw new MsgpackError('invalid', `an encoded timestamp has an invalid length of ${bytes.length} bytes`, at)
}

const readTimeBytes = (reader: Reader): Uint8Array => reader.extension(-1) ?? reader.view()

/** Go's `time.Time` in the ugorji dialect, as unix nanoseconds; `undefined` is the zero time. */
export const compactTime = (): Codec<bigint | undefined> =>
  codec<bigint | undefined>({
    write: (w, value) => (value === undefined || value === ZERO_TIME ? w.nil() : w.bytes(compactBytes(value))),
    read: (r) => {
      const at = r.offset
      const value = fromCompact(readTimeBytes(r), at)
      return value === ZERO_TIME ? undefined : value
    },
    zero: () => undefined,
    isZero: (value) => value === undefined || value === ZERO_TIME,
  })

/** A time with its zone. The zone is kept only so that re-encoding yields the same bytes. */
export interface ZonedTime {
  /** Nanoseconds since the unix epoch. */
  readonly unixNanos: bigint
  /** The time zone's offset from UTC, in seconds east. `undefined` stands for Go's `time.UTC` location. */
  readonly zoneSeconds: number | undefined
}

/**
 * The format of Go's `time.Time.MarshalBinary`. Version 1 has 15 bytes; version 2 has 16 and is used for zone offsets
 * that are not whole minutes.
 */
const binaryBytes = ({ unixNanos, zoneSeconds }: ZonedTime): Uint8Array => {
  const { seconds, nanos } = split(unixNanos)
  const oddSeconds = zoneSeconds === undefined ? 0 : zoneSeconds % 60
  const out = new Uint8Array(oddSeconds === 0 ? 15 : 16)
  const view = viewOf(out)
  view.setUint8(0, oddSeconds === 0 ? 1 : 2)
  view.setBigInt64(1, seconds + YEAR_ONE)
  view.setInt32(9, nanos)
  view.setInt16(13, zoneSeconds === undefined ? -1 : Math.trunc(zoneSeconds / 60))
  if (oddSeconds !== 0) view.setInt8(15, oddSeconds)
  return out
}

const fromBinary = (bytes: Uint8Array, at: number): ZonedTime => {
  const view = viewOf(bytes)
  const version = view.getUint8(0)
  if (!((version === 1 && bytes.length === 15) || (version === 2 && bytes.length === 16))) {
    return { unixNanos: fromCompact(bytes, at), zoneSeconds: undefined }
  }
  const nanos = view.getInt32(9)
  if (nanos < 0 || nanos >= 1e9) throw new MsgpackError('invalid', `nanoseconds out of range in a time: ${nanos}`, at)
  const minutes = view.getInt16(13)
  const odd = version === 2 ? view.getInt8(15) : 0
  return {
    unixNanos: (view.getBigInt64(1) - YEAR_ONE) * SECOND + BigInt(nanos),
    zoneSeconds: minutes === -1 ? undefined : minutes * 60 + odd,
  }
}

/** The zero time in UTC. Nearly all Raft entries carry it, so it gets a fast path. */
const ZERO_BYTES = binaryBytes({ unixNanos: ZERO_TIME, zoneSeconds: undefined })
const isZeroBytes = (bytes: Uint8Array): boolean => {
  if (bytes.length !== ZERO_BYTES.length) return false
  for (let i = 0; i < bytes.length; i++) if (bytes[i] !== ZERO_BYTES[i]) return false
  return true
}

/** Go's `time.Time` in Raft messages (docs/internals/go/raft.md#msgpack); `undefined` is the zero time in UTC. */
export const binaryTime = (): Codec<ZonedTime | undefined> =>
  codec<ZonedTime | undefined>({
    write: (w, value) => w.bytes(value === undefined ? ZERO_BYTES : binaryBytes(value)),
    read: (r) => {
      const at = r.offset
      const bytes = readTimeBytes(r)
      if (bytes.length === 0) throw new MsgpackError('invalid', 'empty time value', at)
      if (isZeroBytes(bytes)) return undefined
      const value = fromBinary(bytes, at)
      return value.unixNanos === ZERO_TIME && value.zoneSeconds === undefined ? undefined : value
    },
    zero: () => undefined,
    isZero: (value) => value === undefined,
  })
