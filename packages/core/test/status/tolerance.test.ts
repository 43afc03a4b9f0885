import { failureToleranceOf } from '@cluster/health'
import { type PeerId, pinOf } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { cidOf } from '@cluster/testkit'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { RECHECK_MS } from '../../src/status/edited-pins.ts'
import { PEERS, World } from '../support/world.ts'

const [, B, C] = PEERS
const [a, b] = [cidOf('a'), cidOf('b')]
let world: World
afterEach(() => world.stop())

const on = (...peers: PeerId[]) => ({
  replicationFactorMin: peers.length,
  replicationFactorMax: peers.length,
  userAllocations: peers,
})
async function pin(cid: string, options = {}, ms = 30_000): Promise<void> {
  await world.run(world.first.cluster.pin(pinOf(cid, options)))
  await world.clock.advance(ms)
}
const overview = () => world.run(world.first.cluster.overview())
const counted = async () => (await world.run(world.first.cluster.replicaHealth())).faults
const fewest = async () => (await counted())?.fewestReplicas
const silence = (index: number) =>
  vi.spyOn(world.peer(index).ipfs, 'pin').mockImplementation((_, options) => pause(world.clock, 1e9, options?.signal))

describe('the fewest replicas', () => {
  it('are those of the weakest pin, which is not read while it is healthy', async () => {
    world = await World.start(3)
    expect(await fewest()).toBeUndefined()
    await pin(a)
    expect(await fewest()).toBe(3)
    await pin(b, on(B))
    const reads = [vi.spyOn(world.first.state, 'list'), vi.spyOn(world.first.state, 'get')]
    expect(await fewest()).toBe(1)
    for (const read of reads) expect(read).not.toHaveBeenCalled()
    await pin(b, on(B, C))
    expect(await fewest()).toBe(2)
    await world.run(world.first.cluster.unpin(b))
    expect(await fewest()).toBe(3)
  })

  it('leave out a peer that has just failed, also in maintenance', async () => {
    world = await World.start(3, { disableRepinning: true })
    await world.first.cluster.peerMaintenance(C, 3_600_000)
    await pin(a, on(B, C))
    expect((await overview()).replicas?.fewestReplicas).toBe(2)
    world.crash(2)
    expect((await overview()).replicas?.fewestReplicas).toBeUndefined()
    await world.clock.advance(20_000)
    expect((await overview()).replicas).toMatchObject({ fewestReplicas: 1, underReplicated: 0 })
  })

  it('do not rise with the factor before the new replica exists', async () => {
    world = await World.start(3)
    await pin(a, on(B))
    silence(2)
    await pin(a, on(B, C), 1_000)
    expect(await fewest()).toBe(1)
  })

  it('are the confirmed ones of a new pin that a peer has yet to copy', async () => {
    world = await World.start(4)
    await pin(a)
    silence(3)
    await pin(b, {}, 2_000)
    expect(await counted()).toMatchObject({ fewestReplicas: 3, underReplicated: 0, inProgress: 1 })
    expect((await counted())?.copying).toBeUndefined()
    expect(failureToleranceOf(await overview())?.content).toBe(2)
  })

  it('do not fall for a new pin without any replica, and are unknown if it takes too long', async () => {
    world = await World.start(3)
    await pin(a)
    for (const index of [0, 1, 2]) silence(index)
    await pin(b, {}, 2_000)
    expect(await counted()).toMatchObject({ fewestReplicas: 3, copying: 1 })
    await world.clock.advance(300_000)
    expect([await fewest(), (await counted())?.unchecked]).toEqual([undefined, 1])
  })

  it('do not fall while an edited pin is checked again, and are unknown if that takes too long', async () => {
    world = await World.start(3)
    await pin(a, on(B, C))
    await pin(a, { ...on(B, C), name: 'checked at once' }, 100)
    expect(await fewest()).toBe(2)
    for (const index of [1, 2]) silence(index)
    for (const name of ['one', 'two']) {
      await pin(a, { ...on(B, C), name }, RECHECK_MS / 3)
      expect(await world.run(world.first.cluster.replicaHealth())).toMatchObject({
        unavailable: 1,
        faults: { fewestReplicas: 2, unavailable: 0 },
      })
    }
    await world.clock.advance(RECHECK_MS / 2)
    expect([await fewest(), (await counted())?.unchecked]).toEqual([undefined, 1])
  })

  it('do not rise when a pin that lacks a replica is edited', async () => {
    world = await World.start(3, { disableRepinning: true })
    silence(2)
    await pin(a, on(B, C), 310_000)
    await pin(a, { ...on(B, C), name: 'edited' }, 1_000)
    expect(await fewest()).toBe(1)
  })

  it('fall when a direct pin becomes recursive', async () => {
    world = await World.start(2)
    await pin(a, { mode: 'direct' })
    silence(1)
    await pin(a, {}, 1_000)
    expect(await fewest()).toBe(1)
  })
})

it.each([
  [-1, -1],
  [2, 3],
])('with the factors %i to %i, peers that share an IPFS node count once', async (min, max) => {
  world = await World.start(3, { replicationFactorMin: min, replicationFactorMax: max })
  world.peer(1).ipfs.peerId = world.first.ipfs.peerId
  await world.clock.advance(60_000)
  await pin(a)
  expect(await overview()).toMatchObject({
    replicas: { fewestReplicas: 2 },
    writes: { requiredReplicas: 2, eligiblePeers: 2 },
  })
})

it('does not count on full, drained or failed peers for uploads', async () => {
  world = await World.start(4, { replicationFactorMin: 2, replicationFactorMax: 2 })
  const eligible = async () => (await overview()).writes?.eligiblePeers
  await world.clock.advance(2_000)
  expect(await eligible()).toBe(4)
  await world.run(Array.fromAsync(world.first.cluster.peerDrain(B)))
  expect(await eligible()).toBe(3)
  world.peer(2).ipfs.repo = { repoSize: 10_000n, storageMax: 10_000n }
  await world.clock.advance(16_000)
  expect(await eligible()).toBe(2)
  world.crash(3)
  expect(await eligible()).toBe(1)
})

it('without a leader, relies neither on strangers nor on followers for writes', async () => {
  world = await World.start(4, (index) => ({ followerMode: index === 1 }), [], { isLeaderless: true })
  world.untrusted.add(C)
  await world.clock.advance(2_000)
  await pin(a)
  expect(await overview()).toMatchObject({ writes: { writers: 2, eligiblePeers: 3 } })
  expect(failureToleranceOf(await overview())).toMatchObject({ content: 2, writes: 1 })
})
