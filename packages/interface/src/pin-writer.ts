import { jsonIdList, jsonMap, jsonString, jsonStrings } from './go-json.ts'
import { PIN_TYPE_NAMES, type Pin } from './pin.ts'
import { formatTime } from './time.ts'

/** How Go encodes empty values, which differs between newly submitted and stored pins (docs/internals/go/rest.md#json). */
interface EmptyForms {
  readonly metadata: string
  readonly origins: string
}
const SUBMITTED: EmptyForms = { metadata: '{}', origins: 'null' }
const STORED: EmptyForms = { metadata: 'null', origins: '[]' }

const isEmpty = (record: object): boolean => {
  for (const _ in record) return false
  return true
}

const cidOrNull = (cid: string | undefined): string => (cid === undefined ? 'null' : `"${cid}"`)

/**
 * Builds a pin's JSON by string concatenation, for speed. Listing or exporting many pins spends most of its time in
 * this function.
 */
const pinJson = (pin: Pin, empty: EmptyForms): string =>
  `{"replication_factor_min":${pin.replicationFactorMin},"replication_factor_max":${pin.replicationFactorMax}` +
  `,"name":${jsonString(pin.name)},"mode":"${pin.mode}","shard_size":${pin.shardSize}` +
  `,"user_allocations":${pin.userAllocations.length === 0 ? 'null' : jsonIdList(pin.userAllocations)}` +
  `,"expire_at":"${formatTime(pin.expireAt)}"` +
  `,"metadata":${isEmpty(pin.metadata) ? empty.metadata : jsonMap(Object.entries(pin.metadata), jsonString)}` +
  `,"pin_update":${cidOrNull(pin.pinUpdate)}` +
  `,"origins":${pin.origins.length === 0 ? empty.origins : jsonStrings(pin.origins)}` +
  `,"cid":"${pin.cid}","type":"${PIN_TYPE_NAMES[pin.type]}","allocations":${jsonIdList(pin.allocations)}` +
  `,"max_depth":${pin.maxDepth},"reference":${cidOrNull(pin.reference)},"timestamp":"${formatTime(pin.timestamp)}"}`

/** A pin from the state, as the REST API and `state export` write it. */
export const storedPinJson = (pin: Pin): string => pinJson(pin, STORED)

/**
 * Encodes a newly submitted pin, for the response to the request that created it. The `pin update` command copies a
 * stored pin, so the empty fields of such a copy are encoded like those of a stored pin.
 */
export const submittedPinJson = (pin: Pin): string =>
  pinJson(pin, pin.pinUpdate === undefined || pin.pinUpdate === pin.cid ? SUBMITTED : STORED)
