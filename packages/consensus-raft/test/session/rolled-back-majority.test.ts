import type { PinsetDivergence } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { PinsetComparison } from '../../src/session/pinset-comparison.ts'

/**
 * Returns the pinset divergence that a peer detects after a crash. The peer knows only its latest digest, and its last
 * log term is 9. `ledTerms` maps each other voter to its current term, or to undefined if that voter knows no leader.
 */
async function divergenceWith(ledTerms: Readonly<Record<string, number | undefined>>) {
  let found: PinsetDivergence | undefined
  const voters = () => ['self', ...Object.keys(ledTerms)]
  const comparison = new PinsetComparison({
    self: 'self',
    members: voters,
    voters,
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
  comparison.onDiverged((divergence) => {
    found = divergence
  })
  await comparison.startAndCompare()
  await comparison.stop()
  return found
}

it('a peer has diverged if a majority has a leader in a term before its last log entry', async () => {
  expect(await divergenceWith({ a: 5, b: 5 })).toEqual({ index: 68, majority: ['a', 'b'] })
})

it.each([
  ['only a minority has such a leader', { a: 5, b: 9 }],
  ['the others have no leader', { a: undefined, b: undefined }],
  ['the others are in a later term', { a: 10, b: 10 }],
])('a peer has not diverged if %s', async (_, ledTerms) => {
  expect(await divergenceWith(ledTerms)).toBeUndefined()
})

/**
 * Sets up a comparison in which peer `a` has a different pinset than the local peer, the peers in `agreeing` have the
 * same one, and the rest are unreachable.
 */
async function afterFindingDifference(voters: readonly string[], agreeing: readonly string[] = []) {
  const clock = new VirtualClock()
  const comparison = new PinsetComparison({
    self: 'self',
    members: () => voters,
    voters: () => voters,
    remote: {
      async comparePinset(peer, ours) {
        if (peer === 'a') return { ...ours, digest: 'theirs' }
        if (agreeing.includes(peer)) return ours
        throw new Error('unknown method')
      },
    },
    state: { appliedIndex: () => 5, digestAt: () => 'ours' },
    clock,
    logger: new MemoryLogger(),
  })
  onTestFinished(() => comparison.stop())
  await comparison.startAndCompare()
  comparison.answer('a', { index: 5, digest: 'theirs' })
  await clock.advance(100)
  return { clock, ignored: () => ['a', 'b'].filter((peer) => comparison.distrusts(peer)) }
}

it.each([
  [['self', 'a', 'b'], ['a', 'b'], ['a']],
  [['self', 'a'], ['a'], []],
  [['self'], [], []],
])('among the voters %j, raft ignores %j until the next comparison, and then %j', async (voters, before, after) => {
  const { clock, ignored } = await afterFindingDifference(voters)
  expect(ignored()).toEqual(before)
  await clock.advance(100)
  expect(ignored()).toEqual(after)
})

it('raft never ignores a voter that is known to agree', async () => {
  const { ignored } = await afterFindingDifference(['self', 'a', 'b'], ['b'])
  expect(ignored()).toEqual(['a'])
})
