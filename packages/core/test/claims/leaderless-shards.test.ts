import { type CidText, type Pin, PinType, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished } from 'vitest'
import { linkNodes } from '../../src/content/adder/sharding.ts'
import { World } from '../support/world.ts'

const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1 }

/** Pins sharded content as a Go peer does, and returns the CIDs of its pins. */
function pinAsGo(world: World, root: CidText, shards: readonly CidText[]): CidText[] {
  const { root: top, blocks } = linkNodes(shards.map((cid) => CID.parse(cid)))
  const dag = top.toString()
  const pins: Pin[] = [
    ...shards.map((cid) => ({ ...pinOf(cid, everywhere), type: PinType.shard, maxDepth: 1 })),
    { ...pinOf(dag, everywhere), type: PinType.clusterDag, maxDepth: 0, reference: root },
    { ...pinOf(root, everywhere), type: PinType.meta, maxDepth: 0, reference: dag },
  ]
  for (const { ipfs, state } of world.peers.values()) {
    for (const { cid, data } of blocks) ipfs.blocks.set(cid, data)
    state.pin(...pins)
  }
  return pins.map(({ cid }) => cid)
}

it("without a leader, Go's sharded content can be unpinned, and shared shards stay", async () => {
  const world = await World.start(2, {}, [], { isLeaderless: true })
  onTestFinished(() => world.stop())
  const [one, two, shared] = [cidOf('one'), cidOf('two'), cidOf('shared')]
  pinAsGo(world, one, [shared, cidOf('only in one')])
  const ofTwo = pinAsGo(world, two, [shared, cidOf('only in two')])
  await world.clock.advance(2_000)

  await world.run(world.first.cluster.unpin(one))
  expect([...world.first.state.pins.keys()].sort()).toEqual(ofTwo.sort())
  await world.run(world.first.cluster.unpin(two))
  await world.clock.advance(2_000)
  expect(world.first.state.count).toBe(0)
  for (const { ipfs } of world.peers.values()) expect(ipfs.pinned.size).toBe(0)
})
