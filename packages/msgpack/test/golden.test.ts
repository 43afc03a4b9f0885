import { describe, expect, test } from 'vitest'
import {
  array,
  bool,
  bytes,
  type Codec,
  compactTime,
  empty,
  field,
  float64,
  int,
  int64,
  MsgpackError,
  nullable,
  record,
  struct,
  text,
  uint64,
} from '../src/index.ts'
import { fromHex, toHex, type Vector, vectors } from './golden.ts'

/** For each recorded Go type: its codec, and how to convert a value to the recording's format. */
const kinds: Record<string, { codec: Codec<unknown>; shown: (value: never) => unknown }> = {
  int64: { codec: int64(), shown: String },
  uint64: { codec: uint64(), shown: String },
  int: { codec: int(), shown: (value) => value },
  string: { codec: text(), shown: (value) => value },
  bytes: { codec: nullable(bytes()), shown: (value: Uint8Array | undefined) => value && { hex: toHex(value) } },
  bool: { codec: bool(), shown: (value) => value },
  float64: { codec: float64(), shown: (value) => value },
  time: { codec: compactTime(), shown: (value: bigint | undefined) => value },
  '[]string': { codec: array(text()), shown: (value) => value },
  map: { codec: record(text()), shown: (value) => value },
  'struct{}': { codec: empty(), shown: () => ({}) },
  'api.Version': {
    codec: struct('ugorji', { v: field('v', text()) }),
    shown: (value) => value,
  },
}

const nanos = (time: string): bigint => {
  const [whole = '', fraction = ''] = time.replace('Z', '').split('.')
  return BigInt(Date.parse(`${whole}Z`)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))
}

const expected = ({ value, types }: Vector): unknown => {
  if (types[0] !== 'time') return value ?? undefined
  return value === null ? undefined : nanos((value as { time: string }).time)
}

const all = [...vectors('gorpc-scalars'), ...vectors('gorpc-decode')].filter(
  (vector) => kinds[vector.types[0] ?? ''] !== undefined,
)

describe('values recorded from Go', () => {
  for (const vector of all) {
    const kind = kinds[vector.types[0] ?? '']
    if (kind === undefined) continue
    test(vector.name, () => {
      const input = fromHex(vector.hex)
      if (vector.reject) {
        expect(() => kind.codec.decode(input)).toThrow(MsgpackError)
        return
      }
      const value = kind.codec.decode(input)
      expect(kind.shown(value as never)).toEqual(expected(vector))
      expect(toHex(kind.codec.encode(value))).toBe(vector.canonicalHex ?? vector.hex)
    })
  }
})
