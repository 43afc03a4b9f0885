import { type CidText, nanosOf, type PeerId, pinOf, TrackerStatus } from '@cluster/interface'
import type { ClusterSettings } from '@cluster/peer-kit'
import { purgeHere } from '@cluster/replica/harness'
import { addOptions, cidOf, collect, file, upload } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Closest } from '../../src/placement/closest.ts'
import { PEERS, peerIdAt, World } from '../support/world.ts'

let world: World
afterEach(() => world.stop())

const [a, b] = [cidOf('a'), cidOf('b')]
const [first, second, third] = PEERS
const isLeaderless = true
type Settings = Partial<ClusterSettings>

async function start(count: number, settings: Settings | ((index: number) => Settings) = {}, untrusted: PeerId[] = []) {
  world = await World.start(count, settings, [], { isLeaderless })
  for (const peer of untrusted) world.untrusted.add(peer)
  await world.clock.advance(2_000)
}
const on = (...peers: PeerId[]) => ({
  replicationFactorMin: peers.length,
  replicationFactorMax: peers.length,
  userAllocations: peers,
})
async function pin(cid: CidText, options = {}) {
  await world.first.cluster.pin(pinOf(cid, options))
  await world.clock.advance(2_000)
}
const allocate = (cid: CidText, ...allocations: PeerId[]) =>
  world.first.deps.consensus.logPin({ ...pinOf(cid, on(...allocations)), allocations })
const holders = (cid: CidText) =>
  [...world.peers.values()].filter(({ ipfs }) => ipfs.pinned.has(cid)).map(({ id }) => id)
const allocations = (cid: CidText) => world.first.state.pins.get(cid)?.allocations.toSorted()
const listed = (index = 0) => world.peer(index).deps.peerSet.storagePeers()
const drain = (peer: PeerId) => world.run(Array.fromAsync(world.first.cluster.peerDrain(peer)))
const alerts = (index = 0) =>
  world
    .peer(index)
    .cluster.alerts()
    .map(({ name, peer }) => `${name} ${peer}`)

describe('peers', () => {
  it('are those with a valid ping; one that drops out raises an alert and stays in the overview', async () => {
    await start(3, {}, [second])
    const before = world.first.monitor.present('ping')
    await world.clock.advance(60_000)
    expect(world.first.monitor.present('ping')).toBe(before)
    expect(listed()).toEqual([first, second, third])
    world.crash(2)
    await world.clock.advance(60_000)
    expect(listed()).toEqual([first, second])
    expect(alerts().filter((alert) => alert.startsWith('ping'))).toEqual([`ping ${third}`])
    const { peers } = await world.run(world.first.cluster.overview())
    expect(peers.at(-1)).toMatchObject({ peername: 'peer2', error: expect.stringContaining('did not respond') })
  })

  it('learn of a new peer, and it of them, long before their next ping', async () => {
    await start(6)
    await world.clock.advance(14_000)
    await world.join({ isLeaderless })
    await world.clock.advance(1_000)
    expect([listed(0).length, listed(6).length]).toEqual([7, 7])
    await world.clock.advance(60_000)
    expect(world.first.deps.monitoring.relay.isRelayed).toBe(false)
  })

  it('are not displaced by a flood of metrics from strangers, which is bounded', async () => {
    await start(2)
    const { monitor } = world.first
    const ping = monitor.latestOf('ping', second)
    if (ping === undefined) throw new Error('no ping')
    const value = 'x'.repeat(60_000)
    for (let i = 10; i < 300; i++) {
      world.untrusted.add(peerIdAt(i))
      monitor.receive({ ...ping, peer: peerIdAt(i), value })
    }
    monitor.receive({ ...ping, peer: third, value })
    expect(listed().length).toBeLessThan(150)
    expect(listed()).toContain(third)
    await world.clock.advance(60_000)
    expect([listed(), monitor.latestOf('ping', peerIdAt(10))]).toEqual([[first, second], undefined])
  })

  it('cannot be removed or invited, and nothing moves', async () => {
    await start(2, { leaveOnShutdown: true })
    await pin(a, on(second))
    await expect(world.first.cluster.peerRemove(second)).rejects.toMatchObject({ code: 'NO_MEMBERSHIP' })
    await expect(world.first.cluster.invite()).rejects.toMatchObject({ code: 'CONSENSUS_UNSUPPORTED' })
    await world.peer(1).stop()
    expect([world.first.cluster.adminStates(), allocations(a)]).toEqual([[], [second]])
    expect(world.peer(1).logger.lines.filter(({ level }) => level === 'error')).toEqual([])
  })

  it('cannot be checked while they are offline', async () => {
    await start(2)
    world.crash(1)
    await world.clock.advance(60_000)
    await expect(world.run(world.first.cluster.peerCheck(second))).rejects.toMatchObject({
      code: 'BAD_REQUEST',
      message: expect.stringContaining('is offline'),
    })
  })

  it('are safe to stop without regard to a quorum', async () => {
    await start(2)
    await pin(a)
    expect((await world.run(world.first.cluster.peerCheck(second))).stop.isSafe).toBe(true)
  })
})

describe('the pins of a peer that is offline', () => {
  it('move after repin_grace_period', async () => {
    await start(3)
    await pin(a, on(first, third))
    world.crash(2)
    await world.clock.advance(110_000)
    expect(allocations(a)).toEqual([first, third])
    await world.clock.advance(90_000)
    expect(allocations(a)).toEqual([first, second])
  })

  it('are each moved only by the closest peer', async () => {
    await start(3)
    const cids = Array.from({ length: 12 }, (_, n) => cidOf(`moved ${n}`))
    for (const cid of cids) await pin(cid, on(third))
    const writes = [0, 1].map((index) => vi.spyOn(world.peer(index).deps.consensus, 'logPin'))
    world.crash(2)
    await world.clock.advance(200_000)
    const closestTo = (peer: PeerId) => cids.filter((cid) => new Closest().isClosest(peer, cid, [first, second]))
    const written = writes.map(({ mock }) => [...new Set(mock.calls.map(([{ cid }]) => cid))].sort())
    expect(written).toEqual([closestTo(first).sort(), closestTo(second).sort()])
    expect(written).not.toContainEqual([])
  })

  it('neither move nor expire on the smaller side of a partition, until `recover` is run', async () => {
    await start(2)
    await pin(a, { ...on(second), expireAt: nanosOf(world.clock.now() + 60_000) })
    Object.assign(world.first.deps.consensus.sync ?? {}, { isInMinority: true })
    world.crash(1)
    await world.clock.advance(1_000_000)
    expect(world.log).toEqual([`pin ${a}`])
    await world.run(Array.fromAsync(world.first.cluster.recoverAll()))
    await world.clock.advance(60_000)
    expect(allocations(a)).toContain(first)
  })

  it('stay during its maintenance, also if that begins after it has gone', async () => {
    await start(3)
    await pin(a, on(first, third))
    world.crash(2)
    await world.clock.advance(60_000)
    await world.peer(1).cluster.peerMaintenance(third, 600_000)
    await world.clock.advance(500_000)
    expect(allocations(a)).toEqual([first, third])
    expect(world.first.cluster.adminStates()).toMatchObject([{ peer: third }])
    expect(world.first.cluster.peerStatus().replicas).toMatchObject({ underReplicated: 0, unavailable: 0 })
    await world.clock.advance(300_000)
    expect(allocations(a)).toEqual([first, second])
  })

  it('stay until a peer that has just started could have heard its ping', async () => {
    await start(2, { repinGraceMs: 0 })
    await allocate(a, third)
    await world.run(Array.fromAsync(world.first.cluster.recoverAll()))
    await world.clock.advance(20_000)
    expect(allocations(a)).toEqual([third])
    await world.clock.advance(40_000)
    expect(allocations(a)).not.toContain(third)
  })
})

describe('a peer that is not synced', () => {
  it('pins, but unpins only what is still unpinned once it is synced', async () => {
    await start(2)
    await pin(a)
    await pin(b)
    const { state, ipfs } = world.peer(1)
    world.lagging.set(second, [])
    state.unpin(a, b)
    state.pin(pinOf(cidOf('c')))
    await world.clock.advance(60_000)
    expect(ipfs.pinned.size).toBe(3)
    await pin(a)
    world.sync(second)
    await world.clock.advance(1_000)
    expect(ipfs.journal.filter((line) => line.startsWith('unpin'))).toEqual([`unpin ${b}`])
  })

  it('keeps a recursive pin that has become a direct one', async () => {
    await start(1)
    await pin(a)
    world.lagging.set(first, [])
    world.first.state.pin({ ...pinOf(a), mode: 'direct', maxDepth: 0 })
    await world.clock.advance(60_000)
    expect(world.first.ipfs.journal).not.toContain(`unpin ${a}`)
  })

  it('refuses to collect, verify, back up, purge and expire', async () => {
    await start(1)
    await pin(a, { expireAt: nanosOf(world.clock.now() + 60_000) })
    const { cluster, ipfs, deps } = world.first
    const repoGc = vi.spyOn(ipfs, 'repoGc')
    world.lagging.set(first, [])
    expect(await world.run(cluster.repoGc())).toMatchObject([{ error: expect.stringContaining('not synced') }])
    const [checks] = await world.run(Array.fromAsync(cluster.verify()))
    expect(checks).toMatchObject([{ error: expect.stringContaining('not synced') }])
    for (const work of [() => Array.fromAsync(cluster.backup()), () => purgeHere(deps, undefined, {})])
      await expect(world.run<unknown>(work())).rejects.toMatchObject({ code: 'NOT_SYNCED' })
    await world.clock.advance(1_000_000)
    expect([repoGc.mock.calls, world.log]).toEqual([[], [`pin ${a}`]])
  })

  it('confirms no pin that it lacks, whatever its index is', async () => {
    await start(2)
    world.lagging.set(first, [])
    await world.peer(1).cluster.pin(pinOf(a, on(first)))
    expect(await world.run(world.peer(1).cluster.replicaHealth())).toMatchObject({ underReplicated: 1, unavailable: 1 })
    world.sync(first)
    await world.clock.advance(1_000)
    for (const { cluster } of world.peers.values())
      expect(await world.run(cluster.replicaHealth())).toMatchObject({ underReplicated: 0, unavailable: 0 })
  })
})

describe('an untrusted peer', () => {
  const follower = (index: number) => ({ followerMode: index === 2 })

  it('cannot make a trusted peer drop its replica', async () => {
    await start(3, follower, [third])
    await pin(a, on(second))
    await allocate(a, third)
    await world.clock.advance(600_000)
    expect(holders(a)).toEqual([second, third])
  })

  it('is no target for the drain of a trusted peer', async () => {
    await start(4, follower, [third])
    world.peer(2).ipfs.repo = { repoSize: 0n, storageMax: 1_000_000n }
    await world.clock.advance(30_000)
    await pin(a, on(second))
    await pin(b, on(second, third))
    await drain(second)
    await world.clock.advance(60_000)
    expect([holders(a).length, holders(a).includes(third), holders(b)]).toEqual([1, false, [first, PEERS[3]]])
  })

  it('cannot be the last holder after a drain', async () => {
    await start(2, {}, [second])
    await pin(a)
    await expect(drain(first)).rejects.toMatchObject({ code: 'PEER_NEEDED' })
  })

  it('can be drained', async () => {
    await start(3, follower, [third])
    await pin(a, on(third))
    await drain(third)
    await world.clock.advance(5_000)
    expect(holders(a)).toEqual(allocations(a))
    expect(holders(a)).not.toContain(third)
  })

  it('neither coordinates nor spreads admin records, and does not hide a replica', async () => {
    await start(3, { pinOnlyOnTrustedPeers: true }, [first])
    world.first.ipfs.peerId = world.peer(1).ipfs.peerId
    await pin(a, on(second))
    await world.first.deps.adminStates.set('drain', second, Number.MAX_SAFE_INTEGER)
    await world.clock.advance(600_000)
    expect([world.peer(1).cluster.adminStates(), world.log]).toEqual([[], [`pin ${a}`]])
    world.crash(1)
    await world.clock.advance(300_000)
    expect(allocations(a)).toContain(third)
  })

  it('leaves the peers that refuse it out of a status', async () => {
    await start(2, {}, [first])
    await pin(a)
    expect([...(await world.run(world.first.cluster.status(a))).peerMap]).toMatchObject([
      [first, { status: TrackerStatus.pinned }],
    ])
  })

  it('does not make a pin for all peers under-replicated', async () => {
    await start(3, follower, [third])
    world.peer(2).ipfs.stuck.add(a)
    await pin(a)
    expect(await world.run(world.first.cluster.replicaHealth())).toMatchObject({ underReplicated: 0, unavailable: 0 })
    expect((await world.run(world.first.cluster.status(a))).replicas).toEqual({ confirmed: 2, required: 2 })
  })

  it('gets no pins with pin_only_on_trusted_peers', async () => {
    await start(2, { pinOnlyOnTrustedPeers: true }, [second])
    await pin(a, on(second))
    expect(allocations(a)).toEqual([first])
  })

  it('in follower mode raises no alerts, and collects garbage only for its owner', async () => {
    await start(3, follower, [third])
    await pin(a, on(second))
    world.crash(1)
    await world.clock.advance(60_000)
    expect(alerts(2)).toEqual([])
    await expect(world.first.deps.remote.repoGcLocal(third)).rejects.toMatchObject({ code: 'RPC_NOT_AUTHORIZED' })
    expect(await world.run(world.peer(2).cluster.repoGc({ local: true }))).toMatchObject([{ error: '' }])
  })
})

describe('an expired pin', () => {
  const closestTo = (peer: PeerId) =>
    [...'abcdefghijklmnop'].map(cidOf).find((cid) => new Closest().isClosest(peer, cid, listed())) ?? a
  const expiring = () => ({ expireAt: nanosOf(world.clock.now() + 60_000) })

  it('is unpinned once, by the closest trusted peer', async () => {
    await start(3, (index) => ({ followerMode: index === 2 }), [third])
    const cid = closestTo(third)
    await pin(cid, expiring())
    await world.clock.advance(301_000)
    expect(world.log).toEqual([`pin ${cid}`, `unpin ${cid}`])
  })

  it('is unpinned later by another peer if the closest does nothing', async () => {
    await start(2, (index) => ({ stateSyncIntervalMs: index === 1 ? 1e9 : 300_000 }))
    await pin(closestTo(second), expiring())
    await world.clock.advance(601_000)
    expect(world.first.state.count).toBe(1)
    await world.clock.advance(300_000)
    expect(world.first.state.count).toBe(0)
  })
})

it('a write without an operation has the same ID in every history, and can be undone anywhere', async () => {
  await start(2)
  await pin(a)
  await world.first.deps.consensus.logUnpin(pinOf(a))
  const [[own], [other]] = await Promise.all([world.first.cluster.operations({}), world.peer(1).cluster.operations({})])
  await world.run(Array.fromAsync(world.peer(1).cluster.undo(own?.operation ?? '')))
  expect([other?.operation, world.first.state.count]).toEqual([own?.operation, 1])
})

it('a pin in an open batch counts on no other peer, while all other pins still do', async () => {
  await start(2)
  await pin(a)
  const { state, deps, cluster } = world.first
  state.pin({ ...pinOf(b, on(second)), allocations: [second] })
  const unpublished = vi.fn(() => [b])
  Object.assign(deps.consensus.sync ?? {}, { unpublished })
  expect(await world.run(cluster.replicaHealth())).toMatchObject({ underReplicated: 1, unavailable: 1 })
  world.peer(1).state.pin({ ...pinOf(b, on(second)), allocations: [second] })
  unpublished.mockReturnValue([])
  await world.clock.advance(2_000)
  expect(await world.run(cluster.replicaHealth())).toMatchObject({ underReplicated: 0, unavailable: 0 })
})

it.each([
  [first, 0],
  [second, 1],
])('an add to %s publishes the open batch %d times', async (peer, times) => {
  await start(2)
  const publish = vi.fn()
  Object.assign(world.first.deps.consensus.sync ?? {}, { publish })
  await world.run(collect(world.first.cluster.add(upload(file('one', 'one')), addOptions(on(peer)))))
  expect(publish).toHaveBeenCalledTimes(times)
})

it('a purge reports a trusted peer that is offline, since that one keeps the content', async () => {
  await start(3)
  Object.assign(world.first.deps.consensus.sync ?? {}, { offlinePeers: () => [third] })
  world.crash(2)
  await world.clock.advance(60_000)
  const purged = await world.run(world.first.cluster.purge())
  expect(purged.filter(({ error }) => error !== '').map(({ peer }) => peer)).toEqual([third])
})

it('an undo restores the pins that only the provider knows, and fails if some are lost', async () => {
  await start(1)
  async function* formerPins() {
    yield [pinOf(a), undefined]
  }
  Object.assign(world.first.deps.consensus, { formerPins })
  const undone = world.run(Array.fromAsync(world.first.cluster.undo('0123456789ab')))
  await expect(undone).rejects.toMatchObject({ code: 'HISTORY_INCOMPLETE' })
  expect([...world.first.state.pins.keys()]).toEqual([a])
})

it('the content of an expired pin stays until it is purged', async () => {
  await start(1)
  await pin(a, { expireAt: nanosOf(world.clock.now() + 60_000) })
  await world.clock.advance(1_000_000)
  expect([world.first.state.count, holders(a)]).toEqual([0, [first]])
  await world.run(world.first.cluster.purge())
  expect(holders(a)).toEqual([])
})
