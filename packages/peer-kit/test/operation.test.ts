import { decodeLogOp, encodeLogOp } from '@cluster/consensus-raft'
import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { formatOperation, parseOperation } from '../src/operation.ts'

const operations = fc.record({
  id: fc.stringMatching(/^[0-9a-f]{12}$/),
  command: fc.stringMatching(/^[a-z][a-z0-9-]{0,31}$/),
  user: fc.string({ unit: 'binary', maxLength: 300, size: 'max' }),
  time: fc.integer({ min: 0, max: 2 ** 45 }),
  hasGrace: fc.boolean(),
})

it('an operation round-trips through a log entry, with only a long user name truncated', async () => {
  await fc.assert(
    fc.property(operations, (operation) => {
      const command = encodeLogOp({ type: 'unpin', pin: pinOf(cidOf('a')), operation: formatOperation(operation) })
      const read = parseOperation(decodeLogOp(Uint8Array.from(command)).operation ?? '')
      expect(read).toEqual({ ...operation, user: operation.user.slice(0, read?.user.length) })
      if (operation.user.length <= 16) expect(read?.user).toBe(operation.user)
    }),
  )
})

it('any other string parses to undefined without throwing', async () => {
  expect(parseOperation('0123456789ab pin 1 0 %E0%')).toBeUndefined()
  await fc.assert(fc.property(fc.string({ unit: 'binary' }), (text) => parseOperation(text) === undefined))
})
