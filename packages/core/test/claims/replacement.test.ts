import { PinType, pinOf, successorOf } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, expect, it } from 'vitest'
import { World } from '../support/world.ts'

const [a, b, c] = ['a', 'b', 'c'].map(cidOf) as [string, string, string]
const factors = (min: number, max = min) => ({ replicationFactorMin: min, replicationFactorMax: max })
let world: World

afterEach(() => world.stop())

/** Advances the clock until every peer has scanned the pinset again. */
const nextScan = () => world.clock.advance(300_000)
const pinset = () => [...world.peer(1).state.pins.keys()].sort()
const hold = (cid: string) => {
  for (const { ipfs } of world.peers.values()) ipfs.stuck.add(cid)
}
const release = async (cid: string, peers = [...world.peers.values()]) => {
  for (const { ipfs } of peers) ipfs.release(cid)
  await settle()
}

it('keeps the old pin until enough peers hold the new one, even if the peer that got the request is gone', async () => {
  world = await World.start(3, { ...factors(2) })
  const { cluster } = world.first
  const old = await cluster.pin(pinOf(a))
  hold(b)
  const pin = await cluster.replace(a, pinOf(b, { name: 'new', metadata: { k: 'v' } }))
  expect(pin).toMatchObject({ cid: b, name: 'new', metadata: { k: 'v' } })
  expect(pin.allocations.toSorted()).toEqual(old.allocations.toSorted())
  const [one, two] = pin.allocations.map((id) => world.peers.get(id))
  if (one === undefined || two === undefined) throw new RangeError('two peers')
  await release(b, [one])
  await nextScan()
  expect(pinset()).toEqual([a, b].sort())
  await release(b, [two])
  world.lagging.set(world.first.id, [])
  await world.first.deps.tasks.stop()
  await nextScan()
  expect(pinset()).toEqual([b])
})

it('gives the new pin the highest replication of the request, the old pin and any existing pin', async () => {
  world = await World.start(4, { ...factors(2) })
  const { cluster, state } = world.first
  const soon = BigInt(world.clock.now() + 60_000) * 1_000_000n
  await cluster.pin(pinOf(a, { ...factors(1), mode: 'direct', expireAt: soon }))
  expect(await cluster.replace(a, pinOf(b))).toMatchObject({ maxDepth: -1, expireAt: undefined, ...factors(2) })
  expect(state.pins.get(b)?.allocations).toHaveLength(2)
  await cluster.pin(pinOf(c, { ...factors(3) }))
  await cluster.replace(b, pinOf(c, { expireAt: soon }))
  expect(state.pins.get(c)).toMatchObject({ expireAt: undefined, ...factors(3) })
  await cluster.replace(c, pinOf(a))
  expect(state.pins.get(a)).toMatchObject({ maxDepth: -1, ...factors(3) })
  expect(state.pins.get(a)?.allocations).toHaveLength(3)
})

it('unpins all versions older than one that is replicated', async () => {
  world = await World.start(2)
  const { cluster } = world.first
  await cluster.pin(pinOf(a))
  hold(b)
  await cluster.replace(a, pinOf(b))
  hold(c)
  await cluster.replace(b, pinOf(c))
  await nextScan()
  expect(pinset()).toEqual([a, b, c].sort())
  await release(c)
  await nextScan()
  expect(pinset()).toEqual([c])
})

it('keeps the old pin permanently if it is pinned again or its replacement is unpinned', async () => {
  world = await World.start(2)
  const { cluster, state } = world.first
  for (const cid of [a, b]) await cluster.pin(pinOf(cid, { metadata: { k: 'v' } }))
  hold(c)
  for (const cid of [a, b]) await cluster.replace(cid, pinOf(c))
  await cluster.pin(pinOf(a))
  await cluster.unpin(c)
  await nextScan()
  await cluster.pin(pinOf(c))
  await release(c)
  await nextScan()
  expect(pinset()).toEqual([a, b, c].sort())
  expect(state.pins.get(b)?.metadata).toEqual({ k: 'v' })
})

it('does not unpin a pin that was created with metadata copied from a replaced pin', async () => {
  world = await World.start(2)
  const { cluster, state } = world.first
  await cluster.pin(pinOf(a))
  hold(b)
  await cluster.replace(a, pinOf(b))
  await cluster.pin(pinOf(c, { pinUpdate: a }))
  expect(successorOf(state.pins.get(c) ?? pinOf(c))).toBeUndefined()
  await release(b)
  await nextScan()
  expect(pinset()).toEqual([b, c].sort())
})

it('allows replacing a pin with itself, and rejects a missing or sharded pin', async () => {
  world = await World.start(1)
  const { cluster, state } = world.first
  await cluster.pin(pinOf(a))
  await cluster.replace(a, pinOf(a, { name: 'new' }))
  expect(state.pins.get(a)).toMatchObject({ name: 'new', metadata: {} })
  await expect(cluster.replace(b, pinOf(a))).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
  await cluster.pin({ ...pinOf(b), type: PinType.meta, reference: a })
  await expect(cluster.replace(b, pinOf(c))).rejects.toThrow('this pin type cannot be updated')
  expect([...state.pins.keys()].sort()).toEqual([a, b].sort())
})
