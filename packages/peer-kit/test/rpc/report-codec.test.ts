import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { DEVIATIONS, decodeReportChunk, decodeReportRequest, RECONCILER_ROLES } from '../../src/rpc/replica-report.ts'

const chunk = fc.oneof(
  fc.record({ type: fc.constant('head'), role: fc.constantFrom(...RECONCILER_ROLES), notes: fc.array(fc.string()) }),
  fc.record({ type: fc.constant('deviations'), pins: fc.array(fc.tuple(fc.string(), fc.constantFrom(...DEVIATIONS))) }),
  fc.record({ type: fc.constant('end'), error: fc.string(), isBehind: fc.boolean() }),
)

it('a report chunk round-trips through the codec', async () => {
  await fc.assert(fc.property(chunk, (sent) => void expect(decodeReportChunk(JSON.stringify(sent))).toEqual(sent)))
})

it('a malformed chunk is rejected', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.json(), fc.string()), (text) => {
      expect(() => decodeReportChunk(text)).toThrow()
      expect(() => decodeReportRequest(text)).toThrow()
    }),
  )
})

it('an unknown deviation from a later release counts as unchecked', () => {
  const text = JSON.stringify({ type: 'deviations', pins: [['cid', 'frozen']] })
  expect(decodeReportChunk(text)).toEqual({ type: 'deviations', pins: [['cid', 'unchecked']] })
})
