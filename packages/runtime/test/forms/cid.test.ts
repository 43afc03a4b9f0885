import { SeededRandom } from '@cluster/testkit-base'
import { base32upper } from 'multiformats/bases/base32'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { describe, expect, test } from 'vitest'
import { canonicalCid, cidFromBytes, cidToBytes, fromSnapshotKey, snapshotKey } from '../../src/forms/cid.ts'
import { decodeCid, parseCid } from '../../src/forms/read-cid.ts'

/** The result of `run`, or 'refused' if it throws. */
const outcome = <T>(run: () => T): T | 'refused' => {
  try {
    return run()
  } catch {
    return 'refused'
  }
}

describe('CID conversions match the multiformats library', () => {
  const random = new SeededRandom(20_260_101)

  test('v0, also with digests that begin with zeros', () => {
    for (let i = 0; i < 2_000; i++) {
      const digest = random.bytes(32)
      digest.fill(i % 5 === 0 ? 255 : 0, 0, i % 33)
      const cid = CID.createV0(create(0x12, digest))
      expect(cidFromBytes(cid.bytes)).toBe(cid.toString())
      expect(Buffer.from(cidToBytes(cid.toString()))).toEqual(Buffer.from(cid.bytes))
    }
  })

  test('v1 with any codec, hash function and digest length', () => {
    for (let i = 0; i < 2_000; i++) {
      const codec = random.pick([0, 0x55, 0x70, 0x71, 0x129, 0x300000, 0xfffffff])
      const cid = CID.createV1(codec, create(random.pick([0, 0x12, 0x1b, 0xb220]), random.bytes(random.int(0, 130))))
      expect(cidFromBytes(cid.bytes)).toBe(cid.toString())
      expect(Buffer.from(cidToBytes(cid.toString()))).toEqual(Buffer.from(cid.bytes))
    }
  })

  test('a decoded or parsed CID has the same parts', () => {
    for (let i = 0; i < 2_000; i++) {
      const multihash = create(random.pick([0x12, 0x12, 0x1b]), random.bytes(random.pick([20, 32, 32, 33])))
      const v1 = CID.createV1(random.pick([0, 0x55, 0x70, 0x71, 0x129]), multihash)
      for (const cid of [v1, CID.createV0(create(0x12, random.bytes(32)))]) {
        expect(decodeCid(Uint8Array.from(cid.bytes))).toStrictEqual(CID.decode(cid.bytes))
        expect(parseCid(cid.toString())).toStrictEqual(CID.decode(cid.bytes))
      }
    }
  })

  test('corrupt bytes have the same outcome', () => {
    const seeds = [CID.createV0(create(0x12, random.bytes(32))), CID.createV1(0x55, create(0x12, random.bytes(32)))]
    for (let i = 0; i < 4_000; i++) {
      const bytes = Uint8Array.from(random.pick(seeds).bytes)
      bytes[random.int(0, 4)] = random.int(0, 255)
      const cut = bytes.subarray(0, random.chance(0.3) ? random.int(0, bytes.length) : bytes.length)
      expect(
        outcome(() => cidFromBytes(cut)),
        Buffer.from(cut).toString('hex'),
      ).toBe(outcome(() => CID.decode(cut).toString()))
      expect(outcome(() => decodeCid(cut))).toStrictEqual(outcome(() => CID.decode(cut)))
    }
  })

  test('corrupt strings have the same outcome', () => {
    const seeds = [CID.createV0(create(0x12, random.bytes(32))), CID.createV1(0x55, create(0x12, random.bytes(32)))]
    for (let i = 0; i < 4_000; i++) {
      const text = random.pick(seeds).toString()
      const at = random.chance(0.5) ? text.length - 1 : random.int(0, text.length)
      const damaged =
        text.slice(0, at) + String.fromCharCode(random.int(33, 255)) + text.slice(random.pick([at, at + 1]))
      const ours = outcome(() => Buffer.from(cidToBytes(damaged)).toString('hex'))
      expect(ours, damaged).toBe(outcome(() => Buffer.from(CID.parse(damaged).bytes).toString('hex')))
    }
  })

  test('other bases are read too', () => {
    const cid = CID.createV1(0x55, create(0x12, random.bytes(32)))
    expect(Buffer.from(cidToBytes(cid.toString(base58btc)))).toEqual(Buffer.from(cid.bytes))
    expect(canonicalCid(cid.toString(base58btc))).toBe(cid.toString())
    expect(canonicalCid(cid.toString())).toBe(cid.toString())
    expect(() => canonicalCid('')).toThrow()
    expect(() => canonicalCid(`${cid}!`)).toThrow()
  })

  test('snapshot keys', () => {
    for (let size = 0; size < 70; size++) {
      const bytes = random.bytes(size)
      expect(Buffer.from(snapshotKey(bytes)).toString()).toBe(base32upper.baseEncode(bytes))
      expect(Buffer.from(fromSnapshotKey(Buffer.from(snapshotKey(bytes)).toString()))).toEqual(Buffer.from(bytes))
    }
    for (const text of ['a', 'A', 'AB1', 'AAAAAAAAé']) expect(() => fromSnapshotKey(text), text).toThrow(SyntaxError)
  })
})
