import {
  type BulkChange,
  formatTime,
  type HistoryEntry,
  jsonString,
  millisOf,
  type OperationInfo,
  type OperationSummary,
  PinType,
  type Purged,
} from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asNumber, asObject, asString, asTime, type JsonObject, orNull } from './json-values.ts'
import { storedPin } from './pin-json.ts'

const encodeTime = (ms: number): string => `"${new Date(ms).toISOString()}"`
const decodeTime = (json: unknown): number | undefined => {
  const time = asTime(json)
  return time === undefined ? undefined : millisOf(time)
}

const operationFields = ({ operation, command, user, time, heldUntil }: OperationInfo): string =>
  `"operation":${jsonString(operation)},"command":${jsonString(command)},"user":${jsonString(user)},` +
  `"time":${encodeTime(time)},"held_until":${orNull(heldUntil, encodeTime)}`

const decodeOperation = (o: JsonObject): OperationInfo => ({
  operation: asString(o.operation),
  command: asString(o.command),
  user: asString(o.user),
  time: decodeTime(o.time) ?? 0,
  heldUntil: decodeTime(o.held_until),
})

export const historyEntry: Codec<HistoryEntry> = {
  name: 'HistoryEntry',
  encode: (entry) => `{${operationFields(entry)},"change":"${entry.change}","pin":${storedPin.encode(entry.pin)}}`,
  decode: (json) => {
    const o = asObject(json)
    const change = o.change === 'unpin' ? 'unpin' : 'overwrite'
    return { ...decodeOperation(o), change, pin: storedPin.decode(o.pin) }
  },
}

export const operationSummary: Codec<OperationSummary> = {
  name: 'OperationSummary',
  encode: (summary) =>
    `{${operationFields(summary)},"unpinned":${summary.unpinned},"overwritten":${summary.overwritten}}`,
  decode: (json) => {
    const o = asObject(json)
    return { ...decodeOperation(o), unpinned: asNumber(o.unpinned), overwritten: asNumber(o.overwritten) }
  },
}

export const purged: Codec<Purged> = {
  name: 'Purged',
  encode: ({ peer, pins, error }) => `{"peer":"${peer}","pins":${pins},"error":${jsonString(error)}}`,
  decode: (json) => {
    const o = asObject(json)
    return { peer: asString(o.peer), pins: asNumber(o.pins), error: asString(o.error) }
  },
}

/**
 * Encodes one line of a `POST /bulk` body. A pin is sent as its CID and options, as in a request for a single pin.
 * Throws TypeError for a pin that is part of sharded content, because the server would store it as an ordinary pin.
 */
export function encodeBulkChange(change: BulkChange): string {
  if (change.type !== 'pin') return JSON.stringify({ type: change.type, cid: change.cid })
  const { pin } = change
  if (pin.type !== PinType.data)
    throw new TypeError(`${pin.cid} is sharded content: bulk changes only accept plain pins`)
  return JSON.stringify({
    type: 'pin',
    cid: pin.cid,
    name: pin.name,
    mode: pin.mode,
    replication_factor_min: pin.replicationFactorMin,
    replication_factor_max: pin.replicationFactorMax,
    shard_size: String(pin.shardSize),
    user_allocations: pin.userAllocations,
    expire_at: pin.expireAt === undefined ? undefined : formatTime(pin.expireAt),
    metadata: pin.metadata,
    pin_update: pin.pinUpdate,
    origins: pin.origins,
  })
}

/**
 * Encodes the last line of a `POST /bulk` body. The line has the number of changes, so that the server can detect
 * missing lines.
 */
export const encodeBulkEnd = (changes: number): string => `{"type":"end","changes":${changes}}`
