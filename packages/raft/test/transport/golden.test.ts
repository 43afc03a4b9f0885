import { readFileSync } from 'node:fs'
import { type Codec, int, MsgpackError, nullable, Reader, text, Writer } from '@cluster/msgpack'
import { describe, expect, test } from 'vitest'
import { type Entry, EntryType } from '../../src/core/types.ts'
import { configurationCodec } from '../../src/transport/configuration.ts'
import { requestReader, responseReader, writeRequest, writeResponse } from '../../src/transport/messages.ts'
import * as wire from '../../src/transport/wire.ts'

interface Vector {
  name: string
  types: string[]
  hex: string
  value: unknown
  canonicalHex?: string
}
const vectors = (file: string): Vector[] =>
  JSON.parse(readFileSync(new URL(`../golden/${file}.json`, import.meta.url), 'utf8'))

const codecs: Record<string, Codec<unknown>> = {
  u8: int(),
  error: text(),
  'raft.Log': wire.wireLog,
  'raft.AppendEntriesRequest': wire.appendRequestOf(wire.wireLog),
  'raft.AppendEntriesResponse': nullable(wire.appendResponse),
  'raft.RequestVoteRequest': wire.voteRequest,
  'raft.RequestVoteResponse': nullable(wire.voteResponse),
  'raft.RequestPreVoteRequest': wire.preVoteRequest,
  'raft.RequestPreVoteResponse': nullable(wire.preVoteResponse),
  'raft.TimeoutNowRequest': wire.timeoutNow,
  'raft.TimeoutNowResponse': nullable(wire.timeoutNow),
  'raft.InstallSnapshotRequest': wire.snapshotRequest,
  'raft.InstallSnapshotResponse': nullable(wire.snapshotResponse),
}

/** Extension fields that Go does not have. */
const none = { group: undefined, admits: undefined }

const textKeys = new Set(['Addr', 'ID', 'Leader', 'Candidate'])
const numberKeys = /Index|Term|LastLog|PrevLogEntry|Size|^Type$/
const nanos = (time: string): bigint => {
  const [whole = '', fraction = ''] = time.replace('Z', '').split('.')
  return BigInt(Date.parse(`${whole}Z`)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))
}

/**
 * Converts a value from the recordings of Go's messages to the form that the decoder returns. Keys that Go omitted stay
 * absent.
 */
const ours = (value: unknown, key = ''): unknown => {
  if (value === null) return undefined
  if (Array.isArray(value)) return value.map((item) => ours(item))
  if (typeof value === 'string' && numberKeys.test(key)) return Number(value)
  if (typeof value !== 'object') return value
  const { hex, time } = value as { hex?: string; time?: string }
  if (time !== undefined) return time
  if (hex !== undefined) {
    return textKeys.has(key) ? Buffer.from(hex, 'hex').toString() : new Uint8Array(Buffer.from(hex, 'hex'))
  }
  return Object.fromEntries(
    Object.entries(value).map(([k, v]) => [k === 'ID' ? 'id' : k[0]?.toLowerCase() + k.slice(1), ours(v, k)]),
  )
}

/** Converts decoded times to instants without a zone, as in the recordings. */
const shown = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(shown)
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
  return Object.fromEntries(
    Object.entries(value).map(([k, v]) => [
      k,
      k === 'appendedAt' ? ((v as wire.WireLog['appendedAt'])?.unixNanos ?? 'zero') : shown(v),
    ]),
  )
}
const instants = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(instants)
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
  return Object.fromEntries(
    Object.entries(value).map(([k, v]) => {
      if (k !== 'appendedAt') return [k, instants(v)]
      return [k, typeof v !== 'string' || v.startsWith('0001') ? 'zero' : nanos(v)]
    }),
  )
}

const bytesOf = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'))
/**
 * Names of recordings with numbers beyond the safe integer range. The decoder rejects such numbers rather than rounding
 * them. No real cluster reaches such indexes or terms.
 */
const TOO_LARGE = new Set(['log big index and term'])

describe('raft messages of Go peers', () => {
  for (const vector of vectors('raft')) {
    test(vector.name, () => {
      const writer = new Writer()
      let rest = bytesOf(vector.hex)
      const values = vector.types.length === 1 ? [vector.value] : (vector.value as unknown[])
      for (const [i, type] of vector.types.entries()) {
        const codec = codecs[type]
        if (codec === undefined) throw new Error(`no codec for ${type}`)
        if (TOO_LARGE.has(vector.name)) {
          expect(() => codec.decode(rest)).toThrow(expect.objectContaining({ code: 'range' }))
          return
        }
        const reader = new Reader(rest)
        const value = codec.read(reader)
        rest = rest.subarray(reader.offset)
        const expected = instants(ours(values[i]))
        if (typeof expected === 'object') expect(shown(value)).toMatchObject(expected as object)
        else expect(value).toBe(expected)
        codec.write(writer, value)
      }
      expect(rest.length).toBe(0)
      expect(Buffer.from(writer.take()).toString('hex')).toBe(vector.canonicalHex ?? vector.hex)
    })
  }
})

/** Names of recordings that no real peer would send. Real peers always write protocol version 3 and list all voters. */
const SYNTHETIC = new Set([
  'raft AppendEntries short addresses',
  'raft InstallSnapshot',
  'raft InstallSnapshot empty state',
  'raft InstallSnapshot 6 GB',
])

/** The peer that a recorded message claims to be from. */
const claimed = ({ value }: Vector): string => {
  const message = (value as { Addr?: { hex: string } | null }[])[1]
  return Buffer.from(message?.Addr?.hex ?? '', 'hex').toString()
}

describe('converting Go requests', () => {
  const requests = vectors('raft').filter(({ types }) => types[0] === 'u8')
  for (const vector of requests) {
    test(vector.name, () => {
      const ends = { from: claimed(vector), to: 'us' }
      const bytes = bytesOf(vector.hex)
      const codec = requestReader(bytes[0] ?? -1, ends, 7)
      const message = codec?.decode(bytes.subarray(1))
      if (message === undefined) throw new Error('not read')
      expect(message.request).toMatchObject({ ...ends, id: 7 })

      const writer = new Writer()
      writeRequest(writer, message.request, message.size)
      const again = writer.take()
      const entries = message.request.type === 'append' ? message.request.entries : []
      if (entries.length === 0 && !SYNTHETIC.has(vector.name))
        expect(Buffer.from(again).toString('hex')).toBe(vector.hex)
      // Compare the decoded messages rather than the bytes, because re-encoding drops the `AppendedAt` field of the
      // entries. Go only uses that field for metrics.
      expect(codec?.decode(again.subarray(1))).toEqual(message)
    })
  }
})

test('encodes each message with its own entries, regardless of the previous message', () => {
  const entryOf = (index: number): Entry => ({ index, term: 1, type: EntryType.command, data: Uint8Array.of(index) })
  const [a, b, c, d] = [entryOf(1), entryOf(2), entryOf(3), entryOf(4)]
  const other = entryOf(2)
  for (const entries of [[a, b], [a, b], [a, b, c], [b, c], [b, c, d], [other, c, d], [], [a], [a, b]]) {
    const writer = new Writer()
    const common = { id: 1, from: 'us', to: 'them', term: 1, prevIndex: 0, prevTerm: 0, commit: 0 }
    writeRequest(writer, { type: 'append', ...common, entries })
    const read = requestReader(0, { from: 'us', to: 'them' }, 1)?.decode(writer.take().subarray(1))
    const sent = read?.request.type === 'append' ? read.request.entries : undefined
    // An empty append at the start of the log decodes as a heartbeat.
    if (entries.length > 0) expect(sent).toEqual(entries)
  }
})

test('a noop keeps its data, which holds the group ID', () => {
  const entry: Entry = { index: 2, term: 2, type: EntryType.noop, data: new TextEncoder().encode('ab'.repeat(16)) }
  expect(wire.entryCodec.decode(wire.entryCodec.encode(entry))).toEqual(entry)
})

test('entries retain the message buffer only if they make up most of it', () => {
  const appendOf = (extensions: number) => {
    const log = { index: 1, term: 1, type: EntryType.command, data: new Uint8Array(300), appendedAt: undefined }
    const header = { addr: 'them', id: 'them', protocolVersion: 3, term: 1, leader: 'them' }
    const places = { prevLogEntry: 1, prevLogTerm: 1, leaderCommitIndex: 0 }
    const entries = [{ ...log, extensions: new Uint8Array(extensions) }]
    // Copy into a separate buffer, as if received from the network.
    const bytes = new Uint8Array(wire.appendRequestOf(wire.wireLog).encode({ ...header, ...places, ...none, entries }))
    const read = requestReader(0, { from: 'them', to: 'us' }, 1)?.decode(bytes)
    if (read?.request.type !== 'append') throw new Error('no append')
    return { bytes, kept: read.request.entries[0]?.data }
  }
  const usual = appendOf(0)
  expect(usual.kept?.buffer).toBe(usual.bytes.buffer)
  expect(appendOf(100_000).kept?.buffer.byteLength).toBe(300)
})

describe('converting Go responses', () => {
  const types = {
    'raft.AppendEntriesResponse': 'append',
    'raft.RequestVoteResponse': 'vote',
    'raft.RequestPreVoteResponse': 'pre-vote',
    'raft.TimeoutNowResponse': 'timeout-now',
    'raft.InstallSnapshotResponse': 'snapshot',
  } as const
  const answers = vectors('raft').filter(({ types }) => types[0] === 'error')
  for (const vector of answers) {
    test(vector.name, () => {
      const bytes = bytesOf(vector.hex)
      const reader = new Reader(bytes)
      const error = text().read(reader)
      const peer = claimed(vector)
      const meta = { index: 5, term: 1, configuration: { servers: [] }, configurationIndex: 1 }
      const request = {
        id: 7,
        from: 'us',
        to: peer,
        term: 3,
        meta,
        entries: [],
        prevIndex: 0,
        prevTerm: 0,
        commit: 0,
        lastIndex: 0,
        lastTerm: 0,
        leadershipTransfer: false,
        type: types[vector.types[1] as keyof typeof types],
      }
      const response = responseReader(request).read(reader)
      expect(reader.remaining).toBe(0)
      if (response === undefined) {
        expect(error).not.toBe('')
        return
      }
      expect(response).toMatchObject({ id: 7, from: peer, to: 'us' })
      if (error !== '') return
      const writer = new Writer()
      writeResponse(writer, response)
      expect(Buffer.from(writer.take()).toString('hex')).toBe(vector.hex)
    })
  }
})

describe('configurations of Go peers', () => {
  const lossy = new Set(['config voter, non-voter, staging', 'config no servers nil', 'config seventeen short servers'])
  for (const vector of vectors('config')) {
    test(vector.name, () => {
      const configuration = configurationCodec.decode(bytesOf(vector.hex))
      const { Servers } = vector.value as { Servers: { ID: string; Suffrage: number }[] | null }
      expect(configuration.servers).toEqual(
        (Servers ?? []).map(({ ID, Suffrage }) => ({ id: ID, suffrage: Suffrage === 0 ? 'voter' : 'non-voter' })),
      )
      // These recordings change when they are decoded and encoded again. In a real cluster no server has Go's `staging`
      // role, and each server's address equals its ID.
      if (lossy.has(vector.name)) return
      const again = configurationCodec.encode(configuration)
      expect(Buffer.from(again).toString('hex')).toBe(vector.canonicalHex ?? vector.hex)
    })
  }
})

describe('rejects', () => {
  const heartbeat = vectors('raft').find(({ name }) => name === 'raft AppendEntries heartbeat')
  if (heartbeat === undefined) throw new Error('no heartbeat recorded')

  test("a sender that differs from the connection's peer", () => {
    const codec = requestReader(0, { from: 'mallory', to: 'us' }, 1)
    expect(() => codec?.decode(bytesOf(heartbeat.hex).subarray(1))).toThrow(
      /claims to be from 12D3KooW.* came from mallory/,
    )
  })

  test('an unknown request type', () => {
    expect(requestReader(5, { from: 'a', to: 'b' }, 1)).toBeUndefined()
  })

  test('entries of a type that no cluster writes', () => {
    const log = { index: 1, term: 1, type: 2, data: undefined, extensions: undefined, appendedAt: undefined }
    const bytes = wire.appendRequestOf(wire.wireLog).encode({
      addr: 'a',
      id: 'a',
      protocolVersion: 3,
      term: 1,
      leader: 'a',
      prevLogEntry: 0,
      prevLogTerm: 0,
      leaderCommitIndex: 0,
      entries: [log],
      ...none,
    })
    expect(() => requestReader(0, { from: 'a', to: 'b' }, 1)?.decode(bytes)).toThrow(MsgpackError)
  })
})
