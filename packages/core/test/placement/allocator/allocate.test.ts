import type { Metric, PeerId } from '@cluster/interface'
import { SeededRandom, VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { type AllocationInput, allocate } from '../../../src/placement/allocator/allocate.ts'
import { BalancedAllocator } from '../../../src/placement/allocator/balanced.ts'
import { InFlight } from '../../../src/placement/allocator/in-flight.ts'

const metric = (name: string, peer: PeerId, value: string | number, partitionable = false): Metric => ({
  name,
  peer,
  value: String(value),
  expire: 0n,
  valid: true,
  weight: typeof value === 'number' ? BigInt(value) : 0n,
  partitionable,
  receivedAt: 0n,
})

const free = (spaces: Record<PeerId, number>) =>
  new Map([['freespace', Object.entries(spaces).map(([peer, space]) => metric('freespace', peer, space))]])

const bySpace = new BalancedAllocator(['freespace'], new SeededRandom(1))

const input = (of: Partial<AllocationInput>): AllocationInput => ({
  replicationFactorMin: 1,
  replicationFactorMax: 1,
  members: ['p1', 'p2', 'p3', 'p4'],
  current: [],
  wanted: [],
  excluded: new Map(),
  metrics: free({ p1: 10, p2: 40, p3: 30, p4: 20 }),
  ...of,
})

/** Each case is a test title, the allocation input, and the expected peers. */
const cases: [string, Partial<AllocationInput>, PeerId[]][] = [
  ['returns an empty list for factor -1', { replicationFactorMin: -1, replicationFactorMax: -1 }, []],
  ['prefers the most free space', { replicationFactorMin: 2, replicationFactorMax: 2 }, ['p2', 'p3']],
  ['allocates up to max', { replicationFactorMax: 3 }, ['p2', 'p3', 'p4']],
  [
    'accepts fewer than max if min is met',
    { replicationFactorMax: 4, members: ['p1', 'p2'], replicationFactorMin: 2 },
    ['p2', 'p1'],
  ],
  ['puts user allocations first', { replicationFactorMin: 2, replicationFactorMax: 2, wanted: ['p1'] }, ['p1', 'p2']],
  ['skips a user allocation that is not a member', { wanted: ['p9'] }, ['p2']],
  ['keeps a holder that is offline for maintenance', { current: ['p9'], inMaintenance: ['p9'] }, ['p9']],
  ['keeps valid allocations', { current: ['p1'] }, ['p1']],
  [
    'adds allocations for a higher min',
    { current: ['p1'], replicationFactorMin: 2, replicationFactorMax: 3 },
    ['p1', 'p2', 'p3'],
  ],
  ['drops allocations for a lower max', { current: ['p1', 'p4', 'p3'], replicationFactorMax: 2 }, ['p1', 'p4']],
  [
    'replaces a lost allocation below min',
    { current: ['p1', 'p9'], replicationFactorMin: 2, replicationFactorMax: 2 },
    ['p1', 'p2'],
  ],
  [
    'keeps a lost allocation while min is met',
    { current: ['p1', 'p2', 'p9'], replicationFactorMin: 2, replicationFactorMax: 3 },
    ['p1', 'p2', 'p9'],
  ],
  ['skips excluded peers', { excluded: new Map([['p2', 'it failed']]) }, ['p3']],
  ['skips a peer without the metric', { metrics: free({ p1: 10, p4: 20 }) }, ['p4']],
]

describe('allocate', () => {
  it.each(cases)('%s', (_, of, expected) => {
    expect(allocate(input(of), bySpace)).toEqual(expected)
  })

  it('lists every rejected peer with the reason', () => {
    const of = input({
      replicationFactorMin: 3,
      replicationFactorMax: 4,
      members: ['p1', 'p2', 'p3'],
      metrics: free({ p1: 10, p2: 20 }),
      excluded: new Map([['p2', 'it failed']]),
    })
    expect(() => allocate(of, bySpace)).toThrow(
      'not enough peers to allocate CID. Needed at least: 3. Wanted at most: 4. Available candidates: 1.' +
        ' Refused: p2 (it failed), p3 (no valid metric freespace: its disk is full, or its IPFS is unreachable).',
    )
  })

  it('reports the number of additional peers needed, not the replication factors', () => {
    const of = input({ replicationFactorMin: 5, replicationFactorMax: 6, current: ['p1', 'p2'] })
    expect(() => allocate(of, bySpace)).toThrow('Needed at least: 3. Wanted at most: 4. Available candidates: 2.')
  })
})

describe('the balanced allocator', () => {
  /** Seven peers in three regions, each in an availability zone. */
  const peers: [PeerId, string, string, number][] = [
    ['us1', 'a-us', 'us-1', 100],
    ['us2', 'a-us', 'us-2', 500],
    ['eu1', 'b-eu', 'eu-1', 50],
    ['eu2', 'b-eu', 'eu-1', 600],
    ['eu3', 'b-eu', 'eu-2', 2000],
    ['au1', 'c-au', 'au-1', 400],
    ['au2', 'c-au', 'au-1', 30],
  ]
  const metrics = new Map([
    ['tag:region', peers.map(([peer, region]) => metric('tag:region', peer, region, true))],
    ['tag:az', peers.map(([peer, , az]) => metric('tag:az', peer, az, true))],
    ['pinqueue', peers.map(([peer]) => metric('pinqueue', peer, peer === 'eu2' ? -1 : 0))],
    ['freespace', peers.map(([peer, , , space]) => metric('freespace', peer, space))],
  ])
  const names = ['tag:region', 'tag:az', 'pinqueue', 'freespace']
  const order = (candidates: PeerId[], priority: PeerId[] = []) =>
    new BalancedAllocator(names, new SeededRandom(7)).order({ candidates, priority, metrics })
  const all = peers.map(([peer]) => peer)

  it('starts in the heaviest region and visits the regions round-robin', () => {
    expect(order(all)).toEqual(['eu3', 'us2', 'au1', 'eu1', 'us1', 'au2', 'eu2'])
  })

  it('skips a region once it has no peers left', () => {
    expect(order(['eu1', 'eu2', 'eu3', 'au2'])).toEqual(['eu3', 'au2', 'eu1', 'eu2'])
  })

  it('puts priority peers first', () => {
    expect(order(['eu3', 'us2'], ['au2', 'au1'])).toEqual(['au1', 'au2', 'eu3', 'us2'])
  })

  it('spreads pins over peers with equal metrics', () => {
    const random = new SeededRandom(3)
    const tags = new Map([['tag:group', all.map((peer) => metric('tag:group', peer, 'default', true))]])
    const byTag = new BalancedAllocator(['tag:group'], random)
    const first = new Set(
      Array.from({ length: 100 }, () => byTag.order({ candidates: all, priority: [], metrics: tags })[0]),
    )
    expect([...first].sort()).toEqual([...all].sort())
  })
})

describe('in-flight accounting', () => {
  it('spreads a burst in proportion to free space, before any new metric arrives', () => {
    const inFlight = new InFlight(new VirtualClock())
    const published = free({ p1: 600, p2: 300, p3: 100 }).get('freespace') ?? []
    const given = new Map<PeerId, number>()
    for (let i = 0; i < 1000; i++) {
      const metrics = new Map([['freespace', inFlight.discount(published)]])
      const chosen = allocate(input({ metrics, members: ['p1', 'p2', 'p3'] }), bySpace)
      inFlight.add(chosen)
      for (const peer of chosen) given.set(peer, (given.get(peer) ?? 0) + 1)
    }
    expect(given.get('p1')).toBeGreaterThan(550)
    expect(given.get('p2')).toBeGreaterThan(250)
    expect(given.get('p3')).toBeGreaterThan(80)
  })

  it('does not send all new pins to a peer that has just joined', () => {
    const inFlight = new InFlight(new VirtualClock())
    const given = new Map<PeerId, number>()
    const give = (count: number, spaces: Record<PeerId, number>) => {
      for (let i = 0; i < count; i++) {
        const metrics = new Map([['freespace', inFlight.discount(free(spaces).get('freespace') ?? [])]])
        const chosen = allocate(input({ metrics, members: Object.keys(spaces) }), bySpace)
        inFlight.add(chosen)
        for (const peer of chosen) given.set(peer, (given.get(peer) ?? 0) + 1)
      }
    }
    give(1_000, { p1: 100_000, p2: 100_000 })
    give(300, { p1: 100_000, p2: 100_000, p3: 100_000 })
    expect(given.get('p3')).toBeGreaterThan(90)
    expect(given.get('p3')).toBeLessThan(110)
  })

  it('decays over time, regardless of the metrics that the peer publishes', async () => {
    const clock = new VirtualClock()
    const inFlight = new InFlight(clock)
    const weights = () =>
      inFlight.discount([metric('freespace', 'p1', 90), metric('reposize', 'p1', -90)]).map(({ weight }) => weight)
    expect(weights()).toEqual([90n, -90n])
    inFlight.add(['p1', 'p1'])
    expect(weights()).toEqual([30n, -270n])
    await clock.advance(30 * 60_000)
    expect(weights()).toEqual([45n, -180n])
    inFlight.add(['p1'])
    expect(weights()).toEqual([30n, -270n])
    await clock.advance(24 * 3_600_000)
    expect(weights()).toEqual([90n, -90n])
  })
})
