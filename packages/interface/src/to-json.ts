/** A replacer for `JSON.stringify` that writes a bigint as a decimal string, and a Map as an object. */
export const jsonReplacer = (_key: string, value: unknown): unknown =>
  typeof value === 'bigint' ? String(value) : value instanceof Map ? Object.fromEntries(value) : value

function toJSON(this: object): unknown {
  return JSON.parse(JSON.stringify(this instanceof Map ? Object.fromEntries(this) : { ...this }, jsonReplacer))
}

const TO_JSON: PropertyDescriptor = { value: toJSON, writable: true, configurable: true }

/**
 * Makes `JSON.stringify` apply `jsonReplacer` to an object, or to each item of an array. Modifies the value in place.
 *
 * The added `toJSON` method is not enumerable, so a spread copy loses it. An enumerable method would make
 * `structuredClone` and `postMessage` throw, and would break deep equality with object literals.
 */
export const withToJson = <T>(value: T): T => {
  if (Array.isArray(value)) for (const item of value) withToJson(item)
  else if (typeof value === 'object' && value !== null && !('toJSON' in value) && Object.isExtensible(value))
    Object.defineProperty(value, 'toJSON', TO_JSON)
  return value
}
