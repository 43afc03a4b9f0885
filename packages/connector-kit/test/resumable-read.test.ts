import { systemClock } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { expect, it } from 'vitest'
import type { BlockDisk } from '../src/block-disk.ts'
import { readBack } from '../src/read-back.ts'

const DAG_JSON = 0x0129
const blocks = new Map<string, { name: string; data: Uint8Array }>()

async function node(name: string, ...links: string[]): Promise<string> {
  const data = new TextEncoder().encode(JSON.stringify([name, ...links.map((link) => ({ '/': link }))]))
  const cid = CID.createV1(DAG_JSON, await sha256.digest(data)).toString()
  blocks.set(cid, { name, data })
  return cid
}

const shared = await node('shared')
const tree = await node(
  'root',
  await node('a', await node('a1'), shared),
  await node('b', await node('b1'), await node('b2', shared), await node('b3')),
)
const ORDER = ['root', 'a', 'a1', 'shared', 'b', 'b1', 'b2', 'b3']

async function read(cid: string, from: readonly number[], missing?: string) {
  const names: string[] = []
  const positions: (readonly number[])[] = []
  const disk: BlockDisk = {
    clock: systemClock,
    async read(wanted) {
      expect(names, 'the previous block is still being reported').toHaveLength(positions.length)
      const block = blocks.get(wanted.toString())
      if (block === undefined || block.name === missing) return 'missing'
      names.push(block.name)
      return block.data
    },
    replace: async () => undefined,
    fetch: async () => undefined,
  }
  const onBlock = async (_: number, position: readonly number[]) => {
    await new Promise(setImmediate)
    positions.push(position)
  }
  const { bad } = await readBack(disk, { cid, maxDepth: -1 }, { isWhole: true, resumable: { from, onBlock } })
  return { names, positions, bad }
}

it('reads each block once, one at a time, depth first', async () => {
  expect((await read(tree, [])).names).toEqual(ORDER)
})

it('resumes at any position without missing a block, and never goes back', async () => {
  const { positions } = await read(tree, [])
  for (const [i, from] of positions.entries()) {
    const resumed = await read(tree, from)
    expect(resumed.names).toEqual(expect.arrayContaining(ORDER.slice(i)))
    expect(resumed.positions[0]).toEqual(from)
  }
  expect((await read(tree, [1, 2])).names).toEqual(['root', 'b', 'b3'])
})

it('reports no position beyond a bad block', async () => {
  expect(await read(tree, [], 'shared')).toEqual({ names: ['root', 'a', 'a1'], positions: [[], [0], [0, 0]], bad: 1 })
})

it('keeps positions short in a long chain, and still reaches its end after resuming', async () => {
  let chain = await node('end')
  for (let i = 0; i < 100; i++) chain = await node(`link ${i}`, chain)
  const last = (await read(chain, [])).positions.at(-1) ?? []
  expect(last).toHaveLength(32)
  expect((await read(chain, last)).names.at(-1)).toBe('end')
})
