import { ClusterError, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { actAsGo } from '../support/act-as.ts'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
let world: World
afterEach(() => world.stop())

const onThird = { replicationFactorMin: 1, replicationFactorMax: 1, userAllocations: [PEERS[2]] }

describe('a Go peer, which has no replica reports and no reconciler,', () => {
  async function start(): Promise<void> {
    world = await World.start(3)
    const third = world.peer(2)
    actAsGo(world, third)
    await world.clock.advance(1_000)
    third.deps.adminStates.merge = () => {}
  }

  it('is counted by its statuses', async () => {
    await start()
    world.peer(2).ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a, onThird))
    expect(await world.run(world.first.cluster.replicaHealth())).toMatchObject({ underReplicated: 1, unavailable: 1 })
    world.peer(2).ipfs.release(a)
    await world.clock.advance(20_000)
    expect(world.first.cluster.peerStatus().replicas).toMatchObject({ underReplicated: 0, unavailable: 0 })
    world.peer(2).ipfs.away = true
    await world.clock.advance(35_000)
    expect(world.first.cluster.peerStatus().replicas).toMatchObject({ underReplicated: 1, unavailable: 1 })
  })

  it('is recognized', async () => {
    await start()
    await world.run(world.first.cluster.replicaHealth())
    expect(world.first.deps.holdings.reports.get(PEERS[2])?.kind).toBe('go')
  })

  it('keeps its allocations during a rebalance, until the new peers hold the pins', async () => {
    await start()
    const cids = Array.from({ length: 9 }, (_, i) => cidOf(`pin ${i}`))
    for (const cid of cids) {
      for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(cid)
      await world.first.cluster.pin(pinOf(cid, onThird))
    }
    const allocated = () => cids.filter((cid) => world.first.state.pins.get(cid)?.allocations.includes(PEERS[2]))
    await world.clock.advance(1_000)
    const rebalancing = Array.fromAsync(world.first.cluster.rebalance())
    await world.clock.advance(30_000)
    expect(allocated()).toEqual(cids)
    for (const index of [0, 1]) world.peer(index).ipfs.heal()
    await world.run(rebalancing)
    await world.clock.advance(30_000)
    expect(allocated()).toHaveLength(3)
  })

  it('is not blocked by an unretrievable pin of another peer', async () => {
    await start()
    world.first.ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a, { ...onThird, userAllocations: [PEERS[0]] }))
    expect((await world.run(world.first.cluster.peerCheck(PEERS[2]))).wipe.isSafe).toBe(true)
    await world.run(Array.fromAsync(world.first.cluster.peerRemoval(PEERS[2])))
    expect(world.members).not.toContain(PEERS[2])
  })

  it('keeps its allocation until another peer holds the pin, and is then removed by another peer', async () => {
    await start()
    for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
    await world.first.cluster.pin(pinOf(a, onThird))
    const removing = Array.fromAsync(world.peer(1).cluster.peerRemoval(PEERS[2]))
    await world.clock.advance(60_000)
    expect(world.first.state.pins.get(a)?.allocations).toContain(PEERS[2])
    expect(world.members).toContain(PEERS[2])
    for (const index of [0, 1]) world.peer(index).ipfs.release(a)
    await world.run(removing)
    expect(world.members).not.toContain(PEERS[2])
    expect([0, 1].some((index) => world.peer(index).ipfs.pinned.has(a))).toBe(true)
  })
})

it('a peer whose replica report fails is not taken for a Go peer', async () => {
  world = await World.start(3)
  world.peer(2).local.replicaReport = () => {
    throw new ClusterError('RPC_FAILED', { why: 'unexpected' })
  }
  await world.run(world.first.cluster.replicaHealth())
  expect(world.first.deps.holdings.reports.get(PEERS[2])?.error).toBe('unexpected')
})
