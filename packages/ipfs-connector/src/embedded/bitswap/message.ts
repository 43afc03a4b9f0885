import { CID } from 'multiformats/cid'
import { reader, writer } from 'protons-runtime'
import type { CidBlock } from '../../dag/block-disk.ts'
import { multihashOf } from '../../dag/hashes.ts'

/** A request for a block, the question whether a node has it, or the end of either. */
export interface Want {
  readonly cid: CID
  readonly kind: 'block' | 'have' | 'cancel'
  /** Whether a node that lacks the block is to say so. */
  readonly sendDontHave: boolean
}

export interface Presence {
  readonly cid: CID
  readonly has: boolean
}

/** A message of bitswap 1.2.0. Priorities are left out: wants are answered in the order in which they come. */
export interface Message {
  readonly wants: readonly Want[]
  /** Whether `wants` replaces all earlier wants of the sender. */
  readonly isFull: boolean
  readonly blocks: readonly CidBlock[]
  readonly presences: readonly Presence[]
}

/** The limit of the protocol for one message. */
export const MESSAGE_BYTES = 4 * 2 ** 20
/** The rest of a longer list is ignored, since it would hold up the event loop. Nodes ask again for what they miss. */
export const LIST_MAX = 4_096
/** How many fields of an item in a list are read. The protocol has at most five. */
const FIELDS_MAX = 16
/** Only a CID that carries its content is longer, and nobody needs to ask for that. */
const CID_BYTES = 256

const VARINT = 0
const BYTES = 2
const tag = (field: number, type: number): number => (field << 3) | type
const MESSAGE = { wantlist: tag(1, BYTES), block: tag(3, BYTES), presence: tag(4, BYTES) }
const WANTLIST = { want: tag(1, BYTES), isFull: tag(2, VARINT) }
const WANT = {
  cid: tag(1, BYTES),
  priority: tag(2, VARINT),
  isCancel: tag(3, VARINT),
  isHave: tag(4, VARINT),
  sendDontHave: tag(5, VARINT),
}
const BLOCK = { prefix: tag(1, BYTES), data: tag(2, BYTES) }
const PRESENCE = { cid: tag(1, BYTES), isMissing: tag(2, VARINT) }

export function encodeMessage({
  wants = [],
  isFull = false,
  blocks = [],
  presences = [],
}: Partial<Message>): Uint8Array {
  const out = writer()
  out.uint32(MESSAGE.wantlist).fork()
  for (const { cid, kind, sendDontHave } of wants) {
    out.uint32(WANTLIST.want).fork().uint32(WANT.cid).bytes(cid.bytes).uint32(WANT.priority).int32(1)
    if (kind === 'cancel') out.uint32(WANT.isCancel).bool(true)
    if (kind === 'have') out.uint32(WANT.isHave).bool(true)
    out.uint32(WANT.sendDontHave).bool(sendDontHave).ldelim()
  }
  out.uint32(WANTLIST.isFull).bool(isFull).ldelim()
  for (const { cid, data } of blocks) {
    out.uint32(MESSAGE.block).fork().uint32(BLOCK.prefix).fork()
    for (const number of [cid.version, cid.code, cid.multihash.code, cid.multihash.size]) out.uint64Number(number)
    out.ldelim().uint32(BLOCK.data).bytes(data).ldelim()
  }
  for (const { cid, has } of presences) {
    out.uint32(MESSAGE.presence).fork().uint32(PRESENCE.cid).bytes(cid.bytes)
    out.uint32(PRESENCE.isMissing).bool(!has).ldelim()
  }
  return out.finish()
}

/**
 * The CID of a block is computed from its data, so that a wrong block is just one that nobody wants. Blocks that cannot
 * be checked are left out. Throws if the bytes are no message.
 */
export function decodeMessage(bytes: Uint8Array): Message {
  const message = fieldsOf(bytes, LIST_MAX)
  const wantlist = fieldsOf(message.bytes(MESSAGE.wantlist), LIST_MAX)
  return {
    wants: wantlist.list(WANTLIST.want).flatMap((item) => wantOf(item) ?? []),
    isFull: wantlist.isSet(WANTLIST.isFull),
    blocks: message.list(MESSAGE.block).flatMap((item) => blockOf(item) ?? []),
    presences: message.list(MESSAGE.presence).flatMap((item) => presenceOf(item) ?? []),
  }
}

function wantOf(fields: Fields): Want | undefined {
  const cid = cidOf(fields.bytes(WANT.cid))
  const asked = fields.isSet(WANT.isHave) ? 'have' : 'block'
  const kind = fields.isSet(WANT.isCancel) ? 'cancel' : asked
  return cid && { cid, kind, sendDontHave: fields.isSet(WANT.sendDontHave) }
}

function presenceOf(fields: Fields): Presence | undefined {
  const cid = cidOf(fields.bytes(PRESENCE.cid))
  return cid && { cid, has: !fields.isSet(PRESENCE.isMissing) }
}

function blockOf(fields: Fields): CidBlock | undefined {
  const prefix = reader(fields.bytes(BLOCK.prefix))
  const [version, codec, hash, size] = [prefix.uint32(), prefix.uint32(), prefix.uint32(), prefix.uint32()]
  const data = fields.bytes(BLOCK.data)
  const multihash = multihashOf(data, hash, size)
  return multihash && { cid: CID.create(version === 0 ? 0 : 1, codec, multihash), data }
}

/** The bytes are copied, or a CID that is remembered would keep its whole message in memory. */
const cidOf = (bytes: Uint8Array): CID | undefined =>
  bytes.length > CID_BYTES ? undefined : CID.decode(new Uint8Array(bytes))

/** The fields of a protobuf message by their tags. One that is missing is empty or false. */
interface Fields {
  bytes(tag: number): Uint8Array
  list(tag: number): Fields[]
  isSet(tag: number): boolean
}

function fieldsOf(bytes: Uint8Array, limit: number): Fields {
  const input = reader(bytes)
  const deps: { tag: number; value: Uint8Array }[] = []
  const flags = new Map<number, boolean>()
  for (let count = 0; count < limit && input.pos < input.len; count++) {
    const tag = input.uint32()
    const type = tag & 7
    if (type === BYTES) deps.push({ tag, value: input.bytes() })
    else if (type === VARINT) flags.set(tag, input.uint64() !== 0n)
    else input.skipType(type)
  }
  return {
    bytes: (tag) => deps.findLast((part) => part.tag === tag)?.value ?? new Uint8Array(),
    list: (tag) => deps.filter((part) => part.tag === tag).map(({ value }) => fieldsOf(value, FIELDS_MAX)),
    isSet: (tag) => flags.get(tag) ?? false,
  }
}
