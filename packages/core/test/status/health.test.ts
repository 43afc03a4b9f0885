import { type PinListOptions, PinType, pinOf } from '@cluster/interface'
import { compareCids } from '@cluster/pinset/harness'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const [a, b] = [cidOf('a'), cidOf('b')]
let world: World
afterEach(() => world.stop())

const on = (...peers: string[]) => ({
  replicationFactorMin: peers.length,
  replicationFactorMax: peers.length,
  userAllocations: peers,
})
const listed = async (options: PinListOptions, index = 0) =>
  (await world.run(Array.fromAsync(world.peer(index).cluster.pins(PinType.all, options)))).flat().map(({ cid }) => cid)

/** Asserts every way in which a peer reports pin health: counts, lists and alerts. */
async function expectHealth(index: number, underReplicated: string[], unavailable: string[]): Promise<void> {
  const { cluster } = world.peer(index)
  const counts = { underReplicated: underReplicated.length, unavailable: unavailable.length }
  expect(cluster.peerStatus().replicas).toMatchObject(counts)
  const alerts = cluster.alerts().map(({ name }) => name)
  expect(alerts.includes('too_few_copies')).toBe(underReplicated.length > 0)
  expect(alerts.includes('pins_unavailable')).toBe(unavailable.length > 0)
  expect(await world.run(cluster.overview())).toMatchObject({ replicas: counts })
  expect(await world.run(cluster.replicaHealth())).toMatchObject(counts)
  expect(await listed({ isUnderReplicated: true }, index)).toEqual(underReplicated.toSorted(compareCids))
  expect(await listed({ isUnavailable: true }, index)).toEqual(unavailable.toSorted(compareCids))
  const inList = (await world.run(Array.fromAsync(cluster.statusAll(0)))).flat()
  for (const cid of world.first.state.pins.keys()) {
    const { replicas } = await world.run(cluster.status(cid))
    expect(replicas && replicas.confirmed < replicas.required).toBe(underReplicated.includes(cid))
    expect(replicas?.confirmed === 0).toBe(unavailable.includes(cid))
    expect(inList.find((info) => info.cid === cid)?.replicas).toEqual(
      underReplicated.includes(cid) ? replicas : undefined,
    )
  }
}

describe('under-replicated pins', () => {
  it('are counted, listed and alerted while a peer is down, except those on all other peers', async () => {
    world = await World.start(3, { disableRepinning: true })
    const everywhere = cidOf('everywhere')
    await world.first.cluster.pin(pinOf(a, on(PEERS[0], PEERS[2])))
    await world.first.cluster.pin(pinOf(b, on(PEERS[0], PEERS[1])))
    await world.first.cluster.pin(pinOf(everywhere))
    await world.clock.advance(30_000)
    await expectHealth(0, [], [])
    world.crash(2)
    await world.clock.advance(20_000)
    for (const index of [0, 1]) await expectHealth(index, [a], [])
    world.revive(2)
    await world.clock.advance(20_000)
    await expectHealth(0, [], [])
  })

  it('stay unavailable when they are reallocated to a peer that cannot fetch them', async () => {
    world = await World.start(3)
    for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a, on(PEERS[2])))
    await world.clock.advance(10_000)
    world.crash(2)
    await world.clock.advance(300_000)
    expect(world.first.state.pins.get(a)?.allocations).toHaveLength(2)
    for (const index of [0, 1]) await expectHealth(index, [a], [a])
    expect(world.first.logger.lines.map(({ text }) => text)).not.toContain('no pin is under-replicated any more')
  })

  it('include those of a peer whose IPFS is down, and those that IPFS has lost when it is back', async () => {
    world = await World.start(2, { disableRepinning: true })
    const { ipfs } = world.peer(1)
    for (const cid of [a, b]) await world.first.cluster.pin(pinOf(cid, on(PEERS[1])))
    await world.clock.advance(30_000)
    ipfs.away = true
    await world.clock.advance(20_000)
    await expectHealth(0, [a, b], [a, b])
    ipfs.pinned.delete(b)
    ipfs.stuck.add(b)
    ipfs.away = false
    await world.clock.advance(60_000)
    await expectHealth(0, [b], [b])
  })

  it('do not include a pin that its former peer retains', async () => {
    world = await World.start(2)
    await world.first.cluster.pin(pinOf(a, on(PEERS[0])))
    await world.clock.advance(1_000)
    world.peer(1).ipfs.stuck.add(a)
    await world.first.cluster.pin({ ...pinOf(a, on(PEERS[1])), allocations: [PEERS[1]] })
    await world.clock.advance(30_000)
    await expectHealth(1, [], [])
  })

  it('do not include replicas in maintenance, unless no other is left', async () => {
    world = await World.start(3)
    await world.first.cluster.pin(pinOf(a, on(PEERS[0], PEERS[2])))
    await world.first.cluster.pin(pinOf(b, on(PEERS[2])))
    await world.first.cluster.peerMaintenance(PEERS[2], 3_600_000)
    await world.clock.advance(5_000)
    world.crash(2)
    await world.clock.advance(60_000)
    await expectHealth(1, [b], [b])
  })

  it('are listed from any position', async () => {
    world = await World.start(1)
    const cids = Array.from({ length: 6 }, (_, n) => cidOf(`lost ${n}`)).sort(compareCids)
    for (const cid of cids) world.first.ipfs.stuck.add(cid)
    for (const cid of [...cids, a]) await world.first.cluster.pin(pinOf(cid))
    await world.clock.advance(5_000)
    expect(await listed({ isUnavailable: true, after: cids[1] ?? '', skip: 1 })).toEqual(cids.slice(3))
  })
})

describe('counting', () => {
  async function withHealthyPins(): Promise<void> {
    world = await World.start(3, { stateSyncIntervalMs: 1e9, pinRecoverIntervalMs: 1e9, disableRepinning: true })
    for (let n = 0; n < 30; n++) await world.first.cluster.pin(pinOf(cidOf(`pin ${n}`), on(PEERS[0], PEERS[2])))
    // Stop the capacity tracker. It reads pins to look up their sizes, and these tests must not count those reads.
    await world.first.deps.capacity.stop()
    // Advance to a point between two samples of the scrubber, which also reads the pinset.
    await world.clock.advance(61_000)
  }

  it('reads no pins and queries no peers while all pins are healthy', async () => {
    await withHealthyPins()
    const { state } = world.first
    const spies = [vi.spyOn(state, 'list'), vi.spyOn(state, 'get'), vi.spyOn(world.peer(1).local, 'replicaReport')]
    await world.clock.advance(50_000)
    for (const spy of spies) expect(spy).not.toHaveBeenCalled()
  })

  it('reads only the unhealthy pins', async () => {
    await withHealthyPins()
    const [list, get] = [vi.spyOn(world.first.state, 'list'), vi.spyOn(world.first.state, 'get')]
    world.peer(1).ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a, on(PEERS[1])))
    await world.clock.advance(50_000)
    expect(world.first.cluster.peerStatus().replicas).toMatchObject({ underReplicated: 1, unavailable: 1 })
    expect(list).not.toHaveBeenCalled()
    expect(new Set(get.mock.calls.flat())).toEqual(new Set([a]))
  })

  it('does not re-read the pins of a peer that is down while nothing changes', async () => {
    await withHealthyPins()
    world.crash(2)
    await world.clock.advance(60_000)
    expect(world.first.cluster.peerStatus().replicas).toMatchObject({ underReplicated: 30, unavailable: 0 })
    const spies = [vi.spyOn(world.first.state, 'list'), vi.spyOn(world.first.state, 'get')]
    await world.clock.advance(50_000)
    for (const spy of spies) expect(spy).not.toHaveBeenCalled()
  })
})
