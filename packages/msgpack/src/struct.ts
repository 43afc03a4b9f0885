import { type Codec, codec } from './codec.ts'
import { MsgpackError } from './errors.ts'
import type { Reader } from './reader.ts'
import { Writer } from './writer.ts'

export interface Field<T> {
  /** The name on the wire. */
  readonly key: string
  readonly codec: Codec<T>
  /** A zero value is not written, as with Go's `omitempty`. */
  readonly omitEmpty: boolean
  /**
   * Marks a field that only TypeScript peers have, not Go peers. Its zero value is omitted in both msgpack dialects.
   */
  readonly isOwn?: boolean
}

export interface FieldOptions {
  omitEmpty?: boolean
}

export const field = <T>(key: string, codec: Codec<T>, { omitEmpty = false }: FieldOptions = {}): Field<T> => ({
  key,
  codec,
  omitEmpty,
})

/** A `field` whose zero value is not written. */
export const optional = <T>(key: string, codec: Codec<T>): Field<T> => ({ key, codec, omitEmpty: true })

/** Declares a field that only TypeScript peers have. Go peers ignore it, because they skip unknown keys. */
export const own = <T>(key: string, codec: Codec<T>): Field<T> => ({ key, codec, omitEmpty: true, isOwn: true })

export type FieldsOf<F> = { [K in keyof F]: F[K] extends Field<infer T> ? T : never }

/**
 * Go peers use two msgpack libraries, which encode structs differently:
 *
 * - `ugorji` keeps the field order and omits zero values with `omitEmpty` (docs/internals/go/rpc.md#msgpack).
 * - `hashicorp` sorts the keys and writes all of them (docs/internals/go/raft.md#msgpack), except extension fields that are zero.
 */
export type Dialect = 'ugorji' | 'hashicorp'

export interface StructOptions {
  /** What to do with an unknown key. Go skips it nearly everywhere. Default `skip`. */
  unknownKeys?: 'skip' | 'refuse'
  /**
   * If true, the encoder writes every key, with nil for zero values. A field that holds a non-empty map is written
   * twice: first as nil, to clear the map, and then with its entries. This is needed because a Go peer decodes all Raft
   * log entries into the same object. That object would otherwise keep values from the previous log entry
   * (docs/internals/go/raft.md#omitted-fields).
   */
  explicit?: boolean
}

interface Slot {
  readonly name: string
  readonly key: string
  /** The key as it is written, with its msgpack header. */
  readonly head: Uint8Array
  /** The key without its header. */
  readonly content: Uint8Array
  readonly codec: Codec<unknown>
  readonly omitEmpty: boolean
}

const slotsOf = (dialect: Dialect, fields: Readonly<Record<string, Field<unknown>>>): Slot[] => {
  const slots = Object.entries(fields).map(([name, field]) => {
    const writer = new Writer(64)
    writer.text(field.key)
    const content = new TextEncoder().encode(field.key)
    const omitEmpty = dialect === 'ugorji' ? field.omitEmpty : field.isOwn === true
    return { name, key: field.key, head: writer.take(), content, codec: field.codec, omitEmpty }
  })
  if (dialect === 'ugorji') return slots
  return slots.sort((a, b) => (a.key < b.key ? -1 : 1))
}

/** A Go struct, encoded as a map from field names to values. It can also be decoded from an array in field order. */
export const struct = <F extends Readonly<Record<string, Field<unknown>>>>(
  dialect: Dialect,
  fields: F,
  { unknownKeys = 'skip', explicit = false }: StructOptions = {},
): Codec<FieldsOf<F>> => {
  type T = FieldsOf<F>
  const slots = slotsOf(dialect, fields)
  // The type casts below are safe, because `slots` is built from the same fields that define the struct's type.
  const { template, unshared } = zeroOf(slots)
  const write = (explicit ? explicitWriter(slots) : plainWriter(slots)) as (writer: Writer, value: T) => void
  return codec<T>({
    write,
    read: (reader) => {
      // Copy a template, so that all decoded objects have the same V8 hidden class. V8 can then clone the template in
      // one step and access the properties faster.
      const value = { ...template }
      if (reader.isArray()) readArray(slots, reader, value)
      else readMap(slots, reader, value, unknownKeys === 'refuse')
      fillMissing(unshared, value)
      return value as T
    },
    zero: () => {
      const value = { ...template }
      fillMissing(unshared, value)
      return value as T
    },
    isZero: (value) => {
      const record = value as Record<string, unknown>
      return slots.every((slot) => slot.codec.isZero(record[slot.name]))
    },
  })
}

/**
 * Prepares the zero values of a struct's fields. `template` holds the zero values that all decoded structs can share.
 * `unshared` lists the other fields, whose `zero()` returns a new object each time or throws.
 */
const zeroOf = (slots: readonly Slot[]): { template: Record<string, unknown>; unshared: readonly Slot[] } => {
  const template: Record<string, unknown> = {}
  const unshared: Slot[] = []
  for (const slot of slots) {
    template[slot.name] = undefined
    try {
      const zero = slot.codec.zero()
      if (typeof zero === 'object') unshared.push(slot)
      else template[slot.name] = zero
    } catch {
      unshared.push(slot)
    }
  }
  return { template, unshared }
}

/** Sets the fields missing from the input to their zero values. */
const fillMissing = (slots: readonly Slot[], value: Record<string, unknown>): void => {
  for (const slot of slots) if (value[slot.name] === undefined) value[slot.name] = slot.codec.zero()
}

type Write = (writer: Writer, value: Record<string, unknown>) => void

const plainWriter = (slots: readonly Slot[]): Write => {
  if (slots.every((slot) => !slot.omitEmpty)) {
    return (writer, value) => {
      writer.mapHeader(slots.length)
      for (const slot of slots) {
        writer.verbatim(slot.head)
        slot.codec.write(writer, value[slot.name])
      }
    }
  }
  return (writer, value) => {
    let count = 0
    for (const slot of slots) if (!slot.omitEmpty || !slot.codec.isZero(value[slot.name])) count++
    writer.mapHeader(count)
    for (const slot of slots) {
      const item = value[slot.name]
      if (slot.omitEmpty && slot.codec.isZero(item)) continue
      writer.verbatim(slot.head)
      slot.codec.write(writer, item)
    }
  }
}

const explicitWriter =
  (slots: readonly Slot[]): Write =>
  (writer, value) => {
    const twice = (item: unknown, slot: Slot): boolean => slot.codec.merges && !slot.codec.isZero(item)
    let count = slots.length
    for (const slot of slots) if (twice(value[slot.name], slot)) count++
    writer.mapHeader(count)
    for (const slot of slots) {
      const item = value[slot.name]
      writer.verbatim(slot.head)
      if (slot.omitEmpty && slot.codec.isZero(item)) {
        writer.nil()
        continue
      }
      if (twice(item, slot)) {
        writer.nil()
        writer.verbatim(slot.head)
      }
      slot.codec.write(writer, item)
    }
  }

const readArray = (slots: readonly Slot[], reader: Reader, value: Record<string, unknown>): void => {
  const count = reader.arrayHeader()
  for (let i = 0; i < count; i++) {
    const slot = slots[i]
    if (slot === undefined) reader.skip()
    else value[slot.name] = slot.codec.read(reader)
  }
}

const readMap = (slots: readonly Slot[], reader: Reader, value: Record<string, unknown>, strict: boolean): void => {
  let expected = 0
  for (let left = reader.mapHeader(); left > 0; left--) {
    const at = reader.offset
    const index = takeKey(slots, reader, expected)
    const slot = slots[index]
    if (slot === undefined) {
      if (strict) throw new MsgpackError('unknown-key', 'unknown struct key', at)
      reader.skip()
      continue
    }
    value[slot.name] = slot.codec.read(reader)
    expected = index + 1
  }
}

/**
 * Reads a struct key and returns the index of its field in `slots`, or -1 for an unknown key. Keys usually arrive in
 * order, so the search starts at `expected`.
 */
const takeKey = (slots: readonly Slot[], reader: Reader, expected: number): number => {
  const next = slots[expected]
  if (next !== undefined && reader.takeExactly(next.head)) return expected
  reader.raw()
  for (let i = 0; i < slots.length; i++) {
    const index = (expected + i) % slots.length
    const slot = slots[index]
    if (slot !== undefined && reader.rawEquals(slot.content)) return index
  }
  return -1
}
