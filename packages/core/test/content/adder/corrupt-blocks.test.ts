import { keyOf } from '@cluster/connector-kit'
import type { AddOptions } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { noise } from '../../capacity/dags.ts'
import { DagIpfs } from '../../support/dag-ipfs.ts'
import { addOptions, collect, file, upload } from '../../support/uploads.ts'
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
    vi.spyOn(fake, 'readBack').mockResolvedValue({ blocks: 0, bytes: 0, mended: 0, bad: 1, why: 'not overwritten' })
  await expect(add()).rejects.toThrow('not overwritten')
})
