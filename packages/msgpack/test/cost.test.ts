import { type CostCase, checkCost } from '@cluster/testkit'
import { test } from 'vitest'
import { array, type Codec, Decoder, ignored, map, text, uint } from '../src/index.ts'

/** The default of `maxValueBytes`, less room for a header. */
const VALUE = (4 << 20) - 16

function read(codec: Codec<unknown>, head: string, rest: Uint8Array, chunkBytes = VALUE): unknown {
  const decoder = new Decoder()
  decoder.push(Buffer.from(head, 'hex'))
  for (let at = 0; at < rest.length && !decoder.hasValue(); at += chunkBytes)
    decoder.push(rest.subarray(at, at + chunkBytes))
  return decoder.read(codec)
}

const deep = Buffer.alloc(VALUE, 0x91).fill(0, VALUE - 1)

test.each<CostCase>([
  ['msgpack that is nested', () => read(ignored(), '91', deep), 'read'],
  [
    'msgpack that arrives in small chunks',
    () => read(array(text()), 'dd00010000', Buffer.alloc(32 << 16, `bf${'61'.repeat(31)}`, 'hex'), 16),
    'read',
  ],
  [
    'a msgpack map with a repeated key',
    () => read(map(text(), uint()), 'df00010000', Buffer.alloc(2 << 16, 'a000', 'hex')),
    'read',
  ],
  ['msgpack that declares too many items', () => read(ignored(), 'ddffffffff', deep), /exceeds the limit/],
])('%s costs no more than its size', checkCost)
