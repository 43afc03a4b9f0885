import { type Codec, codec } from './codec.ts'
import { MsgpackError } from './errors.ts'

export interface CollectionOptions {
  /** Maximum number of elements to decode; more is an error. Default 65,536. */
  maxLength?: number
}

const MAX_LENGTH = 65_536

/** Validates an untrusted length and returns it. Throws if it exceeds `max`. */
export const lengthWithin = (count: number, max = MAX_LENGTH, at = 0): number => {
  if (count > max) throw new MsgpackError('too-large', `${count} elements, at most ${max} are allowed`, at)
  return count
}

/** A Go slice; nil is read as empty. */
export const array = <T>(element: Codec<T>, { maxLength }: CollectionOptions = {}): Codec<readonly T[]> =>
  codec<readonly T[]>({
    write: (w, values) => {
      w.arrayHeader(values.length)
      for (const value of values) element.write(w, value)
    },
    read: (r) => {
      const at = r.offset
      const count = lengthWithin(r.arrayHeader(), maxLength, at)
      const values: T[] = []
      for (let i = 0; i < count; i++) values.push(element.read(r))
      return values
    },
    zero: () => [],
    isZero: (values) => values.length === 0,
  })

/** A Go map with string keys, as an object; nil is read as empty. Keys are written in property order. */
export const record = <T>(value: Codec<T>, { maxLength }: CollectionOptions = {}): Codec<Readonly<Record<string, T>>> =>
  codec<Readonly<Record<string, T>>>({
    write: (w, values) => {
      const keys = Object.keys(values)
      w.mapHeader(keys.length)
      for (const key of keys) {
        w.text(key)
        // The key comes from `Object.keys`, so the value exists.
        value.write(w, values[key] as T)
      }
    },
    read: (r) => {
      const at = r.offset
      const count = lengthWithin(r.mapHeader(), maxLength, at)
      const values: Record<string, T> = {}
      for (let i = 0; i < count; i++) {
        const key = r.text()
        const item = value.read(r)
        // A peer may send the key `__proto__`. Define it as an own property, because a plain assignment would change
        // the object's prototype.
        if (key === '__proto__') {
          Object.defineProperty(values, key, { value: item, enumerable: true, writable: true, configurable: true })
        } else values[key] = item
      }
      return values
    },
    zero: () => ({}),
    merges: true,
    isZero: (values) => {
      for (const _ in values) return false
      return true
    },
  })

/** A Go map; nil is read as empty. Entries are written in insertion order. */
export const map = <K, V>(
  key: Codec<K>,
  value: Codec<V>,
  { maxLength }: CollectionOptions = {},
): Codec<ReadonlyMap<K, V>> =>
  codec<ReadonlyMap<K, V>>({
    write: (w, values) => {
      w.mapHeader(values.size)
      for (const [k, v] of values) {
        key.write(w, k)
        value.write(w, v)
      }
    },
    read: (r) => {
      const at = r.offset
      const count = lengthWithin(r.mapHeader(), maxLength, at)
      const values = new Map<K, V>()
      for (let i = 0; i < count; i++) {
        const k = key.read(r)
        values.set(k, value.read(r))
      }
      return values
    },
    zero: () => new Map(),
    merges: true,
    isZero: (values) => values.size === 0,
  })
