import { type Pin, pinOf, storedPinJson } from '@cluster/interface'
import { cidFromBytes } from '@cluster/runtime/forms'
import { describe, expect, test } from 'vitest'
import { asStored, decodePinRecord, encodePinRecord } from '../src/pin-record.ts'
import { pinFromJson } from '../src/read-pin-json.ts'
import { fromHex, toHex, vectors } from './golden-vectors.ts'

const C1 = 'QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq'
const goJson = (pin: Pin): unknown => JSON.parse(storedPinJson(pin))

describe('pin records', () => {
  for (const vector of vectors('pinpb')) {
    // The CID comes from the key under which a record is stored, regardless of the CID inside the record.
    const cid = (vector.value as { cid: string | null }).cid ?? C1

    test(`${vector.name}: decodes to what Go reads`, () => {
      const pin = decodePinRecord(fromHex(vector.hex), cid)
      expect({ ...(goJson(pin) as object), cid }).toEqual({ ...(vector.value as object), cid })
    })

    if (vector.decodeOnly !== true) {
      test(`${vector.name}: encodes to Go's bytes`, () => {
        expect(toHex(encodePinRecord(decodePinRecord(fromHex(vector.hex), cid)))).toBe(vector.hex)
      })
    }

    if (vector.input !== undefined) {
      test(`${vector.name}: encodes the submitted pin to Go's bytes`, () => {
        const pin = pinFromJson(vector.input)
        expect(toHex(encodePinRecord(pin))).toBe(vector.hex)
        expect(decodePinRecord(encodePinRecord(pin), cid)).toEqual(asStored(pin))
      })
    }
  }

  test('metadata is sorted by the bytes of its keys, as Go does', () => {
    const pin = pinOf(C1, { metadata: { '\u{1f600}': 'emoji', '￿': 'last of the plane', a: '' } })
    const keys = Object.keys(decodePinRecord(encodePinRecord(pin), C1).metadata)
    expect(keys).toEqual(['a', '￿', '\u{1f600}'])
  })

  test('treats the metadata key __proto__ as an ordinary key', () => {
    const metadata = JSON.parse('{"__proto__":"x"}') as Record<string, string>
    const pin = decodePinRecord(encodePinRecord(pinOf(C1, { metadata })), C1)
    expect(Object.entries(pin.metadata)).toEqual([['__proto__', 'x']])
    expect(Object.getPrototypeOf(pin.metadata)).toBe(Object.prototype)
  })

  test('times before 1970 round-trip', () => {
    const pin = pinOf(C1, { expireAt: -1_500_000_000n })
    expect(decodePinRecord(encodePinRecord(pin), C1).expireAt).toBe(-2_000_000_000n)
    expect(asStored(pin).expireAt).toBe(-2_000_000_000n)
  })

  test('64-bit values of every length round-trip, including seconds after January 2038', () => {
    for (let bits = 1n; bits < 64n; bits++) {
      for (const shardSize of [(1n << bits) - 1n, 1n << bits, (1n << bits) + 1n]) {
        const bytes = encodePinRecord(pinOf(C1, { shardSize }))
        expect(decodePinRecord(bytes, C1), `${shardSize}`).toMatchObject({ shardSize })
      }
    }
    const expireAt = 4_102_444_800n * 1_000_000_000n
    expect(toHex(encodePinRecord(pinOf(C1, { expireAt })))).toContain('4080ae99a40f')
    expect(decodePinRecord(encodePinRecord(pinOf(C1, { expireAt })), C1)).toMatchObject({ expireAt })
  })

  test('a record truncated anywhere in its last field is rejected', () => {
    const bytes = encodePinRecord(pinOf(C1, { name: 'a name', origins: [] }))
    for (let end = bytes.length - 1; end > bytes.length - 8; end--) {
      expect(() => decodePinRecord(bytes.subarray(0, end), C1), `cut at ${end}`).toThrow()
    }
  })

  test('a key that is not a CID is rejected', () => {
    expect(() => cidFromBytes(fromHex('010203'))).toThrow()
  })
})
