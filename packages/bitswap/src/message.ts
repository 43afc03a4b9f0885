import { type CidBlock, multihashOf } from '@cluster/connector-kit'
import { CID } from 'multiformats/cid'
import { reader, writer } from 'protons-runtime'
import { Uint8ArrayList } from 'uint8arraylist'

/** A wantlist entry: a want-block, a want-have, or the cancellation of either. */
export interface Want {
  readonly cid: CID
  readonly kind: 'block' | 'have' | 'cancel'
  /** Whether a node that lacks the block should reply with DONT_HAVE. */
  readonly sendDontHave: boolean
}

interface Presence {
  readonly cid: CID
  readonly has: boolean
}

/** A bitswap 1.2.0 message. Priorities are omitted: wants are served in arrival order. */
export interface Message {
  readonly wants: readonly Want[]
  /** Whether `wants` replaces all earlier wants of the sender. */
  readonly isFull: boolean
  readonly blocks: readonly CidBlock[]
  readonly presences: readonly Presence[]
}

/** The protocol's maximum message size. */
export const MESSAGE_BYTES = 4 * 2 ** 20
/**
 * Maximum number of entries read from each list in a message. Further entries are ignored, because decoding them would
 * stall the event loop. Senders repeat any wants that go unanswered.
 */
export const LIST_MAX = 4_096
/** Maximum fields read per list entry. The protocol defines at most five. */
const FIELDS_MAX = 16
/** Maximum CID size. Only identity CIDs are longer, and those never need to be requested. */
const CID_BYTES = 256

const VARINT = 0
const BYTES = 2
const GROUP = 3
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

/** The result refers to the blocks' bytes instead of copying them. */
export function encodeMessage({
  wants = [],
  isFull = false,
  blocks = [],
  presences = [],
}: Partial<Message>): Uint8ArrayList {
  const out = writer()
  out.uint32(MESSAGE.wantlist).fork()
  for (const { cid, kind, sendDontHave } of wants) {
    out.uint32(WANTLIST.want).fork().uint32(WANT.cid).bytes(cid.bytes).uint32(WANT.priority).int32(1)
    if (kind === 'cancel') out.uint32(WANT.isCancel).bool(true)
    if (kind === 'have') out.uint32(WANT.isHave).bool(true)
    out.uint32(WANT.sendDontHave).bool(sendDontHave).ldelim()
  }
  out.uint32(WANTLIST.isFull).bool(isFull).ldelim()
  for (const { cid, has } of presences) {
    out.uint32(MESSAGE.presence).fork().uint32(PRESENCE.cid).bytes(cid.bytes)
    out.uint32(PRESENCE.isMissing).bool(!has).ldelim()
  }
  return new Uint8ArrayList(out.finish(), ...blocks.flatMap((block) => [blockHeader(block), block.data]))
}

/** Encodes all of a block's field up to its data. */
function blockHeader({ cid, data }: CidBlock): Uint8Array {
  const out = writer().uint32(BLOCK.prefix).fork()
  for (const number of [cid.version, cid.code, cid.multihash.code, cid.multihash.size]) out.uint64Number(number)
  const head = out.ldelim().uint32(BLOCK.data).uint32(data.length).finish()
  return Buffer.concat([
    writer()
      .uint32(MESSAGE.block)
      .uint32(head.length + data.length)
      .finish(),
    head,
  ])
}

/**
 * Decodes a bitswap message, and throws if it is malformed. Each block's CID is computed from its data, so a corrupt
 * block simply matches no want. Blocks whose hash cannot be verified are skipped.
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

/** Decodes a CID from a copy of the bytes. Without the copy, a retained CID would keep the whole message in memory. */
const cidOf = (bytes: Uint8Array): CID | undefined =>
  bytes.length > CID_BYTES ? undefined : CID.decode(new Uint8Array(bytes))

/** The fields of a protobuf message, by tag. A missing field reads as empty or false. */
interface Fields {
  bytes(tag: number): Uint8Array
  list(tag: number): Fields[]
  isSet(tag: number): boolean
}

function fieldsOf(bytes: Uint8Array, limit: number): Fields {
  const input = reader(bytes)
  const fields: { tag: number; value: Uint8Array }[] = []
  const flags = new Map<number, boolean>()
  for (let count = 0; count < limit && input.pos < input.len; count++) {
    const tag = input.uint32()
    const type = tag & 7
    if (type === BYTES) fields.push({ tag, value: input.bytes() })
    else if (type === VARINT) flags.set(tag, input.uint64() !== 0n)
    // Bitswap has no groups, and the library would call itself for each level of them.
    else if (type === GROUP) throw new TypeError('the message has a protobuf group')
    else input.skipType(type)
  }
  return {
    bytes: (tag) => fields.findLast((field) => field.tag === tag)?.value ?? new Uint8Array(),
    list: (tag) => fields.filter((field) => field.tag === tag).map(({ value }) => fieldsOf(value, FIELDS_MAX)),
    isSet: (tag) => flags.get(tag) ?? false,
  }
}
