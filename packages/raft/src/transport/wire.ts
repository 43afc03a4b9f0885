import {
  array,
  binaryTime,
  bool,
  bytes,
  bytesView,
  type Codec,
  type CodecOf,
  field,
  int,
  mapped,
  nullable,
  own,
  struct,
  text,
  uint,
} from '@cluster/msgpack'
import { type Entry, EntryType } from '../core/types.ts'
import { configurationCodec } from './configuration.ts'

/** Version 3 of hashicorp/raft, the only one that cluster peers speak. */
export const PROTOCOL_VERSION = 3
export const SNAPSHOT_VERSION = 1

/** The type byte that precedes each request on the wire. */
export const RpcType = { append: 0, vote: 1, snapshot: 2, timeoutNow: 3, preVote: 4 } as const

/** Maximum entries per request. Go sends at most 64 by default. */
const ENTRIES_MAX = 4_096

/**
 * The codec for a peer ID, which is sent as the bytes of its base58 text. The value is nil if a Go peer leaves the
 * header empty.
 */
const peer = (): Codec<string | undefined> => nullable(text())

const header = {
  addr: field('Addr', peer()),
  id: field('ID', peer()),
  protocolVersion: field('ProtocolVersion', int()),
  /** The sender's group ID. An extension that Go peers ignore. */
  group: own('XGroup', nullable(text())),
}
const term = { term: field('Term', uint()) }

/** Extra response fields for readmitting a server that lost its log. Go peers do not have them. */
const memory = { blank: own('XBlank', nullable(uint())), isReturning: own('XReturning', nullable(bool())) }
const admission = nullable(
  struct('hashicorp', {
    life: field('Life', uint()),
    since: field('Since', uint()),
    group: field('Group', nullable(text())),
  }),
)
const lastLog = { lastLogIndex: field('LastLogIndex', uint()), lastLogTerm: field('LastLogTerm', uint()) }

/**
 * A log entry on the wire. Go peers only use `appendedAt` for metrics. After decoding, `data` is a view into the
 * message buffer.
 */
export const wireLog = struct('hashicorp', {
  index: field('Index', uint()),
  term: field('Term', uint()),
  type: field('Type', uint()),
  data: field('Data', nullable(bytesView())),
  extensions: field('Extensions', nullable(bytes())),
  appendedAt: field('AppendedAt', binaryTime()),
})
export type WireLog = CodecOf<typeof wireLog>

const ENTRY_TYPES: ReadonlySet<number> = new Set(Object.values(EntryType))
const isEntryType = (type: number): type is EntryType => ENTRY_TYPES.has(type)

const entryOf = ({ index, term, type, data }: WireLog): Entry => {
  if (!isEntryType(type)) throw new Error(`entry ${index} has the unknown type ${type}`)
  const content = data ?? new Uint8Array(0)
  if (type !== EntryType.configuration) return { index, term, type, data: content }
  return { index, term, type, data: new Uint8Array(0), configuration: configurationCodec.decode(content) }
}

const dataOf = ({ type, data, configuration }: Entry): Uint8Array | undefined => {
  if (configuration !== undefined) return configurationCodec.encode(configuration)
  // The noop that starts a term is empty, unless it carries the group ID.
  return type === EntryType.command || data.length > 0 ? data : undefined
}

const logOf = (entry: Entry): WireLog => ({
  index: entry.index,
  term: entry.term,
  type: entry.type,
  data: dataOf(entry),
  extensions: undefined,
  appendedAt: undefined,
})

export const entryCodec: Codec<Entry> = mapped(wireLog, entryOf, logOf)

/**
 * Caches the last encoded entry list, since a leader usually sends the same list to all followers. Two lists with the
 * same first and last entry are identical (Raft paper 5.3), and entries are immutable.
 */
const encodedOnce = <E>(inner: Codec<readonly E[]>): Codec<readonly E[]> => {
  let last: { readonly first: E | undefined; readonly end: E | undefined; readonly count: number } | undefined
  let encoded = new Uint8Array(0)
  return {
    ...inner,
    write: (writer, entries) => {
      const [first] = entries
      const end = entries.at(-1)
      if (last?.first !== first || last?.end !== end || last?.count !== entries.length) {
        encoded = inner.encode(entries)
        last = { first, end, count: entries.length }
      }
      writer.verbatim(encoded)
    },
  }
}

/** The AppendEntries codec, with a caller-supplied codec for the entries. */
export const appendRequestOf = <E>(entry: Codec<E>) =>
  struct('hashicorp', {
    ...header,
    ...term,
    leader: field('Leader', peer()),
    prevLogEntry: field('PrevLogEntry', uint()),
    prevLogTerm: field('PrevLogTerm', uint()),
    entries: field('Entries', nullable(encodedOnce(array(entry, { maxLength: ENTRIES_MAX })))),
    leaderCommitIndex: field('LeaderCommitIndex', uint()),
    admits: own('XAdmits', admission),
  })

export const appendRequest = appendRequestOf(entryCodec)
export type WireAppendRequest = CodecOf<typeof appendRequest>

export const appendResponse = struct('hashicorp', {
  ...header,
  ...term,
  lastLog: field('LastLog', uint()),
  success: field('Success', bool()),
  noRetryBackoff: field('NoRetryBackoff', bool()),
  ...memory,
})

export const voteRequest = struct('hashicorp', {
  ...header,
  ...term,
  ...lastLog,
  candidate: field('Candidate', peer()),
  leadershipTransfer: field('LeadershipTransfer', bool()),
})

export const voteResponse = struct('hashicorp', {
  ...header,
  ...term,
  granted: field('Granted', bool()),
  peers: field('Peers', nullable(bytes())),
})

export const preVoteRequest = struct('hashicorp', { ...header, ...term, ...lastLog })

export const preVoteResponse = struct('hashicorp', { ...header, ...term, granted: field('Granted', bool()) })

export const snapshotRequest = struct('hashicorp', {
  ...header,
  ...term,
  ...lastLog,
  leader: field('Leader', peer()),
  peers: field('Peers', nullable(bytes())),
  configuration: field('Configuration', nullable(bytes())),
  configurationIndex: field('ConfigurationIndex', uint()),
  size: field('Size', int()),
  snapshotVersion: field('SnapshotVersion', int()),
})
export type WireSnapshotRequest = CodecOf<typeof snapshotRequest>

export const snapshotResponse = struct('hashicorp', { ...header, ...term, success: field('Success', bool()) })

export const timeoutNow = struct('hashicorp', header)
