import { nanosOf, pinOf } from '@cluster/interface'
import { addOptions, cidOf, upload } from '@cluster/testkit'
import { afterEach, describe, expect, it } from 'vitest'
import { PEERS, World } from '../support/world.ts'

let world: World
afterEach(() => world.stop())
const cid = cidOf('a')
const once = { replicationFactorMin: 1, replicationFactorMax: 1 }
const expiring = () => pinOf(cid, { expireAt: nanosOf(world.clock.now() + 60_000) })

describe.each([
  [['conditionalWrites'], 'conditional writes'],
  [['readBarrier'], 'read barriers'],
  [['conditionalWrites', 'readBarrier'], 'conditional writes'],
] as const)('with a provider without %j', (without, capability) => {
  const start = async () => {
    world = await World.start(3, {}, [], { without })
  }

  it('a removed peer hands its pins over', async () => {
    await start()
    await world.first.cluster.pin(pinOf(cid, { ...once, userAllocations: [PEERS[2]] }))
    await world.run(world.first.cluster.peerRemove(PEERS[2]))
    const { allocations } = await world.first.cluster.pinGet(cid)
    expect(allocations.map((peer) => world.members.includes(peer))).toEqual([true])
  })

  it('an expired pin is removed with a grace period', async () => {
    await start()
    await world.first.cluster.pin(expiring())
    await world.clock.advance(301_000)
    expect(await world.run(world.first.cluster.operations({}))).toMatchObject([
      { command: 'expire', unpinned: 1, heldUntil: expect.any(Number) },
    ])
  })

  it('a sharded add is refused with the reason', async () => {
    await start()
    await expect(Array.fromAsync(world.first.cluster.add(upload(), addOptions({ shard: true })))).rejects.toThrow(
      `cannot add sharded content: the consensus provider has no ${capability}`,
    )
  })
})

it('a consistent read is refused without read barriers', async () => {
  world = await World.start(1, {}, [], { without: ['readBarrier'] })
  await expect(world.first.cluster.readBarrier()).rejects.toMatchObject({ code: 'CONSENSUS_UNSUPPORTED' })
})

describe('voters, storage peers and trusted peers', () => {
  it('a non-voter stores pins, and the quorum does not depend on it', async () => {
    world = await World.start(2)
    const isSafeToStop = async () => (await world.run(world.first.cluster.peerCheck(PEERS[1]))).stop.isSafe
    expect(await isSafeToStop()).toBe(false)
    world.nonVoters.add(PEERS[1])
    expect(await isSafeToStop()).toBe(true)
    const pin = await world.first.cluster.pin(pinOf(cid, { ...once, userAllocations: [PEERS[1]] }))
    expect(pin.allocations).toEqual([PEERS[1]])
  })

  it('the clocks of non-voters cannot make a pin expire', async () => {
    world = await World.start(3, {}, [0, 7_200_000, 7_200_000])
    world.nonVoters.add(PEERS[1]).add(PEERS[2])
    await world.first.cluster.pin(pinOf(cid, { expireAt: nanosOf(world.clock.now() + 3_600_000) }))
    await world.clock.advance(301_000)
    expect(world.first.state.count).toBe(1)
  })

  it('an untrusted peer may not add others, and gets the pins with pin_only_on_untrusted_peers', async () => {
    world = await World.start(3, { pinOnlyOnUntrustedPeers: true })
    world.untrusted.add(PEERS[1])
    await expect(world.peer(1).deps.remote.peerAdd(PEERS[0], PEERS[3])).rejects.toMatchObject({
      code: 'RPC_NOT_AUTHORIZED',
    })
    expect((await world.first.cluster.pin(pinOf(cid, once))).allocations).toEqual([PEERS[1]])
  })
})
