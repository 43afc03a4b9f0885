import { SeededRandom } from '@cluster/testkit-base'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { describe, expect, test } from 'vitest'
import { canonicalCid } from '../../src/forms/cid.ts'

const SEEDS = [1, 2, 3]
const digestOf = (bytes: Uint8Array) => Digest.create(0x12, bytes)
const same = (byte: number) => digestOf(new Uint8Array(32).fill(byte))

/** The reference result from multiformats: the canonical form, or undefined if the string is not a CID. */
const reference = (text: string): string | undefined => {
  try {
    return CID.decode(CID.parse(text).bytes).toString()
  } catch {
    return undefined
  }
}

const fastPath = (text: string): string | undefined => {
  try {
    return canonicalCid(text)
  } catch {
    return undefined
  }
}

describe('common CIDs', () => {
  test.each(SEEDS)('are distinguished from lookalikes, seed %d', (seed) => {
    const random = new SeededRandom(seed)
    const bytes = () => Uint8Array.from({ length: 32 }, () => random.int(0, 255))
    for (let i = 0; i < 500; i++) {
      const digest = digestOf(bytes())
      for (const cid of [CID.createV0(digest), CID.createV1(0x55, digest), CID.createV1(0x70, digest)]) {
        const text = cid.toString()
        expect(fastPath(text)).toBe(text)
        const at = random.int(0, text.length - 1)
        const other = 'abcdefgz234567890QmXYl1IO'.charAt(random.int(0, 24))
        const changed = text.slice(0, at) + other + text.slice(at + 1)
        // Changing the first character selects another base, which is tested separately.
        if (at > 0) expect([changed, fastPath(changed)]).toEqual([changed, reference(changed)])
      }
    }
  })

  test('cover the range from the smallest to the largest digest', () => {
    for (const digest of [same(0), same(255)]) {
      const text = CID.createV0(digest).toString()
      expect(fastPath(text)).toBe(text)
    }
    const [first, last] = [same(0), same(255)].map(({ bytes }) => bytes)
    const beside = (bytes: Uint8Array | undefined, by: bigint): string => {
      const value = BigInt(`0x${Buffer.from(bytes ?? []).toString('hex')}`) + by
      return base58btc.baseEncode(Buffer.from(value.toString(16).padStart(68, '0'), 'hex'))
    }
    expect([beside(first, -1n), beside(last, 1n)].map(fastPath)).toEqual([undefined, undefined])
  })
})
