import { type CidText, modeOfDepth, type Pin, PinType, type UnixNanos } from '@cluster/interface'
import {
  cidFromBytes,
  cidToBytes,
  multiaddrFromBytes,
  multiaddrToBytes,
  peerFromBytes,
  peerToBytes,
} from '@cluster/runtime/forms'
import { writeVarint64 } from '@cluster/runtime/protobuf'
import { type Reader, reader, type Writer, writer } from 'protons-runtime'

/** Go's storage format for pins (docs/internals/go/raft.md#pin-records). The bytes must match Go's exactly. */

const NANOS = 1_000_000_000n
const VARINT = 0
const BYTES = 2
const GROUP = 3
const tag = (field: number, wireType: number): number => (field << 3) | wireType

const FIELD = {
  cid: tag(1, BYTES),
  type: tag(2, VARINT),
  allocations: tag(3, BYTES),
  maxDepth: tag(4, VARINT),
  reference: tag(5, BYTES),
  options: tag(6, BYTES),
  timestamp: tag(7, VARINT),
} as const

const OPTION = {
  replicationFactorMin: tag(1, VARINT),
  replicationFactorMax: tag(2, VARINT),
  name: tag(3, BYTES),
  shardSize: tag(4, VARINT),
  /** This field is only decoded, never written. Earlier Go releases wrote the metadata in it, as an unordered map. */
  unsortedMetadata: tag(6, BYTES),
  pinUpdate: tag(7, BYTES),
  expireAt: tag(8, VARINT),
  origins: tag(9, BYTES),
  metadata: tag(10, BYTES),
} as const

const KEY = tag(1, BYTES)
const VALUE = tag(2, BYTES)

/** A record stores the pin type as an index into this list, not as the number used in RPCs. */
const TYPES: readonly PinType[] = [PinType.bad, PinType.data, PinType.meta, PinType.clusterDag, PinType.shard]

export const secondsOf = (nanos: UnixNanos): bigint => (nanos >= 0n ? nanos / NANOS : (nanos - NANOS + 1n) / NANOS)
const nanosOf = (seconds: bigint): UnixNanos | undefined =>
  seconds === 0n ? undefined : BigInt.asIntN(64, seconds) * NANOS

/** Compares metadata keys by their UTF-8 bytes, as Go does. That order differs from JavaScript's UTF-16 order. */
const byUtf8 = ([a]: readonly [string, string], [b]: readonly [string, string]): number =>
  Buffer.compare(Buffer.from(a), Buffer.from(b))

/**
 * Returns the pin as it would be after being stored and read back. Its times are in whole seconds, it has no
 * `userAllocations`, and its mode is derived from its depth.
 */
export const asStored = (pin: Pin): Pin => ({
  ...pin,
  mode: modeOfDepth(pin.maxDepth),
  userAllocations: [],
  expireAt: pin.expireAt === undefined ? undefined : nanosOf(secondsOf(pin.expireAt)),
  timestamp: pin.timestamp === undefined ? undefined : nanosOf(secondsOf(pin.timestamp)),
})

/** Encodes a pin in Go's protobuf storage format. Throws if a CID, peer ID or origin is invalid. */
export const encodePinRecord = (pin: Pin): Uint8Array => {
  const out = writer()
  writeBytes(out, FIELD.cid, cidToBytes(pin.cid))
  writeUint(out, FIELD.type, TYPES.indexOf(pin.type))
  for (const peer of pin.allocations) writeBytes(out, FIELD.allocations, peerToBytes(peer))
  writeSint(out, FIELD.maxDepth, pin.maxDepth)
  if (pin.reference !== undefined) writeBytes(out, FIELD.reference, cidToBytes(pin.reference))
  out.uint32(FIELD.options).fork()
  writeOptions(out, pin)
  out.ldelim()
  writeTime(out, FIELD.timestamp, pin.timestamp)
  return out.finish()
}

const writeOptions = (out: Writer, pin: Pin): void => {
  writeSint(out, OPTION.replicationFactorMin, pin.replicationFactorMin)
  writeSint(out, OPTION.replicationFactorMax, pin.replicationFactorMax)
  writeText(out, OPTION.name, pin.name)
  writeUint64(out, OPTION.shardSize, pin.shardSize)
  if (pin.pinUpdate !== undefined) writeBytes(out, OPTION.pinUpdate, cidToBytes(pin.pinUpdate))
  writeTime(out, OPTION.expireAt, pin.expireAt)
  for (const origin of pin.origins) writeBytes(out, OPTION.origins, multiaddrToBytes(origin))
  for (const [key, value] of Object.entries(pin.metadata).sort(byUtf8)) {
    out.uint32(OPTION.metadata).fork()
    writeText(out, KEY, key)
    writeText(out, VALUE, value)
    out.ldelim()
  }
}

const writeBytes = (out: Writer, field: number, value: Uint8Array): void => {
  out.uint32(field).bytes(value)
}

// As proto3 requires, fields with their default value are omitted.

const writeUint = (out: Writer, field: number, value: number): void => {
  if (value > 0) out.uint32(field).uint32(value)
}

const writeSint = (out: Writer, field: number, value: number): void => {
  if (value !== 0) out.uint32(field).sint32(value)
}

const writeUint64 = (out: Writer, field: number, value: bigint): void => {
  if (value !== 0n) writeVarint64(out.uint32(field), value)
}

const writeText = (out: Writer, field: number, value: string): void => {
  // The library would encode a lone surrogate as invalid UTF-8, which Go rejects.
  if (value !== '') out.uint32(field).string(value.toWellFormed())
}

const writeTime = (out: Writer, field: number, nanos: UnixNanos | undefined): void => {
  if (nanos !== undefined) writeUint64(out, field, secondsOf(nanos))
}

type Writable<T> = { -readonly [K in keyof T]: T[K] }
type Draft = Writable<Omit<Pin, 'metadata'>> & {
  allocations: string[]
  origins: string[]
  metadata: Record<string, string>
}

const emptyDraft = (cid: CidText): Draft => ({
  replicationFactorMin: 0,
  replicationFactorMax: 0,
  name: '',
  mode: 'direct',
  shardSize: 0n,
  userAllocations: [],
  expireAt: undefined,
  metadata: {},
  pinUpdate: undefined,
  origins: [],
  cid,
  type: PinType.bad,
  allocations: [],
  maxDepth: 0,
  reference: undefined,
  timestamp: undefined,
})

/**
 * Returns the CID bytes at the start of a record from `encodePinRecord`, as a view of the record rather than a copy.
 * These bytes are the record's key in the store.
 */
export const keyOfRecord = (record: Uint8Array): Uint8Array => {
  const input = reader(record)
  if (input.uint32() !== FIELD.cid) throw new TypeError('the record does not start with its CID')
  return input.bytes()
}

/** The offset at which a record's CID ends. */
export const endOfCid = (record: Uint8Array): number => {
  let at = 1
  let length = 0
  for (let scale = 1; ; scale *= 0x80) {
    const byte = record[at++] ?? 0
    length += (byte & 0x7f) * scale
    if (byte < 0x80) return at + length
  }
}

/** The length of a varint timestamp in seconds, for the years 1978 to 3058. */
const TIME_BYTES = 5

/** The pin's timestamp in seconds, read from the end of the record; 0 if it has none. */
export const timeOfRecord = (record: Uint8Array): number => {
  const at = record.length - TIME_BYTES
  if (record[at - 1] !== FIELD.timestamp) return 0
  let seconds = 0
  for (let i = TIME_BYTES - 1; i >= 0; i--) seconds = (seconds << 7) | ((record[at + i] ?? 0) & 0x7f)
  return seconds
}

/**
 * Decodes a pin record. If Go wrote the record, pass its key as `cid`; that CID overrides the one in the record. As in
 * Go, unknown fields are skipped, and a reference that is not a CID becomes undefined. Throws if a peer ID or origin is
 * invalid, or the record is truncated.
 */
export const decodePinRecord = (bytes: Uint8Array, cid: CidText = cidFromBytes(keyOfRecord(bytes))): Pin => {
  const pin = emptyDraft(cid)
  const input = reader(bytes)
  while (input.pos < input.len) readField(input, pin)
  pin.mode = modeOfDepth(pin.maxDepth)
  return pin
}

/** The fields by which pins are searched. `seconds` is the timestamp, or 0 if there is none. */
export interface Searchable {
  name: string
  metadata: Record<string, string>
  seconds: bigint
}

/** Decodes only the searchable fields, which is several times faster than `decodePinRecord`. */
export const searchableOf = (record: Uint8Array): Searchable => {
  const found: Searchable = { name: '', metadata: {}, seconds: 0n }
  const input = reader(record)
  const readOption = (option: number) => {
    if (option === OPTION.name) found.name = readText(input)
    else if (option === OPTION.metadata || option === OPTION.unsortedMetadata) readMetadata(input, found.metadata)
    else skip(input, option)
  }
  while (input.pos < input.len) {
    const field = input.uint32()
    if (field === FIELD.options) readMessage(input, readOption)
    else if (field === FIELD.timestamp) found.seconds = BigInt.asIntN(64, readUint64(input))
    else skip(input, field)
  }
  return found
}

const readField = (input: Reader, pin: Draft): void => {
  const field = input.uint32()
  switch (field) {
    case FIELD.type:
      pin.type = TYPES[input.uint32()] ?? PinType.bad
      break
    case FIELD.allocations:
      pin.allocations.push(peerFromBytes(input.bytes()))
      break
    case FIELD.maxDepth:
      pin.maxDepth = input.sint32()
      break
    case FIELD.reference:
      pin.reference = cidOrUndefined(input.bytes())
      break
    case FIELD.options:
      readMessage(input, (option) => readOption(input, option, pin))
      break
    case FIELD.timestamp:
      pin.timestamp = nanosOf(readUint64(input))
      break
    default:
      skip(input, field)
  }
}

const readOption = (input: Reader, option: number, pin: Draft): void => {
  switch (option) {
    case OPTION.replicationFactorMin:
      pin.replicationFactorMin = input.sint32()
      break
    case OPTION.replicationFactorMax:
      pin.replicationFactorMax = input.sint32()
      break
    case OPTION.name:
      pin.name = readText(input)
      break
    case OPTION.shardSize:
      pin.shardSize = readUint64(input)
      break
    case OPTION.pinUpdate:
      pin.pinUpdate = cidOrUndefined(input.bytes())
      break
    case OPTION.expireAt:
      pin.expireAt = nanosOf(readUint64(input))
      break
    case OPTION.origins:
      pin.origins.push(multiaddrFromBytes(input.bytes()))
      break
    case OPTION.metadata:
    case OPTION.unsortedMetadata:
      readMetadata(input, pin.metadata)
      break
    default:
      skip(input, option)
  }
}

const readMetadata = (input: Reader, metadata: Record<string, string>): void => {
  let key = ''
  let value = ''
  readMessage(input, (field) => {
    if (field === KEY) key = readText(input)
    else if (field === VALUE) value = readText(input)
    else skip(input, field)
  })
  // A plain assignment would lose the key `__proto__`.
  Object.defineProperty(metadata, key, { value, enumerable: true, configurable: true, writable: true })
}

/** Reads a nested message, calling `readField` with the tag of each field. */
const readMessage = (input: Reader, readField: (tag: number) => void): void => {
  const end = input.uint32() + input.pos
  while (input.pos < end) readField(input.uint32())
  if (input.pos > end) throw new RangeError('a field extends past the end of its message')
}

/** Decodes invalid UTF-8 to replacement characters, which the library's `string` does not. */
const readText = (input: Reader): string => utf8.decode(input.bytes())
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })

const readUint64 = (input: Reader): bigint => {
  const value = input.uint64()
  // The library's `uint64` can read one byte past the end of its input.
  if (input.pos > input.len) throw new RangeError('the record ends in the middle of a field')
  return value
}

/** Skips an unknown field. Groups are rejected, because the library would recurse into them without a limit. */
const skip = (input: Reader, field: number): void => {
  if ((field & 7) === GROUP) throw new RangeError(`unknown wire type ${GROUP}`)
  input.skipType(field & 7)
}

const cidOrUndefined = (bytes: Uint8Array): CidText | undefined => {
  try {
    return cidFromBytes(bytes)
  } catch {
    return undefined
  }
}
