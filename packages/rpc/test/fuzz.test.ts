import { readFileSync } from 'node:fs'
import { array, type Codec, Decoder, ignored, MsgpackError, Reader } from '@cluster/msgpack'
import { SeededRandom, sizeOf, withDamagedTail } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { responseCodec, serviceIdCodec } from '../src/header.ts'
import { clusterMethods, metricCodec, multiaddr, peerId, requiredCid } from '../src/index.ts'

const values = function* (bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length;) {
    const reader = new Reader(bytes, at)
    ignored().read(reader)
    yield bytes.subarray(at, reader.offset)
    at = reader.offset
  }
}

/** Every value that Go peers have written in the recordings. */
const recorded = ['gorpc-requests', 'gorpc-replies', 'gorpc-errors', 'metric'].flatMap((file) => {
  const vectors: { hex: string }[] = JSON.parse(readFileSync(new URL(`golden/${file}.json`, import.meta.url), 'utf8'))
  return vectors.flatMap(({ hex }) => [...values(new Uint8Array(Buffer.from(hex, 'hex')))])
})

const canRead = (codec: Codec<unknown>, bytes: Uint8Array): boolean => {
  try {
    codec.decode(bytes)
    return true
  } catch {
    return false
  }
}

/** Every codec that decodes network input, by name. */
const codecs: [name: string, Codec<unknown>][] = [
  ['the header of a call', serviceIdCodec],
  ['the header of a reply', responseCodec],
  ['a metric', metricCodec],
  ...Object.entries(clusterMethods).flatMap(([name, method]): [string, Codec<unknown>][] =>
    method.kind === 'closed'
      ? []
      : [
          [`the argument of ${name}`, method.arg],
          [`the reply of ${name}`, method.reply],
        ],
  ),
]

const SEEDS = 150
/** Maximum size of one value in these tests. */
const VALUE_MAX = 100_000
/**
 * Limits how much larger a decoded value may be than its encoding. Values grow because decoding creates a named field
 * even for an omitted key or a 4-byte timestamp.
 */
const ROOM = 1_000
const BUFFERS_MAX = 64 << 20

describe('corrupt messages of Go peers either fail to decode or decode to bounded values', () => {
  test.each(codecs)('%s', (_, codec) => {
    const valid = recorded.filter((bytes) => canRead(codec, bytes))
    expect(valid.length).toBeGreaterThan(0)
    const before = process.memoryUsage().arrayBuffers
    for (let seed = 1; seed <= SEEDS; seed++) {
      const random = new SeededRandom(seed)
      const bytes = withDamagedTail(random, random.pick(valid), recorded)
      const decoder = new Decoder({ maxValueBytes: VALUE_MAX })
      try {
        for (let at = 0; at < bytes.length;) {
          const end = Math.min(bytes.length, at + random.int(1, 50))
          decoder.push(bytes.subarray(at, end))
          at = end
          while (decoder.buffered > 0 && decoder.hasValue()) {
            const value = decoder.read(codec)
            expect(sizeOf(value), `seed ${seed}`).toBeLessThan(ROOM + 20 * bytes.length)
          }
        }
      } catch (err) {
        if (!(err instanceof MsgpackError)) throw new Error(`seed ${seed}`, { cause: err })
      }
      expect(process.memoryUsage().arrayBuffers - before, `seed ${seed}`).toBeLessThan(BUFFERS_MAX)
    }
  })
})

describe('well-formed but oversized ids and addresses', () => {
  const varint = (n: number): number[] => (n < 128 ? [n] : [(n & 127) | 128, ...varint(n >>> 7)])
  const raw = (bytes: Uint8Array): Uint8Array =>
    Buffer.concat([Uint8Array.of(0xdb, 0, bytes.length >> 16, (bytes.length >> 8) & 255, bytes.length & 255), bytes])
  /** Builds an identity multihash, which may have any length. A peer id uses this multihash to inline its key. */
  const multihash = (length: number) => Buffer.concat([Uint8Array.of(0, ...varint(length)), Buffer.alloc(length, 7)])
  const forms: [name: string, Codec<unknown>, (length: number) => Uint8Array, longest: number][] = [
    ['peer id', peerId(), multihash, 120],
    ['CID', requiredCid(), (length) => Buffer.concat([Uint8Array.of(1, 0x55), multihash(length)]), 1_000],
    [
      'multiaddress',
      multiaddr(),
      (length) => {
        const id = multihash(length)
        return Buffer.concat([Uint8Array.of(...varint(421), ...varint(id.length)), id])
      },
      1_000,
    ],
  ]

  test.each(forms)('an oversized %s is rejected quickly', (_, codec, make, longest) => {
    expect(codec.decode(raw(make(40)))).toBeTypeOf('string')
    expect(codec.decode(raw(make(longest)))).toBeTypeOf('string')
    for (const length of [longest + 100, 60_000, 900_000]) {
      expect(() => codec.decode(raw(make(length)))).toThrow(MsgpackError)
    }
    expect(() => array(codec).decode(Buffer.concat([Uint8Array.of(0x91), raw(make(60_000))]))).toThrow(MsgpackError)
  })
})
