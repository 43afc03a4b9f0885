import { hasherNamed } from '@cluster/importer'
import { PinType } from '@cluster/interface'
import { partsOf } from '@cluster/peer-kit'
import { addOptions, collect } from '@cluster/testkit'
import { CarWriter } from '@ipld/car'
import { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { World } from '../../support/world.ts'

it('pins and unpins a cluster DAG with more shards than fit into one node', async () => {
  const world = await World.start(1)
  const { state, cluster, deps } = world.first
  const blocks = Array.from({ length: 5_990 }, (_, i) => {
    const bytes = new Uint8Array(1_000).fill(i).fill(i >> 8, 1)
    return { cid: CID.createV1(0x55, hasherNamed('sha2-256').digest(bytes)), bytes }
  })
  const { writer, out } = CarWriter.create(blocks.slice(0, 1).map(({ cid }) => cid))
  const written = Promise.all(blocks.map((block) => writer.put(block))).then(() => writer.close())
  await collect(cluster.addCar(out, addOptions({ shard: true, shardSize: 1_500n })))
  await written

  const root = blocks[0]?.cid.toString() ?? ''
  const all = await partsOf(deps, { reference: state.pins.get(root)?.reference }, {})
  expect(all).toHaveLength(5_990 + 3)
  expect([...state.pins.keys()].sort()).toEqual([root, ...all].sort())
  // The cluster DAG's nodes must be pinned non-recursively, since a recursive pin would copy all shards to every peer.
  const nodes = [...state.pins.values()].filter(({ type }) => type === PinType.clusterDag)
  expect(nodes.map(({ maxDepth }) => maxDepth)).toEqual([0, 0, 0])

  await cluster.unpin(root)
  expect(state.count).toBe(0)
  await world.stop()
})
