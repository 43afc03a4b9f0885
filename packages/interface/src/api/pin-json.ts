import { PIN_MODES, PIN_TYPE_NAMES, type Pin, type PinMode, PinType, pinTypeOf, type SizedPin } from '../pin.ts'
import { storedPinJson, submittedPinJson } from '../pin-writer.ts'
import { withToJson } from '../to-json.ts'
import {
  asBigInt,
  asEntries,
  asNumber,
  asObject,
  asOptionalString,
  asString,
  asStrings,
  asTime,
} from './json-values.ts'
import * as s from './schema.ts'

/** Formats a filter as comma-separated type names. */
export const formatTypeFilter = (filter: number): string =>
  filter === PinType.all
    ? PIN_TYPE_NAMES[PinType.all]
    : Object.values(PinType)
        .filter((type) => type !== PinType.all && (type & filter) !== 0)
        .map((type) => PIN_TYPE_NAMES[type])
        .join()

/**
 * Decodes a pin from a peer's response. `pinReader` of `@cluster/interface` is not used here, because it is meant for
 * files that users edit. It rejects unknown keys, types and modes, which newer peers may send. It would also make the
 * client depend on CID and multiaddress parsers.
 */
const decodePin = (json: unknown): SizedPin => {
  const o = asObject(json)
  const mode: PinMode = o.mode === 'direct' ? 'direct' : 'recursive'
  const pin: SizedPin = {
    replicationFactorMin: asNumber(o.replication_factor_min),
    replicationFactorMax: asNumber(o.replication_factor_max),
    name: asString(o.name),
    mode,
    shardSize: asBigInt(o.shard_size),
    userAllocations: asStrings(o.user_allocations),
    expireAt: asTime(o.expire_at),
    metadata: decodeMetadata(o.metadata),
    pinUpdate: asOptionalString(o.pin_update),
    origins: asStrings(o.origins),
    cid: asString(o.cid),
    type: pinTypeOf(asString(o.type)) ?? PinType.bad,
    allocations: asStrings(o.allocations),
    maxDepth: asNumber(o.max_depth),
    reference: asOptionalString(o.reference),
    timestamp: asTime(o.timestamp),
  }
  if (o.size !== undefined) pin.size = asNumber(o.size)
  return withToJson(pin)
}

/**
 * Decodes metadata. Both `null` and `{}` mean that there is no metadata. A key such as `__proto__` becomes an ordinary
 * property.
 */
export const decodeMetadata = (json: unknown): Readonly<Record<string, string>> =>
  Object.fromEntries(asEntries(json).map(([key, value]) => [key, asString(value)]))

/**
 * Encodes a pin together with the size of its content. `storedPinJson` must not write the size, because its output is
 * also used for exports and for the state hash. The size is therefore appended here.
 */
const encodeSizedPin = (pin: SizedPin): string =>
  pin.size === undefined ? storedPinJson(pin) : `${storedPinJson(pin).slice(0, -1)},"size":${pin.size}}`

export const contentSize = s.optional(s.int64, 'content size in bytes, if known')

/** Only documents a pin. Its codec is hand-written, because it must list a million pins quickly. */
const PIN = s.shape({
  replicationFactorMin: s.count,
  replicationFactorMax: s.count,
  name: s.string,
  mode: s.oneOf(PIN_MODES),
  shardSize: s.bigint,
  userAllocations: s.nullable(s.list(s.peerId)),
  expireAt: s.time,
  metadata: s.nullable(s.map(s.string)),
  pinUpdate: s.nullable(s.cid),
  origins: s.nullable(s.list(s.multiaddr)),
  cid: s.cid,
  type: s.oneOf(Object.values(PIN_TYPE_NAMES)),
  allocations: s.nullable(s.list(s.peerId)),
  maxDepth: s.count,
  reference: s.nullable(s.cid),
  timestamp: s.time,
  size: contentSize,
})

/** A pin as stored in the pinset. */
export const storedPin = s.handWritten<SizedPin>('Pin', PIN, { encode: encodeSizedPin, decode: decodePin })

/** A new pin, as returned by a pin request. */
export const submittedPin = s.handWritten<Pin>('Pin', PIN, { encode: submittedPinJson, decode: decodePin })
