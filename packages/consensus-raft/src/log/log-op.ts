import type { Pin } from '@cluster/interface'
import { bytes, field, int, mapped, optional, struct } from '@cluster/msgpack'
import { pinFields } from '@cluster/rpc'
import { cidFromBytes, cidToBytes } from '@cluster/runtime/forms'
import { operationTag } from './operation-tag.ts'
import { traceField } from './trace-context.ts'

/** The command of a raft log entry (docs/internals/go/raft.md#commands). An unpin uses only the pin's CID. */
export interface LogOp {
  readonly type: 'pin' | 'unpin'
  readonly pin: Pin
  /** The `traceparent` of the request that wrote the entry. Read it with `traceOf`. */
  readonly trace?: string | undefined
  /** The ID of the request that wrote this log entry. The undo history uses it to group the changes of one request. */
  readonly operation?: string | undefined
}

const OP_TYPES: Readonly<Record<number, LogOp['type']>> = { 1: 'pin', 2: 'unpin' }
const OP_NUMBERS = { pin: 1, unpin: 2 } as const

/**
 * All keys are always written, because a Go peer fills in a missing value from the previous entry
 * (docs/internals/go/raft.md#omitted-fields). Do not add keys: Go peers drop entries with unknown keys.
 */
const pin = struct(
  'ugorji',
  { ...pinFields, cid: field('c', mapped(bytes(), cidFromBytes, cidToBytes)) },
  { explicit: true, unknownKeys: 'refuse' },
)

const logOp = struct(
  'ugorji',
  {
    span: optional('s', traceField),
    tags: optional('t', operationTag),
    pin: field('c', pin),
    type: field('p', int()),
  },
  { explicit: true, unknownKeys: 'refuse' },
)

/**
 * Encodes a command, and then decodes it as a check, because a Go peer that cannot read a command stops updating its
 * pinset altogether. Throws if a CID, peer ID or multiaddress is invalid.
 */
export const encodeLogOp = (op: LogOp): Uint8Array => {
  const encoded = logOp.encode({ span: op.trace, tags: op.operation, pin: op.pin, type: OP_NUMBERS[op.type] })
  checkLogOp(encoded)
  return encoded
}

/** Decodes a command that is about to be proposed. Throws like `decodeLogOp`. */
export const checkLogOp = (data: WithDecoded): LogOp => {
  data[DECODED] ??= decode(data)
  return data[DECODED]
}

/**
 * The property under which an encoded command caches its decoded form, so that the leader can apply its own command
 * without decoding it again.
 */
const DECODED = Symbol('decoded')
type WithDecoded = Uint8Array & { [DECODED]?: LogOp | undefined }

/**
 * Decodes a command. Unlike in Go, the result does not depend on the previous command. Like Go, throws on unknown keys
 * and operations and on invalid IDs and addresses. Also throws on a pin without a CID.
 */
export const decodeLogOp = (data: WithDecoded): LogOp => {
  const known = data[DECODED]
  if (known === undefined) return decode(data)
  data[DECODED] = undefined
  return known
}

const decode = (data: Uint8Array): LogOp => {
  const { pin, type, tags } = logOp.decode(data)
  const known = OP_TYPES[type]
  if (known === undefined) throw new TypeError(`unknown operation ${type}`)
  // A Go peer's command can contain nil allocations, which are dropped.
  const allocations = pin.allocations.filter((peer) => peer !== '')
  return { type: known, pin: { ...pin, allocations }, ...(tags !== undefined && { operation: tags }) }
}
