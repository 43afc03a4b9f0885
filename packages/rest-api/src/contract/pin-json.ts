import {
  PIN_TYPE_NAMES,
  type Pin,
  type PinMode,
  PinType,
  pinTypeOf,
  type SizedPin,
  storedPinJson,
  submittedPinJson,
  withToJson,
} from '@cluster/interface'
import type { Codec } from './codec.ts'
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

/** A pin as stored in the pinset. */
export const storedPin: Codec<SizedPin> = { name: 'Pin', encode: encodeSizedPin, decode: decodePin }

/** A new pin, as returned by a pin request. */
export const submittedPin: Codec<Pin> = {
  name: 'Pin',
  encode: submittedPinJson,
  decode: decodePin,
}
