import { type Codec, codec } from './codec.ts'
import { type CollectionOptions, lengthWithin } from './collections.ts'
import { MsgpackError } from './errors.ts'
import type { Reader } from './reader.ts'
import type { Field, FieldsOf } from './struct.ts'
import type { Writer } from './writer.ts'

interface Slot {
  readonly name: string
  /** The field's bit in the presence bitmask. */
  readonly bit: number
  readonly codec: Codec<unknown>
}

type Item = Readonly<Record<string, unknown>>

/**
 * Maximum fields per struct. Each field needs one bit of the bitmask, and JavaScript's bitwise operators have 31 bits
 * besides the sign bit.
 */
const FIELDS_MAX = 31

/**
 * A delta-encoded list of structs: each struct stores only the fields that differ from the previous one. When
 * neighbours are similar, this is much smaller and faster than `array(struct(…))`. Go cannot read it.
 *
 * Each struct is an array: a bitmask of the fields present, then those fields. Later versions may append fields.
 * Decoded structs share their unchanged values.
 */
export const deltaList = <F extends Readonly<Record<string, Field<unknown>>>>(
  fields: F,
  { maxLength }: CollectionOptions = {},
): Codec<readonly FieldsOf<F>[]> => {
  const slots = Object.entries(fields).map(([name, { codec }], i): Slot => ({ name, bit: 1 << i, codec }))
  if (slots.length > FIELDS_MAX) throw new RangeError(`${slots.length} fields exceed the maximum of ${FIELDS_MAX}`)
  const zero = (): Item => Object.fromEntries(slots.map(({ name, codec }) => [name, codec.zero()]))
  return codec<readonly FieldsOf<F>[]>({
    write: (writer, items) => {
      writer.arrayHeader(items.length)
      let previous = zero()
      for (const item of items) {
        writeDifference(slots, writer, item, previous)
        previous = item
      }
    },
    read: (reader) => {
      const at = reader.offset
      const count = lengthWithin(reader.arrayHeader(), maxLength, at)
      const items: Item[] = []
      let previous = zero()
      for (let i = 0; i < count; i++) {
        previous = readDifference(slots, reader, previous)
        items.push(previous)
      }
      // The cast is safe: every item has all fields, because decoding starts from a struct of zero values.
      return items as readonly FieldsOf<F>[]
    },
    zero: () => [],
    isZero: (items) => items.length === 0,
  })
}

const writeDifference = (slots: readonly Slot[], writer: Writer, item: Item, previous: Item): void => {
  let bits = 0
  let count = 0
  for (const { name, bit, codec } of slots) {
    if (isAlike(codec, item[name], previous[name])) continue
    bits |= bit
    count++
  }
  writer.arrayHeader(1 + count)
  writer.uint(bits)
  for (const { name, bit, codec } of slots) if ((bits & bit) !== 0) codec.write(writer, item[name])
}

const readDifference = (slots: readonly Slot[], reader: Reader, previous: Item): Item => {
  const at = reader.offset
  let left = reader.arrayHeader() - 1
  const bits = reader.unsigned()
  const item: Record<string, unknown> = { ...previous }
  for (const { name, bit, codec } of slots) {
    if ((bits & bit) === 0) continue
    // Reject an item if its bitmask announces more fields than the item contains. Otherwise the start of the next item
    // would be read as the missing field.
    if (left === 0) throw new MsgpackError('invalid', 'a field listed in the bitmask is missing', at)
    item[name] = codec.read(reader)
    left--
  }
  // Skip fields added by a later version.
  for (; left > 0; left--) reader.skip()
  return item
}

const isAlike = (codec: Codec<unknown>, a: unknown, b: unknown): boolean => {
  if (a === b) return true
  if (typeof a !== 'object') return false
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((item, i) => item === b[i])
  return codec.isZero(a) && codec.isZero(b)
}
