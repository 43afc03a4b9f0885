import { PinKey, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

let world: World
afterEach(() => world.stop())

const cid = cidOf('wanted')

async function start() {
  world = await World.start(3)
  for (const { ipfs } of world.peers.values()) Object.assign(ipfs, { canSearch: true }).stuck.add(cid)
}

it('searches while a member is off', async () => {
  await start()
  world.crash(2)
  const pin = vi.spyOn(world.first.ipfs, 'pin')
  await world.run(world.first.cluster.pin(pinOf(cid)))
  await world.clock.advance(1_000)
  expect(await world.run(Promise.resolve(pin.mock.lastCall?.[1]?.maySearch?.()))).toBe(true)
})

it('a follower does not mark an upload that it has yet to apply', async () => {
  await start()
  world.lagging.set(PEERS[1], [])
  await world.run(world.first.deps.pins.pin(pinOf(cid), { isUpload: true }))
  const { metadata } = await world.run(world.peer(1).cluster.pin(pinOf(cid, { name: 'again' })))
  expect(metadata).not.toHaveProperty(PinKey.search)
})
