import { type PeerId, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { NEVER_EXPIRES, WHOLE_CLUSTER } from '../../../src/membership/peers/index.ts'
import { PEERS, World } from '../../support/world.ts'

/** In the order of their IDs. */
const [a, b, d, c] = PEERS
const GRACE_MS = 120_000
const twice = { replicationFactorMin: 2, replicationFactorMax: 2 }
let world: World
afterEach(() => world.stop())

const peerOf = (id: PeerId) => world.peer(PEERS.indexOf(id as typeof a))
const alertsOf = (id: PeerId, name: string) =>
  peerOf(id)
    .cluster.alerts()
    .filter((alert) => alert.name === name)
const allocationsOf = (name: string) =>
  peerOf(world.leader ?? a)
    .state.pins.get(cidOf(name))
    ?.allocations.toSorted()

async function pinOn(name: string, peers: readonly PeerId[]): Promise<void> {
  const factors = { replicationFactorMin: peers.length, replicationFactorMax: peers.length }
  await peerOf(world.leader ?? a).cluster.pin(pinOf(cidOf(name), { ...factors, userAllocations: peers }))
  await world.clock.advance(5_000)
}

describe.each([{ isLeaderless: false }, { isLeaderless: true }])('a broken link, leaderless: $isLeaderless', (mode) => {
  it('moves no pins, and every peer names both ends until it is repaired', async () => {
    world = await World.start(3, {}, [], mode)
    if (!mode.isLeaderless) world.leader = d
    await pinOn('x', [a, b])
    await pinOn('y', [b])
    const writes = () => world.log.filter((line) => line !== 'read').length
    const before = writes()
    world.cut(a, b)
    await world.clock.advance(4 * GRACE_MS)
    expect(writes()).toBe(before)
    for (const peer of [a, b, d])
      expect(alertsOf(peer, 'partial_partition')).toMatchObject([
        { value: expect.stringContaining(`peer0 (${a}) and peer1 (${b})`) },
      ])
    world.heal()
    await world.clock.advance(45_000)
    for (const peer of [a, b, d]) expect(alertsOf(peer, 'partial_partition')).toEqual([])
  })

  it('is not reported when a peer stops and returns', async () => {
    world = await World.start(3, {}, [], mode)
    await pinOn('x', [a, b])
    for (const change of [() => world.crash(1), () => world.revive(1)]) {
      change()
      for (let second = 0; second < 90; second += 3) {
        await world.clock.advance(3_000)
        expect(alertsOf(a, 'partial_partition')).toEqual([])
      }
    }
  })
})

describe('a command that is sent to one end of a broken link', () => {
  async function cut(forMs = 45_000): Promise<void> {
    world = await World.start(4)
    world.leader = d
    await pinOn('x', [b, c])
    world.cut(a, b)
    await world.clock.advance(forMs)
  }

  it.each([0, 45_000])('does not remove the other end as if it were dead, after %i ms', async (ms) => {
    await cut(ms)
    await expect(world.run(peerOf(a).cluster.peerRemove(b))).rejects.toThrow('is up, but this peer cannot reach it')
    expect([world.members, peerOf(a).cluster.adminStates()]).toEqual([PEERS, []])
  })

  it('does not recover the pins of the other end', async () => {
    await cut()
    await world.run(peerOf(a).cluster.recover(cidOf('x')))
    await world.run(Array.fromAsync(peerOf(a).cluster.recoverAll({})), 5_000)
    expect(allocationsOf('x')).toEqual([b, c])
  })
})

it('`recover` fails while moves are paused, and its moves follow once they are resumed', async () => {
  world = await World.start(3)
  await pinOn('x', [a, b])
  const { adminStates } = world.first.deps
  await adminStates.set('pause', WHOLE_CLUSTER, NEVER_EXPIRES)
  world.crash(1)
  await expect(world.run(Array.fromAsync(world.first.cluster.recoverAll({})))).rejects.toThrow('moves are paused')
  await adminStates.set('pause', WHOLE_CLUSTER, 0)
  await world.clock.advance(30_000)
  expect(allocationsOf('x')).toEqual([a, d])
})

describe('a peer that is cut off from the leader', () => {
  async function cutOff(): Promise<void> {
    world = await World.start(4)
    world.leader = d
    world.nonVoters.add(a)
    await pinOn('kept', [a, b])
    await pinOn('repaired', [b, c])
    world.cut(a, d)
  }

  it('does not block the repair after another peer has failed, and keeps its own pins', async () => {
    await cutOff()
    world.down.add(c)
    await world.clock.advance(2 * GRACE_MS)
    expect([allocationsOf('repaired'), allocationsOf('kept')]).toEqual([
      [b, d],
      [a, b],
    ])
  })

  it('is left out of a rebalance, whose coordinator could not use it', async () => {
    await cutOff()
    await world.clock.advance(45_000)
    const [[planned] = []] = await world.run(Array.fromAsync(peerOf(b).cluster.rebalance({ isDryRun: true })))
    expect(planned?.peers.map(({ peer }) => peer).sort()).toEqual([b, c, d])
  })

  it('is replaced for the pins that it never learned of, and is chosen last for new ones', async () => {
    await cutOff()
    await pinOn('missed', [a, b])
    await world.clock.advance(2 * GRACE_MS)
    expect(allocationsOf('missed')).toEqual([b, expect.toBeOneOf([c, d])])
    peerOf(a).ipfs.repo = { repoSize: 0n, storageMax: 1_000_000n }
    await world.clock.advance(30_000)
    await peerOf(d).cluster.pin(pinOf(cidOf('new'), twice))
    expect(allocationsOf('new')).not.toContain(a)
  })
})

describe('the coordinator', () => {
  const coordinators = () =>
    [a, b, d].filter((id) => peerOf(id).logger.lines.some(({ text }) => text === 'reallocated pins'))

  it.each([
    { who: 'the leader', disabled: undefined, expected: d },
    { who: 'appointed by a leader that has disable_repinning', disabled: 2, expected: a },
  ])('is $who', async ({ disabled, expected }) => {
    world = await World.start(4, (index) => ({ disableRepinning: index === disabled }))
    world.leader = d
    await pinOn('x', [b, c])
    world.down.add(c)
    await world.clock.advance(2 * GRACE_MS)
    expect(allocationsOf('x')).not.toContain(c)
    expect(coordinators()).toEqual([expected])
  })
})

describe('when half of the peers fail at once', () => {
  it.each([
    { what: 'peers', fail: (peer: PeerId) => world.down.add(peer) },
    { what: 'IPFS nodes', fail: (peer: PeerId) => Object.assign(peerOf(peer).ipfs, { away: true }) },
  ])('repairs wait with an alert until `recover`, if $what are down', async ({ fail }) => {
    world = await World.start(4)
    await pinOn('x', [a, c])
    await pinOn('y', [b, d])
    for (const peer of [c, d]) fail(peer)
    await world.clock.advance(3 * GRACE_MS)
    expect(allocationsOf('x')).toEqual([a, c])
    expect(alertsOf(b, 'repairs_held')).toMatchObject([{ value: expect.stringMatching(/^2 of 4 peers .* recover/) }])
    await world.run(Array.fromAsync(peerOf(a).cluster.recoverAll({})))
    await world.clock.advance(60_000)
    for (const name of ['x', 'y']) expect(allocationsOf(name)).toEqual([a, b])
    expect(alertsOf(b, 'repairs_held')).toEqual([])
  })

  it('repairs begin once enough of them are back', async () => {
    world = await World.start(4)
    await pinOn('x', [a, c])
    for (const peer of [c, d]) world.down.add(peer)
    await world.clock.advance(2 * GRACE_MS)
    world.down.delete(d)
    await world.clock.advance(60_000)
    expect(allocationsOf('x')).not.toContain(c)
  })
})
