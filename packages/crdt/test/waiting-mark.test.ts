import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { hasWaitingMark, withWaitingMark } from '../src/waiting-mark.ts'
import { decodeBroadcast, encodeBroadcast } from '../src/wire.ts'

const id = fc.uint8Array({ minLength: 32, maxLength: 32 }).map((bytes) => Buffer.from(bytes).toString('hex'))
const endsLikeMark = `${'0'.repeat(58)}c03e01`

test('the mark is recognized, and does not change the heads of a broadcast', async () => {
  await fc.assert(
    fc.property(fc.array(fc.oneof(id, fc.constant(endsLikeMark)), { minLength: 1 }), (heads) => {
      const plain = encodeBroadcast(heads)
      const marked = withWaitingMark(plain)
      expect([hasWaitingMark(plain), hasWaitingMark(marked)]).toEqual([false, true])
      expect(decodeBroadcast(marked)).toEqual(decodeBroadcast(plain))
    }),
  )
})
