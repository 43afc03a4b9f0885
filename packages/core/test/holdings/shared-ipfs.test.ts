import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { PEERS, World } from '../support/world.ts'

const a = cidOf('a')
const [first, second, third] = PEERS
let world: World
afterEach(() => world.stop())

async function pinOn(min: number, ...peers: string[]): Promise<void> {
  const factors = { replicationFactorMin: min, replicationFactorMax: peers.length }
  await world.first.cluster.pin(pinOf(a, { ...factors, userAllocations: peers }))
  await world.clock.advance(5_000)
}

describe('two members on one IPFS node', () => {
  beforeEach(async () => {
    world = await World.start(3)
    world.peer(1).ipfs.peerId = world.first.ipfs.peerId
    await world.clock.advance(60_000)
  })

  it('have one replica between them, and an alert says why', async () => {
    await pinOn(2, first, second)
    const { cluster } = world.peer(2)
    expect(await world.run(cluster.replicaHealth())).toMatchObject({ underReplicated: 1, unavailable: 0 })
    expect((await world.run(cluster.status(a))).replicas).toEqual({ confirmed: 1, required: 2 })
    expect(cluster.alerts().filter(({ name }) => name === 'shared_ipfs')).toMatchObject([
      { value: expect.stringContaining('the same IPFS node') },
    ])
  })

  it.each([first, second])('have a replica in the health, as in the status, of a pin on %s alone', async (peer) => {
    await pinOn(2, peer, third)
    const { cluster } = world.peer(2)
    expect(world.first.state.pins.get(a)?.allocations.toSorted()).toEqual([peer, third])
    expect(await world.run(cluster.replicaHealth())).toMatchObject({ underReplicated: 0 })
    const { replicas, replication } = await world.run(cluster.status(a))
    expect([replicas, replication?.status]).toEqual([{ confirmed: 2, required: 2 }, 'pinned'])
  })

  it.each([first, second])('do not make the disk of %s safe to wipe', async (peer) => {
    await pinOn(1, first, second)
    expect((await world.run(world.peer(2).cluster.peerCheck(peer))).wipe.isSafe).toBe(false)
  })

  it.each([0, 1])('keep the content when peer %i loses its allocation to the other', async (index) => {
    await pinOn(1, first, second)
    await pinOn(1, world.peer(1 - index).id)
    await world.clock.advance(60_000)
    expect(world.peer(index).ipfs.pinned.has(a)).toBe(true)
  })

  it('get the second replica on another node after the grace period', async () => {
    await pinOn(2, first, second)
    await world.clock.advance(world.first.deps.settings.repinGraceMs + 60_000)
    expect(world.first.state.pins.get(a)?.allocations).toContain(third)
    expect(await world.run(world.first.cluster.replicaHealth())).toMatchObject({ underReplicated: 0, unavailable: 0 })
  })
})
