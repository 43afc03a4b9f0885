import { readdirSync } from 'node:fs'
import { cp, rm, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { keyOf } from '@cluster/connector-kit'
import { isClusterError, pinOf } from '@cluster/interface'
import { node, rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { NEEDS_LINUX, VirtualClock } from '@cluster/testkit'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { Database } from '../src/embedded/store/database.ts'
import { headerBytesOf } from '../src/embedded/store/pack-format.ts'
import type { StoredBlock } from '../src/embedded/store/stored-block.ts'
import { limitFiles, packBytes, spyOnFiles, startNode, tempFolder } from './nodes.ts'

const blockOf = (text: string): StoredBlock => {
  const { cid, data } = rawBlock(text)
  return { key: keyOf(CID.parse(cid)), data }
}

it('accepts back-to-back writes', async () => {
  const repo = await Repo.open(join(await tempFolder(), 'repo'), Number.MAX_SAFE_INTEGER)
  onTestFinished(() => repo.close())
  const blocks = ['a', 'b', 'c'].map(blockOf)
  for (const block of blocks) await repo.put([block])
  expect(repo.size).toBe(3)
})

it('finishes pending writes before closing', async () => {
  const folder = join(await tempFolder(), 'repo')
  const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER)
  const put = repo.put([blockOf('a')])
  await repo.close()
  await put
  await expect(repo.put([blockOf('b')])).rejects.toSatisfy((err) => isClusterError(err, 'STOPPED'))
  const again = await Repo.open(folder, Number.MAX_SAFE_INTEGER)
  expect(again.size).toBe(1)
  await again.close()
})

it('blocks stored after a full disk survive a crash', NEEDS_LINUX, async () => {
  const folder = await tempFolder()
  const repo = await Repo.open(join(folder, 'repo'), Number.MAX_SAFE_INTEGER)
  const [before, during, after] = ['before', 'during', 'after'].map(blockOf)
  if (!before || !during || !after) throw new Error('three blocks')
  await repo.put([before])
  const { size } = await stat(join(folder, 'repo/packs/00000001.pack'))
  // Let the next write succeed partially, as on a disk that fills up.
  await limitFiles(String(size + 10))
  try {
    await expect(repo.put([during])).rejects.toSatisfy((err) => isClusterError(err, 'IPFS_READ_ONLY'))
    expect(await repo.has(before.key)).toBe(true)
  } finally {
    await limitFiles('unlimited')
  }
  await repo.put([after])
  await cp(join(folder, 'repo'), join(folder, 'killed'), { recursive: true })
  await repo.close()

  const killed = await Repo.open(join(folder, 'killed'), Number.MAX_SAFE_INTEGER)
  expect(await Promise.all([before, during, after].map(({ key }) => killed.has(key)))).toEqual([true, false, true])
  expect(killed.size).toBe(before.data.length + after.data.length)
  await killed.close()
})

it(
  'pins succeed and survive a crash once space is freed, after the database could not be written',
  NEEDS_LINUX,
  async () => {
    const folder = await tempFolder()
    const repo = await Repo.open(join(folder, 'repo'), Number.MAX_SAFE_INTEGER)
    onTestFinished(() => repo.close())
    const blocks = Array.from({ length: 100 }, (_, i) => blockOf(`${i}`))
    await repo.put(blocks)
    await repo.sync()
    await limitFiles('1000')
    try {
      // The first attempt tears the log, and the second fails to replace it with a table.
      for (const cid of ['a', 'b']) await expect(repo.putPin(cid, -1)).rejects.toMatchObject({ code: 'IPFS_READ_ONLY' })
      for (const { key } of blocks) expect(await repo.has(key)).toBe(true)
    } finally {
      await limitFiles('unlimited')
    }
    await Promise.all([repo.put([blockOf('after')]), repo.putPin('a', -1), repo.putPin('b', -1)])
    await cp(join(folder, 'repo'), join(folder, 'killed'), { recursive: true })
    const killed = await Repo.open(join(folder, 'killed'), Number.MAX_SAFE_INTEGER)
    onTestFinished(() => killed.close())
    expect(await killed.pin('b')).toMatchObject({ cid: 'b', depth: -1, isSuspect: false })
    expect(killed.size).toBe(repo.size)
  },
)

it('does not write a block again that it has', async () => {
  const folder = await tempFolder()
  const block = blockOf('a')
  for (let run = 0; run < 2; run++) {
    const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER)
    await Promise.all([repo.put([block, block]), repo.put([block])])
    await repo.put([block])
    await repo.close()
  }
  expect(await packBytes(folder)).toBe(headerBytesOf(block.key) + 1)
})

it('stores concurrent puts with one write, and refuses only those that do not fit', async () => {
  const repo = await Repo.open(await tempFolder(), 100)
  onTestFinished(() => repo.close())
  const writev = await spyOnFiles('writev')
  const texts = Array.from({ length: 32 }, (_, i) => (i === 5 ? 'x'.repeat(100) : `${i}`))
  const results = await Promise.allSettled(texts.map((text) => repo.put([blockOf(text)])))
  expect(results.map(({ status }) => status)).toEqual(texts.map((_, i) => (i === 5 ? 'rejected' : 'fulfilled')))
  expect(writev).toHaveBeenCalledOnce()
})

it('keeps few files open, however many packs are read at once', NEEDS_LINUX, async () => {
  const repo = await Repo.open(await tempFolder(), Number.MAX_SAFE_INTEGER, undefined, { packBytes: 1 })
  onTestFinished(() => repo.close())
  const blocks = Array.from({ length: 200 }, (_, i) => blockOf(`${i}`))
  for (const block of blocks) await repo.put([block])
  const before = readdirSync('/proc/self/fd').length
  let most = 0
  const read = async ({ key, data }: StoredBlock) => {
    expect((await repo.get(key))?.length).toBe(data.length)
    most = Math.max(most, readdirSync('/proc/self/fd').length - before)
  }
  await Promise.all(blocks.map(read))
  expect(most).toBeLessThan(70)
})

it('writes the index as it grows, so that it does not pile up in memory', async () => {
  const repo = await Repo.open(await tempFolder(), Number.MAX_SAFE_INTEGER)
  onTestFinished(() => repo.close())
  const write = vi.spyOn(Database.prototype, 'write')
  onTestFinished(() => write.mockRestore())
  for (let i = 0; i < 20; i++) await repo.put(Array.from({ length: 1_000 }, (_, j) => blockOf(`${i} ${j}`)))
  expect(write.mock.calls.map(([changes]) => Math.round([...changes].length / 1_000))).toEqual([9, 9])
})

it.each([
  ['truncated', (path: string) => truncate(path, 10)],
  ['deleted', (path: string) => rm(path)],
])('tells no size of a block whose pack was %s while the node ran', async (_, damage) => {
  const folder = await tempFolder()
  const connector = await startNode(folder)
  const block = rawBlock('lost')
  await connector.blockPut(stream([block]))
  await damage(join(folder, 'repo/packs/00000001.pack'))
  expect(await connector.blockSizes([block.cid])).toEqual([undefined])
})

it('does not hide the truncation of its active pack by appending to it', async () => {
  const folder = await tempFolder()
  const connector = await startNode(folder)
  const [lost, next] = [rawBlock('lost'), rawBlock('next')]
  await connector.blockPut(stream([lost]))
  await truncate(join(folder, 'repo/packs/00000001.pack'), 10)
  await connector.blockPut(stream([next]))
  expect(await connector.blockSizes([lost.cid, next.cid])).toEqual([undefined, next.data.length])
})

it('tells the sizes of blocks, and pins stored leaves, without reading them', async () => {
  const clock = new VirtualClock()
  const connector = await startNode(await tempFolder(), {}, clock)
  const data = dagPb.encode({ Data: new Uint8Array(1_000), Links: [] })
  const leaf = { cid: CID.createV0(await sha256.digest(data)).toString(), data }
  const [first, second] = [node({ first: leaf }), node({ second: leaf })]
  await connector.blockPut(stream([leaf, first, second]))
  const read = await spyOnFiles('read')
  const sizes = await connector.blockSizes([leaf.cid, rawBlock('missing').cid, 'bafkqabtimvwgy3yk'])
  expect(sizes).toEqual([data.length, undefined, 6])
  await connector.pin(pinOf(first.cid))
  expect(read).toHaveBeenCalledTimes(1)
  await clock.advance(2 * 60 * 60 * 1_000)
  await connector.pin(pinOf(second.cid))
  expect(read).toHaveBeenCalledTimes(2)
})
