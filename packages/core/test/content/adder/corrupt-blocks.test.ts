import { keyOf } from '@cluster/connector-kit'
import { type AddOptions, pinOf } from '@cluster/interface'
import { linksOf } from '@cluster/peer-kit'
import { DagIpfs, noise } from '@cluster/replica/harness'
import { parseCid } from '@cluster/runtime/forms'
import { addOptions, collect, file, upload } from '@cluster/testkit'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { storedBlocks } from '../../../src/holds/plan.ts'
import { World } from '../../support/world.ts'

let world: World
let nodes: readonly DagIpfs[]
let cid: string

async function add(options: Partial<AddOptions> = {}): Promise<string> {
  const adding = world.first.cluster.add(upload(file('file', noise('content', 500))), addOptions(options))
  return (await world.run(collect(adding))).at(-1)?.cid ?? ''
}

beforeEach(async () => {
  world = await World.start(2)
  nodes = [0, 1].map((index) => new DagIpfs(world.peer(index).ipfs))
  await world.clock.advance(1_000)
  cid = await add()
  await world.clock.advance(1_000)
  for (const node of nodes) node.stored.set(keyOf(parseCid(cid)), new Uint8Array(500))
})
afterEach(() => world.stop())

it.each([
  ['a repeated small upload', {}],
  ['a small upload with a new root', { wrap: true }],
  ['a sharded upload', { wrap: true, shard: true }],
])('%s replaces corrupt blocks that nobody has noticed', async (_, options) => {
  await add(options)
  expect(nodes.map((node) => node.has(cid))).toEqual([true, true])
})

it('a small upload fails if no destination can replace its corrupt block', async () => {
  for (const { fake } of nodes)
    vi.spyOn(fake, 'readBack').mockResolvedValue({ blocks: 0, bytes: 0, repaired: 0, bad: 1, why: 'not overwritten' })
  await expect(add()).rejects.toThrow('not overwritten')
})

it.each([
  ['a collection', (root: string) => storedBlocks(world.first.deps.ipfs, pinOf(root), { wasWhole: true })],
  ['the read of a Cluster DAG', (root: string) => linksOf(world.first.deps, root, {})],
])('a large upload replaces a recently written block at which %s has failed', async (_, read) => {
  const addLarge = async () => {
    const adding = world.first.cluster.add(
      upload(file('file', noise('large', 6 << 20))),
      addOptions({ chunker: 'size-262144' }),
    )
    return (await world.run(collect(adding))).at(-1)?.cid ?? ''
  }
  const root = await addLarge()
  await world.clock.advance(1_000)
  const [node, key] = [nodes[0], keyOf(parseCid(root))]
  node?.stored.set(key, new Uint8Array(node.stored.get(key)?.length ?? 0))
  await expect(read(root)).rejects.toThrow(root)
  await addLarge()
  expect(node?.has(root)).toBe(true)
})
