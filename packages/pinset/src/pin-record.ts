import { type CidText, modeOfDepth, type Pin, PinType, type UnixNanos } from '@cluster/interface'
import {
  cidFromBytes,
  cidToBytes,
  multiaddrFromBytes,
  multiaddrToBytes,
  peerFromBytes,
  peerToBytes,
} from '@cluster/interface/forms'
import { ProtoReader, ProtoWriter } from './protobuf.ts'

/** Go's storage format for pins (docs/go/raft.md#pin-records). A custom codec, since the bytes must match exactly. */

const NANOS = 1_000_000_000n
const VARINT = 0
const BYTES = 2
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

const secondsOf = (nanos: UnixNanos): bigint => (nanos >= 0n ? nanos / NANOS : (nanos - NANOS + 1n) / NANOS)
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

const out = new ProtoWriter()

/** Encodes a pin in Go's protobuf storage format. Throws if a CID, peer ID or origin is invalid. */
export const encodePinRecord = (pin: Pin): Uint8Array => {
  out.reset()
  writeBytes(FIELD.cid, cidToBytes(pin.cid))
  writeUint(FIELD.type, TYPES.indexOf(pin.type))
  for (const peer of pin.allocations) writeBytes(FIELD.allocations, peerToBytes(peer))
  writeSint(FIELD.maxDepth, pin.maxDepth)
  if (pin.reference !== undefined) writeBytes(FIELD.reference, cidToBytes(pin.reference))
  out.uint(FIELD.options)
  out.message(() => writeOptions(pin))
  writeTime(FIELD.timestamp, pin.timestamp)
  return out.take()
}

const writeOptions = (pin: Pin): void => {
  writeSint(OPTION.replicationFactorMin, pin.replicationFactorMin)
  writeSint(OPTION.replicationFactorMax, pin.replicationFactorMax)
  writeText(OPTION.name, pin.name)
  writeUint64(OPTION.shardSize, pin.shardSize)
  if (pin.pinUpdate !== undefined) writeBytes(OPTION.pinUpdate, cidToBytes(pin.pinUpdate))
  writeTime(OPTION.expireAt, pin.expireAt)
  for (const origin of pin.origins) writeBytes(OPTION.origins, multiaddrToBytes(origin))
  for (const [key, value] of Object.entries(pin.metadata).sort(byUtf8)) {
    out.uint(OPTION.metadata)
    out.message(() => {
      writeText(KEY, key)
      writeText(VALUE, value)
    })
  }
}

const writeBytes = (field: number, value: Uint8Array): void => {
  out.uint(field)
  out.bytes(value)
}

// As proto3 requires, fields with their default value are omitted.

const writeUint = (field: number, value: number): void => {
  if (value <= 0) return
  out.uint(field)
  out.uint(value)
}

const writeSint = (field: number, value: number): void => {
  if (value === 0) return
  out.uint(field)
  out.sint32(value)
}

const writeUint64 = (field: number, value: bigint): void => {
  if (value === 0n) return
  out.uint(field)
  out.uint64(value)
}

const writeText = (field: number, value: string): void => {
  if (value === '') return
  out.uint(field)
  out.text(value)
}

const writeTime = (field: number, nanos: UnixNanos | undefined): void => {
  if (nanos !== undefined) writeUint64(field, BigInt.asUintN(64, secondsOf(nanos)))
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
  const input = new ProtoReader(record)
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
  const input = new ProtoReader(bytes)
  while (input.more) readField(input, pin)
  pin.mode = modeOfDepth(pin.maxDepth)
  return pin
}

const readField = (input: ProtoReader, pin: Draft): void => {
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
      input.message((option) => readOption(input, option, pin))
      break
    case FIELD.timestamp:
      pin.timestamp = nanosOf(input.uint64())
      break
    default:
      input.skip(field)
  }
}

const readOption = (input: ProtoReader, option: number, pin: Draft): void => {
  switch (option) {
    case OPTION.replicationFactorMin:
      pin.replicationFactorMin = input.sint32()
      break
    case OPTION.replicationFactorMax:
      pin.replicationFactorMax = input.sint32()
      break
    case OPTION.name:
      pin.name = input.text()
      break
    case OPTION.shardSize:
      pin.shardSize = input.uint64()
      break
    case OPTION.pinUpdate:
      pin.pinUpdate = cidOrUndefined(input.bytes())
      break
    case OPTION.expireAt:
      pin.expireAt = nanosOf(input.uint64())
      break
    case OPTION.origins:
      pin.origins.push(multiaddrFromBytes(input.bytes()))
      break
    case OPTION.metadata:
    case OPTION.unsortedMetadata:
      readMetadata(input, pin.metadata)
      break
    default:
      input.skip(option)
  }
}

const readMetadata = (input: ProtoReader, metadata: Record<string, string>): void => {
  let key = ''
  let value = ''
  input.message((field) => {
    if (field === KEY) key = input.text()
    else if (field === VALUE) value = input.text()
    else input.skip(field)
  })
  // A plain assignment would lose the key `__proto__`.
  Object.defineProperty(metadata, key, { value, enumerable: true, configurable: true, writable: true })
}

const cidOrUndefined = (bytes: Uint8Array): CidText | undefined => {
  try {
    return cidFromBytes(bytes)
  } catch {
    return undefined
  }
}
