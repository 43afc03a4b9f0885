import { expect, test } from 'vitest'
import { blockCodec } from '../src/cluster-types.ts'

const cid = 'bafkreibm6jg3ux5qumhcn2b3flc3tyu6dmlb4xa7u5bf44yegnrjhc4yeq'

test.each([
  { size: 60_000, keptBytes: 65_536 },
  { size: 100, keptBytes: 100 },
])('a block of $size bytes from a buffer of 64 KiB keeps $keptBytes bytes in memory', ({ size, keptBytes }) => {
  const encoded = blockCodec.encode({ cid, data: new Uint8Array(size).fill(7), cumulativeSize: 0n })
  const received = Buffer.alloc(65_536)
  received.set(encoded)
  const { data } = blockCodec.decode(received.subarray(0, encoded.length))
  expect([data.length, data.at(-1), data.buffer.byteLength]).toEqual([size, 7, keptBytes])
})
