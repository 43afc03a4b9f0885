import { readFileSync } from 'node:fs'
import {
  array,
  bool,
  bytes,
  type Codec,
  empty,
  float64,
  int,
  int64,
  MsgpackError,
  nullable,
  Reader,
  record,
  text,
  uint64,
} from '@cluster/msgpack'
import { describe, expect, test } from 'vitest'
import { blockCodec, repoGcCodec, repoStatCodec, versionCodec } from '../src/cluster-types.ts'
import { responseCodec, serviceIdCodec } from '../src/header.ts'
import { maybePeerId, metricCodec, multiaddr, peerInfoCodec, pinCodec, pinInfoCodec, time } from '../src/index.ts'
import { maybeCid } from '../src/scalars.ts'
import { localTypes } from './local-types.ts'

interface Vector {
  name: string
  types: string[]
  hex: string
  value: unknown
  canonicalHex?: string
  reject?: boolean
}
const vectors = (file: string): Vector[] =>
  JSON.parse(readFileSync(new URL(`golden/${file}.json`, import.meta.url), 'utf8'))

const codecs: Record<string, Codec<unknown>> = {
  ...localTypes,
  'rpc.ServiceID': serviceIdCodec,
  'rpc.Response': responseCodec,
  'api.ID': peerInfoCodec,
  'api.IPFSRepoStat': repoStatCodec,
  'api.Metric': metricCodec,
  'api.NodeWithMeta': blockCodec,
  'api.Pin': pinCodec,
  'api.PinInfo': pinInfoCodec,
  'api.RepoGC': repoGcCodec,
  'api.Version': versionCodec,
  'struct{}': empty(),
  '[]peer': array(maybePeerId()),
  '[]string': array(text()),
  bool: bool(),
  bytes: nullable(bytes()),
  cid: maybeCid(),
  float64: float64(),
  int: int(),
  int64: int64(),
  maddr: multiaddr(),
  map: record(text()),
  peer: maybePeerId(),
  string: text(),
  time: time(),
  uint64: uint64(),
}

const nanos = (time: string): bigint => {
  const [whole = '', fraction = ''] = time.replace('Z', '').split('.')
  return BigInt(Date.parse(`${whole}Z`)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))
}

/** The non-empty strings and numbers of a recorded value, ignoring key names. */
const leavesOf = (value: unknown): unknown[] => {
  if (value === null || value === undefined || value === '' || value === 0 || value === false || value === '0')
    return []
  if (Array.isArray(value)) return value.flatMap(leavesOf)
  if (typeof value !== 'object') return [String(value)]
  const { hex, peer, cid, maddr, time } = value as Record<string, string | undefined>
  if (time !== undefined) return leavesOf(String(nanos(time)))
  const scalar = peer ?? cid ?? maddr ?? hex
  if (scalar !== undefined) return scalar === '' ? [] : [scalar]
  return Object.values(value).flatMap(leavesOf)
}

/** Like `leavesOf`, for a decoded value. */
const leavesOfOurs = (value: unknown): unknown[] => {
  if (value === undefined || value === '' || value === '0' || value === 0 || value === 0n || value === false) return []
  if (value instanceof Uint8Array) return value.length === 0 ? [] : [Buffer.from(value).toString('hex')]
  if (value instanceof Map) return [...value.values()].flatMap(leavesOfOurs)
  if (Array.isArray(value)) return value.flatMap(leavesOfOurs)
  if (value === 'recursive') return []
  if (value === 'direct') return ['1']
  if (typeof value !== 'object' || value === null) return [String(value)]
  return Object.values(value).flatMap(leavesOfOurs)
}

/**
 * Whether a recorded value contains no empty strings, lists or maps. Go writes such empty values, although they could
 * be omitted.
 */
const isSparse = (value: unknown): boolean => {
  if (value === '' || (Array.isArray(value) && value.length === 0)) return false
  if (typeof value !== 'object' || value === null) return true
  if ('hex' in value) return value.hex !== ''
  return Object.values(value).every(isSparse)
}
/** Whether a recorded value contains a nil struct, list or map, which this package writes as an empty one. */
const hasNil = (value: unknown): boolean =>
  value === null || (typeof value === 'object' && value !== undefined && Object.values(value ?? {}).some(hasNil))
const SCALARS = new Set(['cid', 'time'])
const isExact = ({ value, types }: Vector): boolean =>
  SCALARS.has(types[0] ?? '') || types[0] === 'string' || (isSparse(value) && !hasNil(value))

const decodeAll = (vector: Vector): { values: unknown[]; again: string } => {
  let rest = new Uint8Array(Buffer.from(vector.hex, 'hex'))
  const values: unknown[] = []
  let again = ''
  for (const type of vector.types) {
    const codec = codecs[type]
    if (codec === undefined) throw new Error(`no codec for ${type}`)
    const reader = new Reader(rest)
    const value = codec.read(reader)
    values.push(value)
    again += Buffer.from(codec.encode(value)).toString('hex')
    rest = rest.subarray(reader.offset)
  }
  if (rest.length > 0) throw new MsgpackError('trailing', 'bytes are left over')
  return { values, again }
}

for (const file of ['gorpc-scalars', 'gorpc-decode', 'gorpc-requests', 'gorpc-replies', 'gorpc-errors', 'metric']) {
  describe(`${file} of Go peers`, () => {
    for (const vector of vectors(file)) {
      test(vector.name, () => {
        if (vector.reject) {
          expect(() => decodeAll(vector)).toThrow(MsgpackError)
          return
        }
        const { values, again } = decodeAll(vector)
        const recorded = vector.types.length === 1 ? [vector.value] : (vector.value as unknown[])
        expect(values.flatMap(leavesOfOurs).sort()).toEqual(recorded.flatMap(leavesOf).sort())
        expect(decodeAll({ ...vector, hex: again }).values).toEqual(values)
        if (isExact(vector)) expect(again).toBe(vector.canonicalHex ?? vector.hex)
      })
    }
  })
}
