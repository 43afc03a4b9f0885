import { errorText } from './errors.ts'
import { isObject } from './json-object.ts'
import {
  type CidText,
  depthOfMode,
  type PeerId,
  PIN_MODES,
  PIN_TYPE_NAMES,
  type Pin,
  type PinMode,
  PinType,
  pinTypeOf,
  type UnixNanos,
} from './pin.ts'
import { parseTypedTime } from './time.ts'
import { withToJson } from './to-json.ts'

/**
 * Validators for the string fields of a pin. Each throws on invalid input; the reader adds the key and value to the
 * error.
 */
export interface PinTexts {
  /** Returns the canonical form. */
  cid(text: string): CidText
  /** Returns the canonical form. */
  peer(text: string): PeerId
  address(text: string): unknown
}

/** Parses a timestamp. Returns undefined for Go's zero time, which means "not set". */
const timeOf = (text: string): UnixNanos | undefined => {
  const time = parseTypedTime(text, 'utc')
  if (time === undefined) throw new TypeError('invalid time: expected a form like 2026-01-31T10:00:00Z')
  return time === 'zero' ? undefined : time
}

type Fields = Readonly<Record<string, unknown>>

const KEYS: ReadonlySet<string> = new Set([
  'replication_factor_min',
  'replication_factor_max',
  'name',
  'mode',
  'shard_size',
  'user_allocations',
  'expire_at',
  'metadata',
  'pin_update',
  'origins',
  'cid',
  'type',
  'allocations',
  'max_depth',
  'reference',
  'timestamp',
  // The APIs add `size` to the pins that they return. It is not part of the stored pin, so it is accepted but ignored.
  'size',
])

const SHORT_INTEGER = 2 ** 31

const invalid = (key: string, value: unknown, expected: string): TypeError =>
  new TypeError(`${key}: expected ${expected}, got ${JSON.stringify(value)}`)

const stringAt = (fields: Fields, key: string, fallback: string): string => {
  const value = fields[key] ?? fallback
  if (typeof value !== 'string') throw invalid(key, value, 'a string')
  return value
}

const integerAt = (
  fields: Fields,
  key: string,
  fallback: number,
  { min, max } = { min: -SHORT_INTEGER, max: SHORT_INTEGER - 1 },
): number => {
  const value = fields[key] ?? fallback
  if (typeof value !== 'number' || !Number.isInteger(value) || value > max || value < min) {
    throw invalid(key, value, `an integer from ${min} to ${max}`)
  }
  return value
}

const isStrings = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.every((item) => typeof item === 'string')

const stringsAt = (fields: Fields, key: string, read: (text: string) => string): readonly string[] => {
  const value = fields[key] ?? []
  if (!isStrings(value)) throw invalid(key, value, 'a list of strings')
  return value.map((item) => checked(key, item, read))
}

/** Adds the key and the full value to a validator's error. */
const checked = <T>(key: string, value: string, check: (text: string) => T): T => {
  try {
    return check(value)
  } catch (err) {
    throw new TypeError(`${key}: ${JSON.stringify(value)}: ${errorText(err)}`, { cause: err })
  }
}

const metadataAt = (fields: Fields): Readonly<Record<string, string>> => {
  const value = fields.metadata ?? {}
  if (!isObject(value)) throw invalid('metadata', value, 'an object with string values')
  const metadata: Record<string, string> = {}
  for (const key in value) {
    const item = value[key]
    if (typeof item !== 'string') throw invalid(`metadata.${key}`, item, 'a string')
    // A plain assignment would lose the key `__proto__`.
    Object.defineProperty(metadata, key, { value: item, enumerable: true, configurable: true, writable: true })
  }
  return metadata
}

/** The type is given by name, or by number in exports from Go releases before 1.0. */
const typeAt = (fields: Fields): PinType => {
  const value = fields.type ?? 'pin'
  const type = typeof value === 'string' ? pinTypeOf(value) : Object.values(PinType).find((known) => known === value)
  if (type === undefined) throw invalid('type', value, `a pin type such as "${PIN_TYPE_NAMES[PinType.data]}"`)
  return type
}

/** Keys used by Go releases before 0.5, and their current equivalents. */
const OLD_KEYS: Readonly<Record<string, (value: unknown) => Fields>> = {
  everywhere: (value) => (value === true ? { replication_factor_min: -1, replication_factor_max: -1 } : {}),
  replication_factor: (value) => ({ replication_factor_min: value, replication_factor_max: value }),
  recursive: (value) => ({ mode: value === false ? 'direct' : 'recursive' }),
}

const withoutOldKeys = (fields: Fields): Fields => {
  const { everywhere, ...others } = fields
  const entries = Object.entries(everywhere === undefined ? others : { ...others, everywhere })
  return Object.assign({}, ...entries.map(([key, value]) => OLD_KEYS[key]?.(value) ?? { [key]: value }))
}

const modeAt = (fields: Fields): PinMode => {
  const value = fields.mode ?? 'recursive'
  const mode = PIN_MODES.find((known) => known === value)
  if (mode === undefined) throw invalid('mode', value, `the pin mode ${PIN_MODES.join(' or ')}`)
  return mode
}

/**
 * Parses the objects written by `state export`, in this implementation and in every Go release. Missing keys get their
 * defaults. An unknown key is an error, since it may be a typo. Each error names the key and the value. Validation is
 * hand-written because a zod schema would double the import time.
 */
export const pinReader = (texts: PinTexts): ((fields: unknown) => Pin) => {
  const { cid: readCid, peer, address } = texts
  const cidAt = (fields: Fields, key: string): CidText | undefined => {
    const value = fields[key]
    // From 0.10 until 1.0, Go wrote a CID as an IPLD link: `{"/": "CID"}`.
    const text = isObject(value) ? stringAt(value, '/', '') : stringAt(fields, key, '')
    return text === '' ? undefined : checked(key, text, readCid)
  }
  const timeAt = (fields: Fields, key: string): UnixNanos | undefined =>
    (fields[key] ?? undefined) === undefined ? undefined : checked(key, stringAt(fields, key, ''), timeOf)
  return (given) => {
    if (!isObject(given)) throw new TypeError('not an object')
    let fields = given
    for (const key in given) {
      if (KEYS.has(key)) continue
      if (!Object.hasOwn(OLD_KEYS, key)) throw new TypeError(`unknown key ${JSON.stringify(key)}`)
      fields = withoutOldKeys(given)
    }
    const mode = modeAt(fields)
    const cid = cidAt(fields, 'cid')
    if (cid === undefined) throw new TypeError('missing cid')
    return withToJson({
      replicationFactorMin: integerAt(fields, 'replication_factor_min', 0),
      replicationFactorMax: integerAt(fields, 'replication_factor_max', 0),
      name: stringAt(fields, 'name', ''),
      mode,
      // Limit the shard size to safe integers, because JSON.parse rounds larger numbers.
      shardSize: BigInt(integerAt(fields, 'shard_size', 0, { min: 0, max: Number.MAX_SAFE_INTEGER })),
      userAllocations: stringsAt(fields, 'user_allocations', peer),
      expireAt: timeAt(fields, 'expire_at'),
      metadata: metadataAt(fields),
      pinUpdate: cidAt(fields, 'pin_update'),
      origins: stringsAt(fields, 'origins', (text) => {
        address(text)
        return text
      }),
      cid,
      type: typeAt(fields),
      allocations: stringsAt(fields, 'allocations', peer),
      maxDepth: integerAt(fields, 'max_depth', depthOfMode(mode)),
      reference: cidAt(fields, 'reference'),
      timestamp: timeAt(fields, 'timestamp'),
    })
  }
}
