import { writeErrorOf } from '@cluster/connector-kit'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'

const MESSAGES = [
  ['write /ipfs/blocks/.temp/temp-1: no space left on device', 'IPFS_NO_SPACE'],
  ['write /ipfs/datastore/000001.log: disk quota exceeded', 'IPFS_NO_SPACE'],
  ['ENOSPC', 'IPFS_NO_SPACE'],
  ['mkdir /ipfs/blocks/QJ: read-only file system', 'IPFS_READ_ONLY'],
  ['IO error: /repo/000003.log: Read-only file system', 'IPFS_READ_ONLY'],
  ['sync /ipfs/blocks/.temp/temp-1: input/output error', 'IPFS_READ_ONLY'],
  ['open /ipfs/blocks/.temp/temp-1: permission denied', 'IPFS_READ_ONLY'],
  ['rename /ipfs/blocks/.temp/temp-1 /ipfs/blocks/QJ/CIQ.data: operation not permitted', 'IPFS_READ_ONLY'],
] as const

it.each(MESSAGES)('recognizes a failed write after any prefix: %s', async (message, code) => {
  await fc.assert(
    fc.property(fc.string({ maxLength: 2_000, size: 'max' }), (prefix) => {
      const why = `${prefix}: ${message}`
      expect(writeErrorOf(why)).toMatchObject({ code, data: { why } })
    }),
    { numRuns: 20 },
  )
})

it.each([
  'read /ipfs/blocks/QJ/CIQ.data: input/output error',
  'open /ipfs/blocks/QJ/CIQ.data: permission denied',
  'dial tcp 10.0.0.1:5001: connect: operation not permitted',
  'write tcp 10.0.0.2:4001->10.0.0.1:4001: connection reset by peer',
  '',
])('does not take another failure for a failed write: %s', (message) => {
  expect(writeErrorOf(message)).toBeUndefined()
})
