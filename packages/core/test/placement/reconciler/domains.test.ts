import { type PeerId, type PinListOptions, PinType, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { PEERS, World } from '../../support/world.ts'

const GRACE_MS = 120_000
const CIDS = ['a', 'b', 'c', 'd', 'e', 'f'].map(cidOf)
const twice = { replicationFactorMin: 2, replicationFactorMax: 2 }
let world: World
afterEach(() => world.stop())

const holdersOf = (cid: string): PeerId[] =>
  [...world.peers.values()].flatMap((p) => (p.ipfs.pinned.has(cid) ? p.id : []))
const listed = async (options: PinListOptions) =>
  (await world.run(Array.fromAsync(world.first.cluster.pins(PinType.all, options)))).flat().map(({ cid }) => cid)
const health = () => world.run(world.first.cluster.replicaHealth())

async function pinAll(options: Parameters<typeof pinOf>[1]): Promise<void> {
  for (const cid of CIDS) await world.first.cluster.pin(pinOf(cid, options))
  await world.clock.advance(10_000)
}

describe('the spread over regions', () => {
  async function start(regions: readonly string[], disableRepinning = false) {
    world = await World.start(regions.length, { disableRepinning }, [], { regions })
    return () => CIDS.map((cid) => `${holdersOf(cid).map((id) => regions[world.members.indexOf(id)])}`)
  }
  const spread = CIDS.map(() => 'eu,us')

  it('is back after the only peer of a region was down, which keeps its replicas', async () => {
    const regionsOfPins = await start(['eu', 'eu', 'us'])
    await pinAll(twice)
    world.crash(2)
    await world.clock.advance(2 * GRACE_MS)
    expect(await health()).toMatchObject({ underReplicated: 0, misplaced: CIDS.length })
    world.revive(2)
    await world.clock.advance(GRACE_MS)
    expect(regionsOfPins()).toEqual(spread)
    expect(world.peer(2).ipfs.journal.filter((line) => line.startsWith('unpin'))).toEqual([])
    expect(await health()).toMatchObject({ misplaced: 0 })
  })

  it('is kept by a drain', async () => {
    const regionsOfPins = await start(['eu', 'eu', 'us', 'us'], true)
    for (const index of [0, 1]) world.peer(index).ipfs.repo = { repoSize: 0n, storageMax: 1_000_000n }
    await pinAll({ ...twice, userAllocations: [PEERS[0], PEERS[2]] })
    await world.clock.advance(30_000)
    await world.run(Array.fromAsync(world.first.cluster.peerDrain(PEERS[2])))
    await world.clock.advance(60_000)
    expect(regionsOfPins()).toEqual(spread)
  })

  it('is restored for pins that were added while a region was down', async () => {
    const regionsOfPins = await start(['eu', 'eu', 'us'])
    world.crash(2)
    await world.clock.advance(60_000)
    await pinAll(twice)
    expect((await listed({ isMisplaced: true })).sort()).toEqual(CIDS.toSorted())
    world.revive(2)
    await world.clock.advance(GRACE_MS)
    expect(regionsOfPins()).toEqual(spread)
    expect(await listed({ isMisplaced: true })).toEqual([])
  })

  it('gives way to the peers that a user has named', async () => {
    const regionsOfPins = await start(['eu', 'eu', 'us'])
    await pinAll({ ...twice, userAllocations: [PEERS[0], PEERS[1]] })
    await world.clock.advance(GRACE_MS)
    expect(regionsOfPins()).toEqual(CIDS.map(() => 'eu,eu'))
    expect(await health()).toMatchObject({ misplaced: 0 })
  })
})

describe('pins that were added while a peer was down', () => {
  async function addWithoutThird(disableRepinning: boolean) {
    world = await World.start(3, { disableRepinning })
    world.crash(2)
    await world.clock.advance(60_000)
    await pinAll({ replicationFactorMin: 2, replicationFactorMax: 3 })
    expect(await health()).toMatchObject({ underReplicated: 0, degraded: CIDS.length })
    world.revive(2)
    await world.clock.advance(GRACE_MS)
  }
  const copies = () => CIDS.map((cid) => holdersOf(cid).length)

  it('return to their maximum', async () => {
    await addWithoutThird(false)
    expect(copies()).toEqual(CIDS.map(() => 3))
    expect(await health()).toMatchObject({ degraded: 0 })
  })

  it('are only listed with disable_repinning, until a rebalance', async () => {
    await addWithoutThird(true)
    expect((await listed({ isDegraded: true })).sort()).toEqual(CIDS.toSorted())
    const { stuck } = world.peer(2).ipfs
    for (const cid of CIDS) stuck.add(cid)
    world.clock.schedule(20_000, () => {
      for (const cid of CIDS) world.peer(2).ipfs.release(cid)
    })
    await world.run(Array.fromAsync(world.first.cluster.rebalance({})))
    expect(copies()).toEqual(CIDS.map(() => 3))
  })
})

it('a pin whose maximum exceeds the cluster is not degraded, and grows with it', async () => {
  world = await World.start(2)
  await pinAll({ replicationFactorMin: 1, replicationFactorMax: 5 })
  expect(await health()).toMatchObject({ degraded: 0 })
  await world.join()
  await world.clock.advance(GRACE_MS)
  expect(CIDS.map((cid) => holdersOf(cid).length)).toEqual(CIDS.map(() => 3))
})

describe('pins are not topped up', () => {
  const degrade = () => {
    for (const cid of CIDS)
      for (const { state } of world.peers.values())
        state.pin({ ...pinOf(cid, { replicationFactorMin: 1, replicationFactorMax: 2 }), allocations: [PEERS[0]] })
  }
  const copiesAfterGrace = async () => {
    await world.clock.advance(2 * GRACE_MS)
    return new Set(CIDS.map((cid) => holdersOf(cid).length))
  }

  it('but are without a leader while a peer is offline, since a move overrides no change made there', async () => {
    world = await World.start(3, {}, [], { isLeaderless: true })
    world.crash(2)
    await world.clock.advance(60_000)
    degrade()
    expect(await copiesAfterGrace()).toEqual(new Set([2]))
  })
})
