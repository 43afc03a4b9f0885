import { type Codec, MsgpackError, nullable, text, type Writer } from '@cluster/msgpack'
import type { Entry, NodeId, Request, Response, VoteRequest } from '../core/types.ts'
import { configurationCodec, votersCodec, votersOf } from './configuration.ts'
import * as wire from './wire.ts'

/** The sender, as authenticated by the connection, and the recipient. */
export interface Ends {
  readonly from: NodeId
  readonly to: NodeId
}

/** A decoded request. For a snapshot, `size` is the number of payload bytes that follow. */
export interface Received {
  readonly request: Request
  readonly size: number | undefined
}

/** The sender named in the message differs from the connection's authenticated peer. */
export class ForeignSenderError extends Error {
  override readonly name = 'ForeignSenderError'
}

const headerOf = ({ from, group }: Request | Response) => ({
  addr: from,
  id: from,
  protocolVersion: wire.PROTOCOL_VERSION,
  group,
})

/** Writes the type byte and the message; for a snapshot, `size` bytes of payload must follow. */
export const writeRequest = (writer: Writer, request: Request, size = 0): void => {
  const common = { ...headerOf(request), term: request.term }
  switch (request.type) {
    case 'append':
      writer.byte(wire.RpcType.append)
      wire.appendRequest.write(writer, {
        ...common,
        leader: request.from,
        prevLogEntry: request.prevIndex,
        prevLogTerm: request.prevTerm,
        entries: request.entries,
        leaderCommitIndex: request.commit,
        admits: request.admits,
      })
      return
    case 'heartbeat':
      writer.byte(wire.RpcType.append)
      wire.appendRequest.write(writer, { ...common, ...HEARTBEAT, leader: request.from })
      return
    case 'vote':
      writer.byte(wire.RpcType.vote)
      wire.voteRequest.write(writer, {
        ...common,
        candidate: request.from,
        lastLogIndex: request.lastIndex,
        lastLogTerm: request.lastTerm,
        leadershipTransfer: request.leadershipTransfer,
      })
      return
    case 'pre-vote':
      writer.byte(wire.RpcType.preVote)
      wire.preVoteRequest.write(writer, {
        ...common,
        lastLogIndex: request.lastIndex,
        lastLogTerm: request.lastTerm,
      })
      return
    case 'timeout-now':
      writer.byte(wire.RpcType.timeoutNow)
      wire.timeoutNow.write(writer, common)
      return
    case 'snapshot':
      writer.byte(wire.RpcType.snapshot)
      wire.snapshotRequest.write(writer, {
        ...common,
        leader: request.from,
        lastLogIndex: request.meta.index,
        lastLogTerm: request.meta.term,
        configuration: configurationCodec.encode(request.meta.configuration),
        configurationIndex: request.meta.configurationIndex,
        peers: votersCodec.encode(votersOf(request.meta.configuration)),
        size,
        snapshotVersion: wire.SNAPSHOT_VERSION,
      })
      return
  }
}

/**
 * Decoded entries are views into the message buffer. The entries are copied if the size of the buffer, divided by the
 * size of their data, exceeds this factor.
 */
const RETAINED_FACTOR_MAX = 4

/** The field values that Go peers recognize as a heartbeat (docs/internals/go/raft.md#heartbeats). */
const HEARTBEAT = {
  entries: undefined,
  prevLogEntry: 0,
  prevLogTerm: 0,
  leaderCommitIndex: 0,
  admits: undefined,
} as const

const isHeartbeat = (message: wire.WireAppendRequest): boolean =>
  message.term !== 0 &&
  message.prevLogEntry === 0 &&
  message.prevLogTerm === 0 &&
  message.leaderCommitIndex === 0 &&
  (message.entries?.length ?? 0) === 0

/** The codec for the request with this type byte. Undefined for an unknown type. */
export const requestReader = (type: number, ends: Ends, id: number): Codec<Received> | undefined => {
  switch (type) {
    case wire.RpcType.append:
      return reading(wire.appendRequest, (message) => received(appendOf(message, ends, id)))
    case wire.RpcType.vote:
      return reading(wire.voteRequest, (message) => {
        authenticate(ends, message.addr, message.id, message.candidate)
        checkVersion(message.protocolVersion)
        return received(voteOf('vote', message, message.leadershipTransfer, ends, id))
      })
    case wire.RpcType.preVote:
      return reading(wire.preVoteRequest, (message) => {
        authenticate(ends, message.addr, message.id)
        checkVersion(message.protocolVersion)
        return received(voteOf('pre-vote', message, false, ends, id))
      })
    case wire.RpcType.snapshot:
      return reading(wire.snapshotRequest, (message) => snapshotOf(message, ends, id))
    case wire.RpcType.timeoutNow:
      return reading(wire.timeoutNow, (message) => {
        authenticate(ends, message.addr, message.id)
        checkVersion(message.protocolVersion)
        return received({ type: 'timeout-now', id, ...ends, term: 0, group: message.group })
      })
    default:
      return undefined
  }
}

const received = (request: Request): Received => ({ request, size: undefined })

/** A decode-only codec. Errors from `decode` propagate unwrapped. */
const reading = <W, T>(inner: Codec<W>, decode: (message: W) => T): Codec<T> => {
  const refuse = (): never => {
    throw new Error('this codec can only decode, not encode')
  }
  return {
    read: (reader) => decode(inner.read(reader)),
    decode: (bytes) => decode(inner.decode(bytes)),
    zero: () => decode(inner.zero()),
    write: refuse,
    isZero: refuse,
    encode: refuse,
    merges: false,
  }
}

const appendOf = (message: wire.WireAppendRequest, ends: Ends, id: number): Request => {
  authenticate(ends, message.addr, message.id, message.leader)
  const common = { id, ...ends, term: message.term, group: message.group }
  // Recognize heartbeats before checking the protocol version, because Go peers also skip that check for heartbeats.
  if (isHeartbeat(message)) return { type: 'heartbeat', ...common }
  checkVersion(message.protocolVersion)
  return {
    type: 'append',
    ...common,
    prevIndex: message.prevLogEntry,
    prevTerm: message.prevLogTerm,
    entries: withOwnData(message.entries ?? []),
    commit: message.leaderCommitIndex,
    admits: message.admits,
  }
}

/**
 * Copies the entries' data if the message that carried them is much larger. Decoded data is a view into the message,
 * and would keep the whole message in memory.
 */
const withOwnData = (entries: readonly Entry[]): readonly Entry[] => {
  let bytes = 0
  let held = 0
  for (const { data } of entries) {
    bytes += data.length
    held = Math.max(held, data.buffer.byteLength)
  }
  return held <= RETAINED_FACTOR_MAX * bytes
    ? entries
    : entries.map((entry) => ({ ...entry, data: new Uint8Array(entry.data) }))
}

const voteOf = (
  type: VoteRequest['type'],
  message: { term: number; lastLogIndex: number; lastLogTerm: number; group: string | undefined },
  leadershipTransfer: boolean,
  ends: Ends,
  id: number,
): VoteRequest => ({
  type,
  id,
  ...ends,
  term: message.term,
  group: message.group,
  lastIndex: message.lastLogIndex,
  lastTerm: message.lastLogTerm,
  leadershipTransfer,
})

const snapshotOf = (message: wire.WireSnapshotRequest, ends: Ends, id: number): Received => {
  authenticate(ends, message.addr, message.id, message.leader)
  checkVersion(message.protocolVersion)
  if (message.snapshotVersion !== wire.SNAPSHOT_VERSION) {
    throw new MsgpackError('range', `unsupported snapshot version ${message.snapshotVersion}`)
  }
  if (message.size < 0) throw new MsgpackError('range', `invalid snapshot size ${message.size}`)
  return {
    size: message.size,
    request: {
      type: 'snapshot',
      id,
      ...ends,
      term: message.term,
      group: message.group,
      meta: {
        index: message.lastLogIndex,
        term: message.lastLogTerm,
        configuration: configurationCodec.decode(message.configuration ?? new Uint8Array([0xc0])),
        configurationIndex: message.configurationIndex,
      },
    },
  }
}

/** Throws unless the request names a sender, and every sender ID in it matches the connection's peer. */
const authenticate = ({ from }: Ends, ...claims: (string | undefined)[]): void => {
  const given = claims.filter((claim) => claim !== undefined && claim !== '')
  if (given.length > 0 && given.every((claim) => claim === from)) return
  throw new ForeignSenderError(
    `a message that claims to be from ${given.join(', ') || 'an unnamed peer'} came from ${from}`,
  )
}

const checkVersion = (version: number): void => {
  if (version < 2 || version > wire.PROTOCOL_VERSION) {
    throw new MsgpackError('range', `operation not supported with protocol version ${version}`)
  }
}

/** The error string that precedes each response; empty on success. */
export const errorCodec = text()

export const writeResponse = (writer: Writer, response: Response): void => {
  errorCodec.write(writer, '')
  const common = { ...headerOf(response), term: response.term }
  switch (response.type) {
    case 'append-response':
      wire.appendResponse.write(writer, {
        ...common,
        lastLog: response.lastIndex,
        success: response.success,
        noRetryBackoff: response.noRetryBackoff,
        blank: response.blank,
        isReturning: response.isReturning,
      })
      return
    case 'heartbeat-response':
      wire.appendResponse.write(writer, {
        ...common,
        lastLog: response.lastIndex,
        success: response.success,
        noRetryBackoff: false,
        blank: response.blank,
        isReturning: response.isReturning,
      })
      return
    case 'vote-response':
      wire.voteResponse.write(writer, { ...common, granted: response.granted, peers: undefined })
      return
    case 'pre-vote-response':
      wire.preVoteResponse.write(writer, { ...common, granted: response.granted })
      return
    case 'snapshot-response':
      wire.snapshotResponse.write(writer, {
        ...EMPTY_HEADER,
        group: response.group,
        term: response.term,
        success: response.success,
      })
      return
    case 'timeout-now-response':
      wire.timeoutNow.write(writer, { ...EMPTY_HEADER, group: response.group })
      return
  }
}

/** Go leaves the header of InstallSnapshot and TimeoutNow responses empty (docs/internals/go/raft.md#messages). */
const EMPTY_HEADER = { addr: undefined, id: undefined, protocolVersion: 0 } as const

/** The codec for the response to `request`. It decodes to undefined if the peer sent only an error. */
export const responseReader = (request: Request): Codec<Response | undefined> => {
  const common = { id: request.id, from: request.to, to: request.from }
  switch (request.type) {
    case 'append':
      return readingResponse(wire.appendResponse, (message) => ({
        type: 'append-response',
        ...common,
        term: message.term,
        group: message.group,
        blank: message.blank,
        isReturning: message.isReturning,
        success: message.success,
        lastIndex: message.lastLog,
        noRetryBackoff: message.noRetryBackoff,
      }))
    case 'heartbeat':
      return readingResponse(wire.appendResponse, (message) => ({
        type: 'heartbeat-response',
        ...common,
        term: message.term,
        group: message.group,
        blank: message.blank,
        isReturning: message.isReturning,
        success: message.success,
        lastIndex: message.lastLog,
      }))
    case 'vote':
      return readingResponse(wire.voteResponse, ({ term, group, granted }) => ({
        type: 'vote-response',
        ...common,
        term,
        group,
        granted,
      }))
    case 'pre-vote':
      return readingResponse(wire.preVoteResponse, ({ term, group, granted }) => ({
        type: 'pre-vote-response',
        ...common,
        term,
        group,
        granted,
      }))
    case 'snapshot':
      return readingResponse(wire.snapshotResponse, ({ term, group, success }) => ({
        type: 'snapshot-response',
        ...common,
        term,
        group,
        success,
        index: request.meta.index,
      }))
    case 'timeout-now':
      return readingResponse(wire.timeoutNow, ({ group }) => ({
        type: 'timeout-now-response',
        ...common,
        term: 0,
        group,
      }))
  }
}

const readingResponse = <W>(inner: Codec<W>, decode: (message: W) => Response): Codec<Response | undefined> =>
  reading(nullable(inner), (message) => (message === undefined ? undefined : decode(message)))
