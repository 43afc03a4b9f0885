/** The nodes and broadcasts of go-ds-crdt 0.6 (docs/internals/crdt.md#the-wire). Decoders throw on malformed or oversized input. */

import { hash } from 'node:crypto'
import { writeVarint64 } from '@cluster/runtime/protobuf'
import * as dagPb from '@ipld/dag-pb'
import { base32upper } from 'multiformats/bases/base32'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { reader, type Writer, writer } from 'protons-runtime'
import type { Delta, NodeId } from './merge.ts'

/** The largest block that fits in a bitswap message. */
export const NODE_BYTES_MAX = 4 * 2 ** 20 - 8 * 1024
export const LINKS_MAX = 16_384
export const BROADCAST_HEADS_MAX = 1_024
export const KEY_BYTES_MAX = 8_192
export const NOTE_BYTES_MAX = 255
/** Leaves room to count upwards exactly. */
const PRIORITY_MAX = 2 ** 52

const SHA2_256 = 0x12
const VARINT = 0
const BYTES = 2
const tag = (field: number, type = BYTES): number => (field << 3) | type
const DELTA = { element: tag(1), tombstone: tag(2), priority: tag(3, VARINT) }
/** Go does not know `note` and `origin`, and ignores them. */
const ENTRY = { key: tag(1), id: tag(2), value: tag(3), note: tag(1_000), origin: tag(1_001) }
const ID_BYTES = 32
/** Every node with a move contains these bytes. */
export const ORIGIN_MARK: Uint8Array = writer().uint32(ENTRY.origin).uint32(ID_BYTES).finish()
const HEAD = tag(1)

export interface DagNode {
  readonly id: NodeId
  readonly bytes: Uint8Array
  readonly links: readonly NodeId[]
  readonly delta: Delta
}

export const idOfBytes = (bytes: Uint8Array): NodeId => hash('sha256', bytes)

export const cidOfNode = (id: NodeId): CID => CID.createV1(dagPb.code, Digest.create(SHA2_256, Buffer.from(id, 'hex')))

/** Undefined unless the multihash is a complete SHA-256 digest. */
export const idOfMultihash = (bytes: Uint8Array): NodeId | undefined =>
  bytes.length === 34 && bytes[0] === SHA2_256 && bytes[1] === 32
    ? Buffer.from(bytes.buffer, bytes.byteOffset + 2, 32).toString('hex')
    : undefined

function idOfCid(cid: CID): NodeId {
  const id = idOfMultihash(cid.multihash.bytes)
  // As a CIDv1, because base58 would take quadratic time for a long digest.
  if (id === undefined) throw new TypeError(`${cid.toV1()} does not use SHA-256`)
  return id
}

/** The pubsub topic of a cluster: the MD5 multihash of its name. */
export const topicOf = (name: string): string =>
  base58btc.baseEncode(Digest.create(0xd5, hash('md5', name, 'buffer')).bytes)

/** Go's datastore key for binary data. */
export const keyOfBytes = (bytes: Uint8Array): string => `/${base32upper.baseEncode(bytes)}`

/** The inverse of `keyOfBytes`. Undefined for any other text. */
export function bytesOfKey(key: string): Uint8Array | undefined {
  if (!/^\/[A-Z2-7]+$/.test(key)) return undefined
  try {
    return base32upper.baseDecode(key.slice(1))
  } catch {
    // The text has surplus bits.
    return undefined
  }
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

function writeEntry(out: Writer, field: number, key: string, second: (out: Writer) => void, note?: string): void {
  out.uint32(field).fork().uint32(ENTRY.key).string(key)
  second(out)
  if (note) out.uint32(ENTRY.note).string(note)
  out.ldelim()
}

function encodeDelta({ priority, elements, tombstones }: Delta): Uint8Array {
  const out = writer()
  for (const { key, value, note, origin } of elements) {
    const writeValue = () => {
      if (value.length > 0) out.uint32(ENTRY.value).bytes(value)
      if (origin !== undefined) out.uint32(ENTRY.origin).bytes(Buffer.from(origin, 'hex'))
    }
    writeEntry(out, DELTA.element, key, writeValue, note)
  }
  for (const { key, id, note } of tombstones) {
    const text = keyOfBytes(Buffer.from(`1220${id}`, 'hex'))
    writeEntry(out, DELTA.tombstone, key, () => out.uint32(ENTRY.id).string(text), note)
  }
  writeVarint64(out.uint32(DELTA.priority), BigInt(priority))
  return out.finish()
}

/** Visits the length-delimited and varint fields of a protobuf message, and skips the others. */
function eachField(
  bytes: Uint8Array,
  onBytes: (tag: number, bytes: Uint8Array) => void,
  onVarint?: (tag: number, value: bigint) => void,
): void {
  const input = reader(bytes)
  while (input.pos < input.len) {
    const field = input.uint32()
    const type = field & 7
    if (type === BYTES) onBytes(field, input.bytes())
    else if (type === VARINT) {
      const value = input.uint64()
      onVarint?.(field, value)
    } else if (type === 1 || type === 5) input.skipType(type)
    else throw new TypeError(`unsupported wire type ${type}`)
    if (input.pos > input.len) throw new RangeError('a field is truncated')
  }
}

const NO_BYTES = new Uint8Array(0)

function decodeEntry(bytes: Uint8Array) {
  const entry: { key: string; id: string; value: Uint8Array; note?: string; origin?: NodeId } = {
    key: '',
    id: '',
    value: NO_BYTES,
  }
  eachField(bytes, (field, data) => {
    if (field === ENTRY.value) entry.value = data
    else if (field === ENTRY.id) entry.id = utf8.decode(data)
    else if (field === ENTRY.note && data.length <= NOTE_BYTES_MAX) entry.note = Buffer.from(data).toString()
    else if (field === ENTRY.origin && data.length === ID_BYTES) entry.origin = data.toHex()
    else if (field === ENTRY.key) {
      if (data.length > KEY_BYTES_MAX) throw new RangeError(`a key has ${data.length} bytes`)
      entry.key = utf8.decode(data)
    }
  })
  return entry
}

function decodeDelta(bytes: Uint8Array): Delta {
  const elements: Delta['elements'][number][] = []
  const tombstones: Delta['tombstones'][number][] = []
  let priority = 0
  const onEntry = (field: number, data: Uint8Array) => {
    if (field !== DELTA.element && field !== DELTA.tombstone) return
    const { key, id: text, value, note, origin } = decodeEntry(data)
    // Entries without a key could otherwise take two bytes each, and a hundred times that in memory.
    if (key === '') throw new TypeError('an entry has no key')
    if (field === DELTA.element) return void elements.push({ key, value, note, origin })
    // A tombstone that names no node has no effect.
    const id = idOfMultihash(bytesOfKey(text) ?? NO_BYTES)
    if (id !== undefined) tombstones.push({ key, id, note })
  }
  eachField(bytes, onEntry, (field, value) => {
    if (field === DELTA.priority) priority = Number(value)
  })
  if (priority > PRIORITY_MAX) throw new RangeError(`the priority ${priority} is too high`)
  return { priority, elements, tombstones }
}

export function encodeNode(links: Iterable<NodeId>, delta: Delta): DagNode {
  const sorted = [...new Set(links)].sort()
  const Links = sorted.map((id) => ({ Hash: cidOfNode(id), Name: '', Tsize: 0 }))
  const bytes = dagPb.encode({ Links, Data: encodeDelta(delta) })
  return { id: idOfBytes(bytes), bytes, links: sorted, delta }
}

export function decodeNode(bytes: Uint8Array): DagNode {
  if (bytes.length > NODE_BYTES_MAX) throw new RangeError(`the node has ${bytes.length} bytes`)
  const { Links, Data = NO_BYTES } = dagPb.decode(bytes)
  if (Links.length > LINKS_MAX) throw new RangeError(`the node has ${Links.length} links`)
  return { id: idOfBytes(bytes), bytes, links: Links.map(({ Hash }) => idOfCid(Hash)), delta: decodeDelta(Data) }
}

export function encodeBroadcast(heads: readonly NodeId[]): Uint8Array {
  const out = writer()
  for (const id of heads.toSorted().slice(0, BROADCAST_HEADS_MAX))
    out.uint32(HEAD).fork().uint32(HEAD).bytes(cidOfNode(id).bytes).ldelim()
  return out.finish()
}

/** Heads beyond the limit are ignored. The next write of their sender links them. */
export function decodeBroadcast(bytes: Uint8Array): readonly NodeId[] {
  const heads: NodeId[] = []
  const onHead = (field: number, head: Uint8Array) => {
    if (field !== HEAD) throw new TypeError(`unknown field ${field >>> 3}`)
    if (heads.length >= BROADCAST_HEADS_MAX) return
    let cid: Uint8Array = NO_BYTES
    eachField(head, (inner, data) => {
      if (inner === HEAD) cid = data
    })
    heads.push(idOfCid(CID.decode(cid)))
  }
  eachField(bytes, onHead)
  return heads
}
