import {
  type BulkChange,
  formatTime,
  type HistoryEntry,
  jsonString,
  millisOf,
  type OperationInfo,
  type OperationSummary,
  type Pin,
  type PinOptions,
  PinType,
  type Purged,
  type RestoredPin,
} from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asNumber, asObject, asString, asTime, type JsonObject, orNull } from './json-values.ts'
import { storedPin } from './pin-json.ts'
import { restoredPin } from './restore-json.ts'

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

/** A pin or unpin of the CID that the peer resolves `path` to: `/ipfs/…`, `/ipns/…` or `/ipld/…`. */
export type BulkPathChange =
  | { readonly type: 'pin'; readonly path: string; readonly options?: Partial<PinOptions> }
  | { readonly type: 'unpin'; readonly path: string }

/**
 * Encodes one line of a `POST /bulk` body. A pin is sent as its CID and options, as in a request for a single pin.
 * Throws TypeError for a pin that is part of sharded content, because the server would store it as an ordinary pin.
 */
export function encodeBulkChange(change: BulkChange | BulkPathChange): string {
  const { type } = change
  if ('path' in change)
    return JSON.stringify({ type, path: change.path, ...(type === 'pin' && optionsJson(change.options ?? {})) })
  if (type !== 'pin') return JSON.stringify({ type, cid: change.cid })
  assertPlainPin(change.pin)
  return JSON.stringify({ type, cid: change.pin.cid, ...optionsJson(change.pin) })
}

export function assertPlainPin({ cid, type }: Pin): void {
  if (type !== PinType.data) throw new TypeError(`${cid} is sharded content: bulk changes only accept plain pins`)
}

const unlessEmpty = <T extends object>(value: T | undefined): T | undefined =>
  Object.keys(value ?? {}).length === 0 ? undefined : value

/** Omits the default values, which would make up most of a line. */
const optionsJson = (options: Partial<PinOptions>) => ({
  name: options.name || undefined,
  mode: options.mode === 'recursive' ? undefined : options.mode,
  replication_factor_min: options.replicationFactorMin || undefined,
  replication_factor_max: options.replicationFactorMax || undefined,
  shard_size: options.shardSize ? String(options.shardSize) : undefined,
  user_allocations: unlessEmpty(options.userAllocations),
  expire_at: options.expireAt === undefined ? undefined : formatTime(options.expireAt),
  metadata: unlessEmpty(options.metadata),
  pin_update: options.pinUpdate,
  origins: unlessEmpty(options.origins),
})

/** The last line of a response to `POST /bulk`. A response without it is incomplete. */
export interface BulkEnd {
  readonly type: 'end'
  readonly changes: number
  readonly failed: number
}

export const bulkResult: Codec<RestoredPin | BulkEnd> = {
  name: 'BulkResult',
  encode: (line) =>
    'type' in line ? `{"type":"end","changes":${line.changes},"failed":${line.failed}}` : restoredPin.encode(line),
  decode: (json) => {
    const o = asObject(json)
    if (o.type !== 'end') return restoredPin.decode(o)
    return { type: o.type, changes: asNumber(o.changes), failed: asNumber(o.failed) }
  },
}

/**
 * Encodes the last line of a `POST /bulk` body. The line has the number of changes, so that the server can detect
 * missing lines.
 */
export const encodeBulkEnd = (changes: number): string => `{"type":"end","changes":${changes}}`
