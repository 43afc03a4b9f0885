import type { Pin } from '@cluster/interface'
import { cidFromBytes, cidToBytes } from '@cluster/interface/forms'
import { bytes, field, int, mapped, optional, struct } from '@cluster/msgpack'
import { pinFields } from '@cluster/rpc'
import { operationTag } from './operation-tag.ts'
import { traceField } from './trace-context.ts'

/** The command of a raft log entry (docs/go/raft.md#commands). To unpin, only the CID of the pin counts. */
export interface LogOp {
  readonly type: 'pin' | 'unpin'
  readonly pin: Pin
  /** The `traceparent` of the request that writes it. `traceOf` reads it. */
  readonly trace?: string | undefined
  /** Names the request in the history. */
  readonly operation?: string | undefined
}

const OP_TYPES: Readonly<Record<number, LogOp['type']>> = { 1: 'pin', 2: 'unpin' }
const OP_NUMBERS = { pin: 1, unpin: 2 } as const

/**
 * All keys are always written: a Go peer takes a value that is missing from the entry before
 * (docs/go/raft.md#fields-that-a-command-leaves-out). No key may be added, since Go peers drop entries with unknown
 * keys.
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
 * Encodes a command, and decodes it once more as a check: a command that a Go peer cannot read stops its whole
 * pinset. Throws if a CID, a peer id or a multiaddress is wrong.
 */
export const encodeLogOp = (op: LogOp): Uint8Array => {
  const encoded = logOp.encode({ span: op.trace, tags: op.operation, pin: op.pin, type: OP_NUMBERS[op.type] })
  const known: Known = encoded
  known[READ] = decode(encoded)
  return encoded
}

/**
 * The decoded command is kept as a property of its bytes, so that the leader need not decode it again when it is
 * applied.
 */
const READ = Symbol('decoded')
type Known = Uint8Array & { [READ]?: LogOp | undefined }

/**
 * Decodes a command. Unlike in Go, it does not depend on the command before. Throws on unknown keys and operations,
 * wrong ids and addresses, as Go does, and on a pin without a CID.
 */
export const decodeLogOp = (data: Known): LogOp => {
  const known = data[READ]
  if (known === undefined) return decode(data)
  data[READ] = undefined
  return known
}

const decode = (data: Uint8Array): LogOp => {
  const { pin, type, tags } = logOp.decode(data)
  const known = OP_TYPES[type]
  if (known === undefined) throw new TypeError(`unknown operation ${type}`)
  // In a command of a Go peer, an allocation can be nil, which is no peer.
  const allocations = pin.allocations.filter((peer) => peer !== '')
  return { type: known, pin: { ...pin, allocations }, ...(tags !== undefined && { operation: tags }) }
}
