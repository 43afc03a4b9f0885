import { type PeerId, pinOf } from '@cluster/interface'
import { DEVIATIONS } from '@cluster/peer-kit/rpc'
import { casesOf, cidOf } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { FailureDomains } from '../../../src/holdings/domains.ts'
import { mayHold, type ObservedPin, type ReplicaState } from '../../../src/holdings/observed.ts'
import { type Desired, type Disposition, plan, urgencyOf } from '../../../src/placement/reconciler/plan.ts'

const PEERS = ['A', 'B', 'C', 'D', 'E']

interface Case {
  readonly min: number
  readonly max: number
  readonly allocations: readonly PeerId[]
  readonly states?: Readonly<Record<PeerId, ReplicaState>>
  readonly dispositions?: Readonly<Record<PeerId, Disposition>>
  /** The peers that run Kubo. */
  readonly kubo?: readonly PeerId[]
  /** One letter for the region of each peer. */
  readonly regions?: string
  readonly restores?: boolean
}

const domainsOf = (regions: string, pool: readonly PeerId[]) =>
  new FailureDomains(new Map(PEERS.map((peer, at) => [peer, [regions.charAt(at)]])), pool)

function planOf({
  min,
  max,
  allocations,
  states = {},
  dispositions = {},
  kubo = [],
  regions = 'eeeee',
  restores = false,
}: Case) {
  const dispositionOf = (peer: PeerId) => dispositions[peer] ?? 'active'
  const stateOf = (peer: PeerId): ReplicaState =>
    dispositionOf(peer) === 'failed' ? 'unknown' : (states[peer] ?? (allocations.includes(peer) ? 'pinned' : 'absent'))
  const members = PEERS.filter((peer) => dispositionOf(peer) !== 'removed')
  const observed: ObservedPin = {
    pin: { ...pinOf(cidOf('a'), { replicationFactorMin: min, replicationFactorMax: max }), allocations },
    replicas: new Map(members.map((peer) => [peer, stateOf(peer)])),
  }
  const domains = domainsOf(
    regions,
    members.filter((peer) => !['draining', 'leaving'].includes(dispositionOf(peer))),
  )
  const desired: Desired = {
    dispositionOf,
    domains,
    restores,
    areAlike: (peer, other) => kubo.includes(peer) === kubo.includes(other),
    choose: (_, { count, excluded, holders }) => {
      const free = members.filter((peer) => dispositionOf(peer) === 'active' && !excluded.includes(peer))
      return free.length === 0 ? { why: 'no room' } : domains.pick(free, count, holders)
    },
    isCovered: ({ pin, replicas }) => pin.allocations.filter((peer) => replicas.get(peer) === 'pinned').length >= min,
  }
  return { ...plan(observed, desired), observed }
}
const next = (of: Case) => planOf(of).move?.allocations.join('')
const one = { min: 1, max: 1 }

describe('a move', () => {
  it('lacks a target while only peers of a crowded domain have room, and none once the pin is spread', () => {
    const pin = { min: 2, max: 2, regions: 'eeeeu', restores: true }
    const crowded = { ...pin, allocations: ['A', 'B'] }
    expect(planOf({ ...crowded, dispositions: { E: 'full' } })).toMatchObject({ move: undefined, lacksTarget: true })
    expect(next(crowded)).toBe('ABE')
    expect(planOf({ ...pin, allocations: ['A', 'E'] })).toMatchObject({ move: undefined, lacksTarget: false })
  })

  it.each(['draining', 'leaving', 'failed'] as const)(
    'adds a peer first, and drops the %s one when it has confirmed',
    (A) => {
      const dispositions = { A }
      expect(next({ ...one, allocations: ['A'], dispositions })).toBe('BA')
      expect(next({ ...one, allocations: ['B', 'A'], dispositions, states: { B: 'fetching' } })).toBeUndefined()
      expect(next({ ...one, allocations: ['B', 'A'], dispositions })).toBe('B')
    },
  )

  it.each(['no-space', 'read-only', 'damaged'] as const)(
    'replaces a peer that reports %s, and tries each peer once',
    (state) => {
      expect(next({ ...one, allocations: ['A'], states: { A: state } })).toBe('BA')
      expect(next({ ...one, allocations: ['B', 'A'], states: { A: state, B: state } })).toBe('CBA')
      expect(next({ ...one, allocations: ['C', 'B', 'A'], states: { A: state, B: state } })).toBe('C')
    },
  )

  it('replaces a target whose IPFS node rejects the content, and skips the others of its kind', () => {
    const drain: Omit<Case, 'allocations'> = { ...one, dispositions: { A: 'draining' }, kubo: ['B', 'C'] }
    expect(next({ ...drain, allocations: ['B', 'A'], states: { B: 'rejected' } })).toBe('DBA')
    expect(next({ ...drain, allocations: ['D', 'B', 'A'], states: { B: 'rejected', D: 'fetching' } })).toBeUndefined()
    expect(next({ ...drain, allocations: ['D', 'B', 'A'], states: { B: 'rejected' } })).toBe('D')
  })

  it.each(['failed', 'failing'] as const)('replaces a peer that reports %s only if another one has a replica', (B) => {
    const pin = { min: 2, max: 2, allocations: ['A', 'B'] }
    expect(next({ ...pin, states: { B } })).toBe('ACB')
    expect(next({ ...pin, states: { A: 'fetching', B } })).toBeUndefined()
  })

  it('is not made once both kinds of IPFS node have rejected the content', () => {
    expect(
      next({ ...one, allocations: ['A', 'B'], states: { A: 'rejected', B: 'rejected' }, kubo: ['B', 'C'] }),
    ).toBeUndefined()
  })

  it('prefers a peer that still retains the pin, even if it is full', () => {
    const states = { A: 'no-space', D: 'retained' } as const
    expect(next({ ...one, allocations: ['A'], states, dispositions: { D: 'full' } })).toBe('DA')
  })

  it('tops a pin up to its maximum only if pins are restored, and if there is a source', () => {
    const pin = { min: 1, max: 2, allocations: ['A', 'B'], dispositions: { A: 'failed' } } as const
    expect(next(pin)).toBeUndefined()
    expect(next({ ...pin, restores: true })).toBe('BCA')
    expect(next({ ...pin, restores: true, states: { B: 'fetching' } })).toBeUndefined()
  })

  it('keeps a draining peer until its replacement has the pin, even if the others have the minimum', () => {
    const pin = { min: 1, max: 2, dispositions: { A: 'draining' } } as const
    expect(next({ ...pin, allocations: ['A', 'B'] })).toBe('BCA')
    for (const C of ['fetching', 'unknown'] as const)
      expect(next({ ...pin, allocations: ['B', 'C', 'A'], states: { C } })).toBeUndefined()
    expect(next({ ...pin, allocations: ['B', 'C', 'A'], states: { B: 'unknown' } })).toBe('BC')
  })

  it('prefers a region that the pin lacks, even to a peer that retains the pin', () => {
    const pin = { min: 2, max: 2, regions: 'eeeuu', allocations: ['A', 'D'], states: { B: 'retained' } } as const
    for (const D of ['failed', 'draining'] as const) expect(next({ ...pin, dispositions: { D } })).toBe('AED')
  })

  it('keeps the only peer of a region until another one of that region has the pin', () => {
    const pin = { min: 2, max: 2, regions: 'eeeeu', allocations: ['A', 'B', 'E'], restores: true }
    expect(next({ ...pin, dispositions: { E: 'failed' } })).toBeUndefined()
    expect(next({ ...pin, states: { E: 'no-space' } })).toBeUndefined()
    expect(next(pin)).toBe('AE')
  })

  it('restores the spread of a pin, and copies before it drops', () => {
    const pin = { min: 1, max: 2, regions: 'eeeuu', restores: true }
    expect(next({ ...pin, allocations: ['A', 'B'], restores: false })).toBeUndefined()
    expect(next({ ...pin, allocations: ['A', 'B'] })).toBe('ABD')
    expect(next({ ...pin, allocations: ['A', 'B', 'D'], states: { D: 'fetching' } })).toBeUndefined()
    expect(next({ ...pin, allocations: ['A', 'B', 'D'] })).toBe('AD')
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
      regions: fc.constantFrom('eeeee', 'eeeuu', 'eeeeu', 'euaeu'),
      kubo: fc.subarray(PEERS),
      restores: fc.boolean(),
    })
    .map(({ extra, states, ...rest }) => {
      const own = Object.entries(states).filter(
        ([peer, state]) => rest.allocations.includes(peer) !== (state === 'retained'),
      )
      const allocated = own.filter(([peer, state]) => rest.allocations.includes(peer) || state !== 'pinned')
      return { ...rest, max: rest.min + extra, states: Object.fromEntries(allocated) }
    })

  it('removes a possible holder only if the remaining peers have confirmed the minimum', async () => {
    await fc.assert(
      fc.property(cases, (of) => {
        const { move, observed } = planOf(of)
        if (move === undefined) return
        expect(move.allocations.length).toBeGreaterThan(0)
        if (!move.removed.some((peer) => mayHold(observed.replicas.get(peer)))) return
        const stays = (peer: PeerId) => !['draining', 'leaving'].includes(of.dispositions[peer] ?? '')
        const confirmed = move.allocations.filter((peer) => stays(peer) && observed.replicas.get(peer) === 'pinned')
        expect(confirmed.length).toBeGreaterThanOrEqual(of.min)
      }),
      { numRuns: casesOf(5_000) },
    )
  })

  it('lowers the number of regions only if the last peer of one leaves it', async () => {
    await fc.assert(
      fc.property(cases, (of) => {
        const { move, observed } = planOf(of)
        const stays = (peer: PeerId) => !['draining', 'leaving', 'removed'].includes(of.dispositions[peer] ?? '')
        const regionsOf = (peers: readonly PeerId[]) => {
          const holders = peers.filter((peer) => stays(peer) && observed.replicas.get(peer) === 'pinned')
          return Math.min(of.max, domainsOf(of.regions, PEERS).spreadOf(holders))
        }
        expect(regionsOf(move?.allocations ?? of.allocations)).toBeGreaterThanOrEqual(regionsOf(of.allocations))
      }),
      { numRuns: casesOf(5_000) },
    )
  })

  it('comes to an end even if no new peer can store the pin', async () => {
    await fc.assert(
      fc.property(cases, fc.constantFrom<ReplicaState>('no-space', 'rejected', 'damaged'), (of, fault) => {
        let { allocations, states } = of
        for (let step = 0; step < 12; step++) {
          const { move } = planOf({ ...of, allocations, states })
          allocations = [...(move?.allocations ?? allocations)]
          states = { ...states }
          for (const peer of move?.added ?? []) states[peer] = states[peer] === 'retained' ? 'pinned' : fault
          for (const peer of move?.removed ?? []) states[peer] = 'absent'
        }
        expect(next({ ...of, allocations, states })).toBeUndefined()
      }),
      { numRuns: casesOf(5_000) },
    )
  })

  it('converges when the new peers fetch the pin', async () => {
    await fc.assert(
      fc.property(cases, (of) => {
        let { allocations, states } = of
        for (let step = 0; step < 8; step++) {
          const { move } = planOf({ ...of, allocations, states })
          allocations = [...(move?.allocations ?? allocations)]
          states = Object.fromEntries(Object.entries(states).filter(([peer]) => !move?.added.includes(peer)))
          for (const peer of move?.removed ?? []) states[peer] = 'absent'
        }
        expect(next({ ...of, allocations, states })).toBeUndefined()
      }),
      { numRuns: casesOf(5_000) },
    )
  })
})
