import { type Pin, PinType, pinOf } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { decodePinRecord } from '../src/pin-record.ts'
import { PinTextReader } from '../src/pin-text.ts'

const A = 'QmYwAPJzv5CZsnA625s3Xf2nemtYgPpHdWEz79ojWnPbdG'
const B = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const PEER = '12D3KooWFBFCDQzAkQSwPZLV883pKdsmb6urQ3sMjfJHUxn5GCVv'

const pinsOf = (text: string): readonly Pin[] => {
  const reader = new PinTextReader({ file: 'export' })
  return [...reader.read(Buffer.from(text)), ...reader.end()].map((record) => decodePinRecord(record))
}

/**
 * Formats pins as an indented JSON array, like the `exportState` function of old Go releases. The pin types are those
 * of api/types.go.
 */
const exported = (pins: readonly object[]): string => `${JSON.stringify(pins, undefined, 4)}\n`

describe('a state export of a Go release', () => {
  it.each<readonly [string, string, readonly Pin[]]>([
    [
      'before 0.3.2',
      exported([
        { cid: A, allocations: [], replication_factor: -1 },
        { cid: B, allocations: [PEER], replication_factor: 2 },
        { cid: A, allocations: [], everywhere: true, replication_factor: 0 },
      ]),
      [
        pinOf(A, { replicationFactorMin: -1, replicationFactorMax: -1 }),
        { ...pinOf(B, { replicationFactorMin: 2, replicationFactorMax: 2 }), allocations: [PEER] },
        pinOf(A, { replicationFactorMin: -1, replicationFactorMax: -1 }),
      ],
    ],
    [
      'before 0.5',
      exported([
        { cid: A, name: 'a', allocations: [], replication_factor_min: 1, replication_factor_max: 2, recursive: true },
      ]),
      [pinOf(A, { name: 'a', replicationFactorMin: 1, replicationFactorMax: 2 })],
    ],
    [
      'before 0.10',
      exported([
        {
          replication_factor_min: -1,
          replication_factor_max: -1,
          name: '',
          shard_size: 0,
          cid: A,
          type: 2,
          allocations: [],
          max_depth: -1,
          reference: '',
        },
        {
          replication_factor_min: -1,
          replication_factor_max: -1,
          name: '',
          shard_size: 5,
          cid: A,
          type: 4,
          allocations: [],
          max_depth: 0,
          reference: B,
        },
      ]),
      [
        pinOf(A, { replicationFactorMin: -1, replicationFactorMax: -1 }),
        {
          ...pinOf(A, { replicationFactorMin: -1, replicationFactorMax: -1, shardSize: 5n, mode: 'direct' }),
          type: PinType.meta,
          reference: B,
        },
      ],
    ],
    [
      'before 1.0',
      `${JSON.stringify({
        replication_factor_min: 2,
        replication_factor_max: 3,
        name: 'a',
        mode: 'recursive',
        shard_size: 0,
        user_allocations: null,
        expire_at: '0001-01-01T00:00:00Z',
        metadata: null,
        pin_update: null,
        origins: [],
        cid: { '/': B },
        type: 2,
        allocations: [PEER],
        max_depth: -1,
        reference: { '/': A },
      })}\n`,
      [
        {
          ...pinOf(B, { name: 'a', replicationFactorMin: 2, replicationFactorMax: 3 }),
          allocations: [PEER],
          reference: A,
        },
      ],
    ],
  ])('%s is read', (_release, text, pins) => {
    expect(pinsOf(text)).toEqual(pins)
  })

  it('is rejected if a CID is truncated, and the error says so', () => {
    expect(() => pinsOf(`{"cid":"${A.slice(0, -1)}"}`)).toThrow('too short: 45 characters, expected 46')
    expect(pinsOf(`{"cid":" /ipfs/${A}"}`)).toEqual([pinOf(A)])
  })

  it('is rejected if it has invalid values', () => {
    expect(() => pinsOf(`{"cid":"${A}","type":3}`)).toThrow('type: expected a pin type such as "pin", got 3')
    expect(() => pinsOf(`{"cid":"${A}","replication_factor":"2"}`)).toThrow(
      'replication_factor_min: expected an integer from -2147483648 to 2147483647, got "2"',
    )
    expect(() => pinsOf('{"cid":{"/":5}}')).toThrow('/: expected a string, got 5')
  })
})
