import type { PinsetDivergence } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { PinsetComparison } from '../../src/cluster/pinset-comparison.ts'

/** What a peer concludes after a crash, with only its latest digest and a last log entry of term 9. */
async function divergenceWith(ledTerms: Readonly<Record<string, number | undefined>>) {
  let found: [PinsetDivergence, boolean | undefined] | undefined
  const voters = () => ['self', ...Object.keys(ledTerms)]
  const comparison = new PinsetComparison({
    self: 'self',
    members: voters,
    majority: {
      voters,
      onDiverged: (divergence, savesPins) => {
        found = [divergence, savesPins]
      },
    },
    raft: { status: () => ({ term: 9, lastTerm: 9, leader: undefined }) },
    remote: {
      async comparePinset(peer) {
        const ledTerm = ledTerms[peer]
        return { index: 12, digest: 'theirs', ...(ledTerm && { ledTerm }) }
      },
    },
    state: { appliedIndex: () => 68, digestAt: (index) => (index === 68 ? 'ours' : undefined) },
    clock: new VirtualClock(),
    logger: new MemoryLogger(),
  })
  await comparison.startAndCompare()
  await comparison.stop()
  return found
}

it('a peer has diverged if a majority has a leader in a term before its last log entry', async () => {
  expect(await divergenceWith({ a: 5, b: 5 })).toEqual([{ index: 68, majority: ['a', 'b'] }, false])
})

it.each([
  ['only a minority has', { a: 5, b: 9 }],
  ['the others have no leader', { a: undefined, b: undefined }],
  ['the others are in a later term', { a: 10, b: 10 }],
])('it has not if %s', async (_, ledTerms) => {
  expect(await divergenceWith(ledTerms)).toBeUndefined()
})

it.each([
  [['self', 'a', 'b'], true],
  [['self', 'a'], false],
  [['self'], false],
])('among the voters %j, raft ignores a peer that differs: %s', (voters, isIgnored) => {
  const comparison = new PinsetComparison({
    self: 'self',
    members: () => voters,
    majority: { voters: () => voters, onDiverged: () => {} },
    remote: { comparePinset: async (_, ours) => ours },
    state: { appliedIndex: () => 5, digestAt: () => 'ours' },
    clock: new VirtualClock(),
    logger: new MemoryLogger(),
  })
  comparison.answer('a', { index: 5, digest: 'theirs' })
  expect([comparison.distrusts('a'), comparison.distrusts('b')]).toEqual([isIgnored, false])
})
