import { type PeerId, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, expect, it } from 'vitest'
import { PEERS, World } from '../support/world.ts'

let world: World
afterEach(() => world.stop())

const [first, second, third] = PEERS
const a = cidOf('a')

/** Three peers without a leader, of which the third has crashed with a pin. */
const afterCrash = (...holders: PeerId[]) => crashAfter(() => pinOn(...holders))

function pinOn(...userAllocations: PeerId[]) {
  const factor = userAllocations.length || -1
  return world.first.cluster.pin(
    pinOf(a, { replicationFactorMin: factor, replicationFactorMax: factor, userAllocations }),
  )
}

async function crashAfter(prepare: () => Promise<unknown>) {
  world = await World.start(3, { disableRepinning: true }, [], { isLeaderless: true })
  await world.clock.advance(2_000)
  await prepare()
  await world.clock.advance(2_000)
  world.crash(2)
  await world.clock.advance(60_000)
  Object.assign(world.first.deps.consensus.sync ?? {}, { offlinePeers: () => [third] })
}
const remove = async (peer: PeerId, isForced = false) =>
  (await world.run(Array.fromAsync(world.first.cluster.peerRemoval(peer, { isForced })))).flat().at(-1)
const isRetiredOnSecond = () => world.peer(1).deps.adminStates.get('evict', third)?.isRetired === true

it('`peers rm` retires an absent peer on all peers, and its pins move', async () => {
  await afterCrash(first, third)
  await expect(world.run(world.first.cluster.peerRemove(third))).rejects.toMatchObject({ code: 'NO_MEMBERSHIP' })
  await expect(remove(second, true)).rejects.toMatchObject({ code: 'NO_MEMBERSHIP' })
  expect(await remove(third)).toMatchObject({ isRemoved: true })
  Object.assign(world.first.deps.consensus.sync ?? {}, { offlinePeers: () => [] })
  expect(await remove(third)).toMatchObject({ wasMember: false })
  await world.clock.advance(30_000)
  expect([isRetiredOnSecond(), world.first.state.pins.get(a)?.allocations.toSorted()]).toEqual([true, [first, second]])
})

it('a retired peer is no longer reported as unreachable', async () => {
  await afterCrash(first, third)
  const listed = async () => (await world.run(world.peer(1).cluster.overview())).peers.map(({ peer }) => peer)
  expect(await listed()).toContain(third)
  await remove(third)
  await world.clock.advance(30_000)
  expect(await listed()).not.toContain(third)
})

it('`recover` retires nobody, so that a partition still heals', async () => {
  await afterCrash(first, third)
  await world.run(Array.fromAsync(world.first.cluster.recoverAll()))
  await world.clock.advance(30_000)
  expect([world.peer(1).deps.adminStates.has('evict', third), isRetiredOnSecond()]).toEqual([true, false])
})

it('a peer with the last replica of a pin is retired only by force', async () => {
  await afterCrash(third)
  await expect(remove(third)).rejects.toMatchObject({ code: 'LAST_REPLICA' })
  expect(await remove(third, true)).toMatchObject({ isRemoved: true, lastReplicas: { count: 1 } })
})

it('a peer is not retired if the only other replica of a pin cannot be read', async () => {
  await afterCrash(second, third)
  world.peer(1).ipfs.corrupt.add(a)
  world.first.ipfs.stuck.add(a)
  await expect(remove(third)).rejects.toMatchObject({ code: 'LAST_REPLICA' })
})

it('a peer is not retired until another one has the content that is pinned everywhere', async () => {
  await crashAfter(() => {
    for (const index of [0, 1]) world.peer(index).ipfs.stuck.add(a)
    return pinOn()
  })
  await expect(remove(third)).rejects.toMatchObject({ code: 'LAST_REPLICA' })
  world.peer(1).ipfs.release(a)
  await world.clock.advance(2_000)
  expect(await remove(third)).toMatchObject({ isRemoved: true })
})

it('a retirement reports the content that only that peer keeps for undo', async () => {
  await crashAfter(async () => {
    await pinOn(third)
    await world.clock.advance(2_000)
    await world.run(
      Array.fromAsync(world.first.cluster.bulk(ReadableStream.from([{ type: 'unpin', cid: a } as const]))),
    )
  })
  expect(await remove(third)).toMatchObject({ isRemoved: true, keptForUndo: { count: 1 } })
})

it('a peer that no other one trusts says so in its status, and once in its log', async () => {
  world = await World.start(2, {}, [], { isLeaderless: true })
  world.untrusted.add(second)
  await world.clock.advance(2_000)
  await world.peer(1).cluster.pin(pinOf(a))
  await world.clock.advance(120_000)
  const warnings = (index: number) => world.peer(index).logger.lines.filter(({ text }) => text.includes('reach nobody'))
  expect(
    [0, 1].map((index) => [world.peer(index).cluster.peerStatus().sync?.isDistrusted, warnings(index).length]),
  ).toEqual([
    [undefined, 0],
    [true, 1],
  ])
})
