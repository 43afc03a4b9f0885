import type { ReadBackOptions } from '@cluster/interface'
import { systemClock } from '@cluster/runtime'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { expect, it } from 'vitest'
import type { BlockDisk } from '../src/block-disk.ts'
import { readBack } from '../src/read-back.ts'

const DIRECTORY = Uint8Array.of(0x08, 1)
const FILE = Uint8Array.of(0x08, 2)
/** With a bit field, murmur3 and a fanout of 256. */
const SHARD = Uint8Array.of(0x08, 5, 0x12, 1, 0x30, 0x28, 0x22, 0x30, 0x80, 0x02)

const blocks = new Map<string, { label: string; data: Uint8Array }>()

async function block(label: string, Data: Uint8Array = Buffer.from(label), links: Record<string, CID> = {}) {
  const Links = Object.entries(links).map(([Name, Hash]) => ({ Name, Hash }))
  const data = dagPb.encode(dagPb.prepare({ Data, Links }))
  const cid = CID.createV0(await sha256.digest(data))
  blocks.set(`${cid}`, { label, data })
  return cid
}

const file = await block('file', FILE, { a: await block('chunk 1'), b: await block('chunk 2') })
const inner = await block('inner', SHARD, { '1Fx.jpg': file })
const photos = await block('photos', SHARD, { '0A': inner, 'FFy.jpg': await block('y') })
const notes = await block('notes', DIRECTORY, { n: await block('n') })
const version = async (n: number) => block(`v${n}`, DIRECTORY, { photos, notes, log: await block(`log ${n}`) })
const [v1, v2] = [await version(1), await version(2)]

function diskWithout(...missing: string[]) {
  const labels: string[] = []
  const disk: BlockDisk = {
    clock: systemClock,
    async read(cid) {
      const { label = '', data } = blocks.get(`${cid}`) ?? {}
      labels.push(label)
      await new Promise(setImmediate)
      return data === undefined || missing.includes(label) ? 'missing' : data
    },
    replace: async () => undefined,
    fetch: async () => undefined,
  }
  const pass = {}
  const read = (cid: CID, options: ReadBackOptions = {}, maxDepth = -1) =>
    readBack(disk, { cid: `${cid}`, maxDepth }, { isWhole: true, pass, ...options })
  return { read, take: () => labels.splice(0).sort() }
}

it('reads only what an earlier read of the pass has not found intact', async () => {
  const { read, take } = diskWithout()
  await read(v1)
  take()
  expect(await read(v2)).toMatchObject({ blocks: 2, bad: 0 })
  expect(take()).toEqual(['log 2', 'v2'])
})

it('reads a block once for concurrent reads', async () => {
  const { read, take } = diskWithout()
  await Promise.all([read(v1), read(v2)])
  const labels = take()
  expect(labels).toEqual([...new Set(labels)])
})

it('finds a bad block under each pin, and rereads only its ancestors', async () => {
  const { read, take } = diskWithout('chunk 2')
  await read(v1)
  expect((await read(v2)).bad).toBe(1)
  take()
  expect((await read(v2)).bad).toBe(1)
  expect(take()).toEqual(['chunk 2', 'file', 'inner', 'photos', 'v2'])
})

it('takes no subtree for intact of which a read has seen only a part', async () => {
  const { read } = diskWithout('chunk 1')
  for (const depth of [0, 1, 2, 3]) expect((await read(v1, {}, depth)).bad).toBe(0)
  expect((await read(v1, { resumable: { from: [2, 0, 0, 1], onBlock: async () => {} } })).bad).toBe(0)
  expect((await read(v1)).bad).toBe(1)
})

it('names each damaged file or directory once, also in sharded directories', async () => {
  const { read } = diskWithout('chunk 1', 'chunk 2', 'notes', 'v2')
  expect((await read(v1, { maxPaths: 5 })).damagedPaths).toEqual(['/notes', '/photos/x.jpg'])
  expect((await read(v1, { maxPaths: 1 })).damagedPaths).toHaveLength(1)
  expect((await read(v2, { maxPaths: 5 })).damagedPaths).toEqual(['/'])
})
