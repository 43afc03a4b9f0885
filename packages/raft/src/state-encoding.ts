import { types } from 'node:util'
import { DefaultDeserializer, serialize } from 'node:v8'

/** The first byte of V8's format. It cannot occur in UTF-8, so a node that reads only JSON rejects such a snapshot. */
const V8_TAG = 0xff

/** Whether this is a value without children that JSON would change or refuse. */
const isLostInJson = (value: unknown): boolean =>
  typeof value === 'bigint' ||
  (typeof value === 'number' && !Number.isFinite(value)) ||
  types.isDate(value) ||
  types.isArrayBuffer(value) ||
  ArrayBuffer.isView(value)

const isData = (value: unknown): boolean => typeof value !== 'function' && typeof value !== 'symbol'
const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null

const afterToJson = (value: unknown): unknown =>
  isObject(value) && 'toJSON' in value && typeof value.toJSON === 'function' ? value.toJSON() : value

/** Encodes a state as JSON, which every release reads, or in V8's format if JSON would lose a part of it. */
export function encodeState(state: unknown): Uint8Array {
  let needsV8 = state === undefined
  const copies = new Map<unknown, object>()

  // V8 throws for a function and ignores `toJSON`, so it gets a copy that treats both as JSON does.
  function dataOf(original: unknown): unknown {
    if (copies.has(original)) return copies.get(original)
    const value = isLostInJson(original) ? original : afterToJson(original)
    needsV8 ||= isLostInJson(value) || types.isMap(value) || types.isSet(value)
    if (isObject(value) && !isLostInJson(value)) return copyOf(value, original)
    return isData(value) ? value : undefined
  }

  function copyOf(value: object, original: unknown): object {
    // A copy is recorded before its children, which may refer back to it.
    const start = <T extends object>(copy: T): T => {
      copies.set(original, copy)
      return copy
    }
    if (types.isMap(value))
      return [...value].reduce((map, [key, item]) => map.set(dataOf(key), dataOf(item)), start(new Map()))
    if (types.isSet(value))
      return [...value].reduce<Set<unknown>>((set, item) => set.add(dataOf(item)), start(new Set()))
    if (Array.isArray(value)) return Object.assign(start([]), Array.from(value, dataOf))
    // Without a prototype, `__proto__` is a key like any other.
    const fields = start<Record<string, unknown>>(Object.create(null))
    for (const [key, item] of Object.entries(value)) if (isData(item)) fields[key] = dataOf(item)
    return fields
  }

  const data = dataOf(state)
  if (!needsV8) return new TextEncoder().encode(JSON.stringify(state))
  const bytes = serialize(data)
  // V8 writes deeper nesting than it reads. That must fail now, before the snapshot replaces the log.
  deserialize(bytes)
  return bytes
}

/** Node returns bytes as views of the snapshot, so code that uses their `buffer` would diverge after a restore. */
class CopyingDeserializer extends DefaultDeserializer {
  _readHostObject(): ArrayBufferView {
    // Node documents this method, but its types lack it.
    const view = Object(DefaultDeserializer.prototype)._readHostObject.call(this)
    const { buffer } = new Uint8Array(view.buffer, view.byteOffset, view.byteLength).slice()
    return Buffer.isBuffer(view) ? Buffer.from(buffer) : new view.constructor(buffer)
  }
}

function deserialize<S>(bytes: Buffer): S {
  const deserializer = new CopyingDeserializer(bytes)
  deserializer.readHeader()
  return deserializer.readValue()
}

export const decodeState = <S>(bytes: Buffer): S =>
  bytes[0] === V8_TAG ? deserialize(bytes) : JSON.parse(bytes.toString())
