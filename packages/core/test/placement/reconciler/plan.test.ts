import { type PeerId, pinOf } from '@cluster/interface'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Desired, type Disposition, plan, urgencyOf } from '../../../src/placement/reconciler/plan.ts'
import { mayHold, type ObservedPin, type ReplicaState } from '../../../src/replicas/observed.ts'
import { DEVIATIONS } from '../../../src/tracker/deviations.ts'
import { cidOf } from '../../support/cids.ts'

const PEERS = ['A', 'B', 'C', 'D', 'E']

interface Case {
  readonly min: number
  readonly max: number
  readonly allocations: readonly PeerId[]
  readonly states?: Readonly<Record<PeerId, ReplicaState>>
  readonly dispositions?: Readonly<Record<PeerId, Disposition>>
  readonly unsuitable?: readonly PeerId[]
}

function planOf({ min, max, allocations, states = {}, dispositions = {}, unsuitable = [] }: Case) {
  const dispositionOf = (peer: PeerId) => dispositions[peer] ?? 'active'
  const stateOf = (peer: PeerId): ReplicaState =>
    dispositionOf(peer) === 'failed' ? 'unknown' : (states[peer] ?? (allocations.includes(peer) ? 'pinned' : 'absent'))
  const members = PEERS.filter((peer) => dispositionOf(peer) !== 'removed')
  const observed: ObservedPin = {
    pin: { ...pinOf(cidOf('a'), { replicationFactorMin: min, replicationFactorMax: max }), allocations },
    replicas: new Map(members.map((peer) => [peer, stateOf(peer)])),
  }
  const desired: Desired = {
    dispositionOf,
    unsuitable,
    choose: (_, count, excluded) => {
      const free = members.filter((peer) => dispositionOf(peer) === 'active' && !excluded.includes(peer))
      return free.length === 0 ? { why: 'no room' } : free.slice(0, count)
    },
    isCovered: ({ pin, replicas }) => pin.allocations.filter((peer) => replicas.get(peer) === 'pinned').length >= min,
  }
  return { ...plan(observed, desired), observed }
}
const next = (of: Case) => planOf(of).move?.allocations.join('')
const one = { min: 1, max: 1 }

describe('a move', () => {
  it.each(['draining', 'leaving', 'failed'] as const)(
    'adds a peer first, and drops the %s one when it has confirmed',
    (A) => {
      const dispositions = { A }
      expect(next({ ...one, allocations: ['A'], dispositions })).toBe('BA')
      expect(next({ ...one, allocations: ['B', 'A'], dispositions, states: { B: 'fetching' } })).toBeUndefined()
      expect(next({ ...one, allocations: ['B', 'A'], dispositions })).toBe('B')
    },
  )

  it.each(['no-space', 'damaged'] as const)('replaces a peer that reports %s, and tries each peer once', (state) => {
    expect(next({ ...one, allocations: ['A'], states: { A: state } })).toBe('BA')
    expect(next({ ...one, allocations: ['B', 'A'], states: { A: state, B: state } })).toBe('CBA')
    expect(next({ ...one, allocations: ['C', 'B', 'A'], states: { A: state, B: state } })).toBe('C')
  })

  it('replaces a target whose IPFS node cannot pin the content, and skips the others of its kind', () => {
    const drain: Omit<Case, 'allocations'> = { ...one, dispositions: { A: 'draining' }, unsuitable: ['B', 'C'] }
    expect(next({ ...drain, allocations: ['B', 'A'], states: { B: 'failed' } })).toBe('DBA')
    expect(next({ ...drain, allocations: ['D', 'B', 'A'], states: { B: 'failed', D: 'fetching' } })).toBeUndefined()
    expect(next({ ...drain, allocations: ['D', 'B', 'A'], states: { B: 'failed' } })).toBe('D')
  })

  it('uses a peer of the kind that has failed if there is no other', () => {
    const drain: Case = { min: 1, max: 2, allocations: ['A', 'B'], dispositions: { A: 'draining' } }
    expect(next({ ...drain, states: { B: 'failed' }, unsuitable: PEERS.slice(1) })).toBe('BCA')
  })

  it('does not alternate between a damaged peer and one that rejects the content', () => {
    const pin: Case = {
      min: 1,
      max: 2,
      allocations: ['A', 'C'],
      states: { B: 'damaged', C: 'failed' },
      unsuitable: PEERS.slice(2),
    }
    expect(next(pin)).toBe('ABC')
    expect(next({ ...pin, allocations: ['A', 'B', 'C'] })).toBeUndefined()
  })

  it('prefers a peer that still retains the pin, even if it is full', () => {
    const states = { A: 'no-space', D: 'retained' } as const
    expect(next({ ...one, allocations: ['A'], states, dispositions: { D: 'full' } })).toBe('DA')
  })

  it('repairs a failure only below the minimum, but keeps the number of replicas in a drain', () => {
    const pin = { min: 1, max: 2, allocations: ['A', 'B'] }
    expect(next({ ...pin, dispositions: { A: 'failed' } })).toBeUndefined()
    expect(next({ ...pin, dispositions: { A: 'draining' } })).toBe('BC')
  })

  it('follows a changed replication factor', () => {
    expect(next({ min: 3, max: 3, allocations: ['A'] })).toBe('ABC')
    expect(next({ ...one, allocations: ['A', 'B', 'C'] })).toBe('A')
    expect(next({ ...one, allocations: ['A', 'B'], states: { A: 'fetching' } })).toBeUndefined()
  })

  it('is not made for a peer that is offline within its grace period, in maintenance or full', () => {
    for (const A of ['active', 'maintenance', 'full'] as const)
      expect(next({ ...one, allocations: ['A'], states: { A: 'unknown' }, dispositions: { A } })).toBeUndefined()
  })

  it('names the reason if there is no target, and changes nothing', () => {
    const dispositions = { A: 'leaving', B: 'full', C: 'full', D: 'full', E: 'full' } as const
    expect(planOf({ ...one, allocations: ['A'], dispositions })).toMatchObject({ move: undefined, shortage: 'no room' })
  })

  it('is more urgent the fewer replicas a pin has, and least urgent if it only drops a peer', () => {
    const dispositions = { A: 'failed', B: 'failed' } as const
    const urgencies = [
      { min: 3, max: 3, allocations: ['A', 'B', 'C'], dispositions },
      { min: 3, max: 3, allocations: ['A', 'C', 'D'], dispositions },
      { ...one, allocations: ['C', 'A'], dispositions },
    ].map((of) => {
      const { move } = planOf(of)
      return move && urgencyOf(move)
    })
    expect(urgencies).toEqual([1, 2, Number.MAX_SAFE_INTEGER])
  })
})

describe('any plan', () => {
  const forEachPeer = <T>(values: fc.Arbitrary<T>) => fc.record(Object.fromEntries(PEERS.map((peer) => [peer, values])))
  const dispositions = forEachPeer(
    fc.constantFrom<Disposition>('active', 'active', 'draining', 'leaving', 'maintenance', 'full', 'failed', 'removed'),
  )
  const cases = fc
    .record({
      min: fc.integer({ min: 1, max: 3 }),
      extra: fc.integer({ min: 0, max: 2 }),
      allocations: fc.shuffledSubarray(PEERS, { minLength: 1 }),
      states: forEachPeer(fc.constantFrom<ReplicaState>('pinned', 'pinned', 'unknown', ...DEVIATIONS)),
      dispositions,
    })
    .map(({ extra, states, ...rest }) => {
      const own = Object.entries(states).filter(
        ([peer, state]) => rest.allocations.includes(peer) !== (state === 'retained'),
      )
      const allocated = own.filter(([peer, state]) => rest.allocations.includes(peer) || state !== 'pinned')
      return { ...rest, max: rest.min + extra, states: Object.fromEntries(allocated) }
    })

  it('removes a possible holder only if the remaining peers have confirmed the minimum', () => {
    fc.assert(
      fc.property(cases, (of) => {
        const { move, observed } = planOf(of)
        if (move === undefined) return
        expect(move.allocations.length).toBeGreaterThan(0)
        if (!move.removed.some((peer) => mayHold(observed.replicas.get(peer)))) return
        const stays = (peer: PeerId) => !['draining', 'leaving'].includes(of.dispositions[peer] ?? '')
        const confirmed = move.allocations.filter((peer) => stays(peer) && observed.replicas.get(peer) === 'pinned')
        expect(confirmed.length).toBeGreaterThanOrEqual(of.min)
      }),
      { numRuns: 5_000 },
    )
  })

  it('converges when the new peers fetch the pin', () => {
    fc.assert(
      fc.property(cases, (of) => {
        let { allocations, states } = of
        for (let step = 0; step < 3; step++) {
          const { move } = planOf({ ...of, allocations, states })
          allocations = [...(move?.allocations ?? allocations)]
          states = Object.fromEntries(Object.entries(states).filter(([peer]) => !move?.added.includes(peer)))
          for (const peer of move?.removed ?? []) states[peer] = 'absent'
        }
        expect(next({ ...of, allocations, states })).toBeUndefined()
      }),
      { numRuns: 5_000 },
    )
  })
})
