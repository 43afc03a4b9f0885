// Releases up to 1.3.0 wrote a size or a time from 2^31 to 2^32 - 1 as five arbitrary bytes
// (docs/operations/upgrading.md#malformed-files). A protobuf decoder takes such bytes for other values and fields.
import type { PBLink } from '@ipld/dag-pb'
import { varint } from 'multiformats'

const TAG = { fileSize: 0x18, blockSize: 0x20, mtime: 0x42, seconds: 0x08, nanoseconds: 0x15 } as const
const WIRE_TYPE = { varint: 0, bytes: 2 } as const
const SLOT_BYTES = 5
const ZERO_BLOCK_SIZE = Uint8Array.of(TAG.blockSize, 0)

export interface Salvaged {
  /** A well-formed message without the lost values. A lost block size is 0. */
  readonly message: Uint8Array
  /** The positions of the links whose block sizes are lost. */
  readonly lostSizes: readonly number[]
}

interface Field {
  readonly tag: number
  readonly bytes: Uint8Array
  /** Undefined if the field is no number, or no valid one. */
  readonly value: number | undefined
  /** Set if the fault may have hit this field. */
  readonly isSuspect: boolean
}

/**
 * The content of a DAG is at most its size, and at least an eighth of that. So in this range the size of the content
 * takes five bytes, whether they are right or not, and outside of it the fault cannot occur.
 */
const isSuspectSize = (dagSize = 0): boolean => dagSize >= 2 ** 31 && dagSize < 2 ** 35

/** The value of a varint of exactly five bytes. */
function slotValue(slot: Uint8Array): number | undefined {
  const last = slot[SLOT_BYTES - 1] ?? 0
  const isValid = slot.subarray(0, SLOT_BYTES - 1).every((byte) => byte >= 0x80) && last > 0 && last < 0x80
  return isValid ? varint.decode(slot)[0] : undefined
}

/** Whether the seconds of an encoded `UnixTime` take five bytes. */
const isSuspectTime = (time: Uint8Array): boolean =>
  time[0] === TAG.seconds && (time.length === 6 || (time.length === 11 && time[6] === TAG.nanoseconds))

/** Reads the field at the start of `rest`. `dagSize` is that of the content whose size the field has. */
function fieldAt(rest: Uint8Array, dagSize: number | undefined): Field {
  const tag = rest[0] ?? 0
  const field = (length: number, value: number | undefined, isSuspect = false): Field => {
    if (length > rest.length) throw new RangeError('a field is truncated')
    return { tag, bytes: rest.subarray(0, length), value, isSuspect }
  }
  if (isSuspectSize(dagSize)) return field(1 + SLOT_BYTES, slotValue(rest.subarray(1)), true)
  const [value, valueBytes] = varint.decode(rest, 1)
  const start = 1 + valueBytes
  if ((tag & 7) === WIRE_TYPE.varint) return field(start, value)
  if ((tag & 7) !== WIRE_TYPE.bytes) throw new RangeError(`unexpected tag ${tag}`)
  const isSuspect = tag === TAG.mtime && isSuspectTime(rest.subarray(start, start + value))
  return field(start + value, isSuspect ? slotValue(rest.subarray(start + 1)) : undefined, isSuspect)
}

/** Returns undefined for a message that our importer cannot have written. */
function fieldsOf(message: Uint8Array, links: readonly PBLink[]): Field[] | undefined {
  const fields: Field[] = []
  try {
    for (let at = 0, link = 0; at < message.length;) {
      let dagSize: number | undefined
      if (message[at] === TAG.fileSize) dagSize = links.reduce((sum, { Tsize = 0 }) => sum + Tsize, 0)
      if (message[at] === TAG.blockSize) dagSize = links[link++]?.Tsize
      const field = fieldAt(message.subarray(at), dagSize)
      // The importer writes the fields in order, and repeats only the block size.
      const before = fields.at(-1)?.tag ?? 0
      if (field.tag < before || (field.tag === before && before !== TAG.blockSize)) return undefined
      fields.push(field)
      at += field.bytes.length
    }
    return fields
  } catch {
    return undefined
  }
}

/** Returns what is left of a UnixFS message that has the fault, or undefined for any other. */
export function salvage(message: Uint8Array, links: readonly PBLink[]): Salvaged | undefined {
  const fields = fieldsOf(message, links)
  if (!fields?.some(({ isSuspect }) => isSuspect)) return undefined
  const fileSize = fields.find(({ tag }) => tag === TAG.fileSize)
  const blockSizes = fields.filter(({ tag }) => tag === TAG.blockSize)
  // Arbitrary bytes can form a valid number, but then the sizes do not add up.
  const hasBadSizes =
    fileSize !== undefined &&
    blockSizes.length === links.length &&
    [fileSize, ...blockSizes].some(({ isSuspect }) => isSuspect) &&
    blockSizes.reduce((sum, { value = Number.NaN }) => sum + value, 0) !== fileSize.value
  const isLost = ({ tag, isSuspect, value }: Field) =>
    isSuspect && (tag === TAG.mtime ? value === undefined : hasBadSizes)
  if (!fields.some(isLost)) return undefined
  const kept = fields.flatMap((field) => {
    if (!isLost(field)) return [field.bytes]
    return field.tag === TAG.blockSize ? [ZERO_BLOCK_SIZE] : []
  })
  return { message: Buffer.concat(kept), lostSizes: blockSizes.flatMap((field, i) => (isLost(field) ? [i] : [])) }
}
