import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { afterEach, expect, it, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

let world: World
afterEach(() => world.stop())

const [own, missing] = [cidOf('own'), cidOf('missing')]

async function unsyncedPeer(isFirstSync: boolean) {
  world = await World.start(1, {}, [], { isLeaderless: true })
  const { cluster, deps } = world.first
  await world.run(cluster.pin(pinOf(own)))
  world.lagging.set(PEERS[0], [])
  const sync = { state: 'waiting', heads: 0, height: 0, missingNodes: 0, isFirstSync } as const
  vi.spyOn(deps.consensus, 'status').mockReturnValue({ ...deps.consensus.status(), sync })
  return cluster
}

it('until its first sync, a peer neither lists its pins nor reports a CID as not pinned', async () => {
  const cluster = await unsyncedPeer(true)
  for (const read of [
    () => Array.fromAsync(cluster.pins(0)),
    () => Array.fromAsync(cluster.statusAll(0)),
    () => Array.fromAsync(cluster.backup()),
    () => cluster.pinGet(missing),
    () => cluster.status(missing),
    () => cluster.explain(missing),
    () => cluster.unpin(missing),
  ])
    await expect(world.run<unknown>(read())).rejects.toMatchObject({ code: 'NOT_SYNCED' })
  expect([await world.run(cluster.pinGet(own)), await world.run(cluster.status(own))]).toMatchObject([
    { cid: own },
    { cid: own },
  ])
})

it('a peer that has been synced before serves the pins that it has', async () => {
  const cluster = await unsyncedPeer(false)
  expect(await world.run(Array.fromAsync(cluster.pins(0)))).toMatchObject([[{ cid: own }]])
  await expect(world.run(cluster.pinGet(missing))).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' })
})
