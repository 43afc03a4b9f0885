import { truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { type Pin, pinOf } from '@cluster/interface'
import { node, rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { NEEDS_ROOT } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { GarbageCollector } from '../src/embedded/garbage-collector.ts'
import { Repo, type RepoOptions } from '../src/embedded/repo.ts'
import { headerBytesOf } from '../src/embedded/store/pack-format.ts'
import { freeBytesIn, MIB } from '../src/embedded/store/space.ts'
import { collect, fillDisk, packBytes, smallDisk, spyOnFiles, startNode, stored, tempFolder } from './nodes.ts'

const open = async (folder: string, options?: RepoOptions) => {
  const damages: string[] = []
  const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER, (why) => damages.push(why), options)
  onTestFinished(() => repo.close())
  return { repo, damages }
}

/** Stores blocks of which every other one is pinned, and returns those with their root. */
async function interleave(repo: Repo, count: number, bytes: number) {
  const blocks = Array.from({ length: count }, (_, i) => rawBlock(`${i}`.padEnd(bytes)))
  const live = blocks.filter((_, i) => i % 2 === 0)
  const root = node(Object.fromEntries(live.map((leaf, i) => [`${i}`, leaf])))
  for (let i = 0; i < count; i += 16) await repo.put(blocks.slice(i, i + 16).map(stored))
  await repo.put([stored(root)])
  await repo.putPin(root.cid, -1)
  return [...live, root].map(stored)
}

it('frees the space of removed blocks that lie between pinned ones', async () => {
  const folder = await tempFolder()
  const { repo } = await open(folder, { packBytes: 50_000 })
  const live = await interleave(repo, 200, 1_000)
  expect(await collect(repo)).toBe(100)
  expect(await packBytes(folder)).toBe(live.reduce((sum, { key, data }) => sum + headerBytesOf(key) + data.length, 0))
  for (const { key } of live) expect(await repo.get(key)).toBeDefined()
})

it('spares what is stored below a root, and deletes nothing if that root is corrupt', async () => {
  const folder = await tempFolder()
  const ipfs = await startNode(folder)
  const [leaf, garbage] = [rawBlock('leaf'), rawBlock('garbage')]
  const root = node({ leaf, missing: node({ other: rawBlock('other') }) })
  const spare = async function* () {
    yield root.cid
  }
  await ipfs.blockPut(stream([leaf, garbage, root]))
  expect(await Array.fromAsync(ipfs.repoGc({ spare }))).toEqual([{ key: garbage.cid, error: '' }])
  vi.spyOn(Repo.prototype, 'get').mockResolvedValueOnce(undefined)
  await expect(Array.fromAsync(ipfs.repoGc({ spare }))).rejects.toMatchObject({ code: 'GC_MUST_WAIT' })
  expect(await Array.fromAsync(ipfs.repoGc())).toHaveLength(2)
})

it('keeps a DAG that becomes needed after the sweep has begun', async () => {
  const ipfs = await startNode(await tempFolder())
  const garbage = Array.from({ length: 600 }, (_, i) => rawBlock(`garbage ${i}`))
  const leaf = rawBlock('leaf')
  const root = node({ leaf })
  await ipfs.blockPut(stream([...garbage, leaf, root]))
  const needed: Pin[] = []
  let removed = 0
  for await (const _ of ipfs.repoGc({ takeNeeded: () => needed.splice(0) }))
    if (removed++ === 0) needed.push(pinOf(root.cid))
  expect(removed).toBe(garbage.length)
  await ipfs.pin(pinOf(root.cid), { isOffline: true })
})

it('does not rewrite a pack for a few bytes while there is space', async () => {
  const folder = await tempFolder()
  const { repo } = await open(folder)
  const large = rawBlock('x'.repeat(100_000))
  await repo.put([large, rawBlock('small')].map(stored))
  await repo.putPin(large.cid, -1)
  const writev = await spyOnFiles('writev')
  expect(await collect(repo)).toBe(1)
  expect(writev).not.toHaveBeenCalled()
})

it('reports as freed only what the pack files have lost, and the rest as unused', async () => {
  const folder = await tempFolder()
  const ipfs = await startNode(folder)
  const [kept, large, small] = [rawBlock('k'.repeat(100_000)), rawBlock('l'.repeat(100_000)), rawBlock('small')]
  await ipfs.blockPut(stream([small, kept, large]))
  for (const { cid } of [kept, large]) await ipfs.pin(pinOf(cid))
  const onSpace = vi.fn()
  const before = await packBytes(join(folder, 'repo'))
  await Array.fromAsync(ipfs.repoGc({ onSpace }))
  expect(await packBytes(join(folder, 'repo'))).toBe(before)
  expect(onSpace).toHaveBeenLastCalledWith({ freedBytes: 0, unusedBytes: headerBytesOf(stored(small).key) + 5 })

  await ipfs.unpin(large.cid)
  await Array.fromAsync(ipfs.repoGc({ onSpace }))
  const freedBytes = before - (await packBytes(join(folder, 'repo')))
  expect(freedBytes).toBeGreaterThan(100_000)
  expect(onSpace).toHaveBeenLastCalledWith({ freedBytes, unusedBytes: 0 })
})

it.each([false, true])('a forced collection removes the bytes, or says why not (damaged: %s)', async (isDamaged) => {
  const folder = await tempFolder()
  const ipfs = await startNode(folder)
  const large = rawBlock('x'.repeat(100_000))
  await ipfs.blockPut(stream([rawBlock('small'), large]))
  await ipfs.pin(pinOf(large.cid))
  expect(await Array.fromAsync(ipfs.repoGc())).toHaveLength(1)
  if (isDamaged) await truncate(join(folder, 'repo/packs/00000001.pack'), 50_000)
  const forced = Array.fromAsync(ipfs.repoGc({ isForced: true }))
  if (isDamaged) return await expect(forced).rejects.toThrow('removed blocks remain on the disk')
  await forced
  expect(await packBytes(join(folder, 'repo'))).toBe(headerBytesOf(stored(large).key) + large.data.length)
})

it('a forced collection does not claim to have erased a pack that it has set aside', async () => {
  const ipfs = await startNode(await tempFolder())
  await ipfs.blockPut(stream([rawBlock('garbage')]))
  const read = await spyOnFiles('read')
  read.mockRejectedValue(Object.assign(new Error('i/o error'), { code: 'EIO' }))
  await expect(Array.fromAsync(ipfs.repoGc({ isForced: true }))).rejects.toThrow('was set aside')
})

it.for([
  { count: 128, bytes: 262_144, isRestarted: false },
  { count: 128, bytes: 262_144, isRestarted: true },
  { count: 8_192, bytes: 1_000, isRestarted: false },
])('frees interleaved blocks on a disk with 0 bytes free: %j', NEEDS_ROOT, async (kind, context) => {
  const disk = await smallDisk(48, context)
  const before = await open(join(disk, 'repo'))
  const live = await interleave(before.repo, kind.count, kind.bytes)
  if (kind.isRestarted) await before.repo.close()
  fillDisk(disk)
  const { repo, damages } = kind.isRestarted ? await open(join(disk, 'repo')) : before
  const extra = stored(rawBlock('y'.repeat(2 * MIB)))
  await expect(repo.put([extra])).rejects.toMatchObject({ code: 'IPFS_NO_SPACE' })
  // This is more than the last page of the database's log can take.
  await Promise.all(Array.from({ length: 1_000 }, (_, i) => repo.removePin(`pin ${i}`)))
  expect(await collect(repo)).toBe(kind.count / 2)
  expect(await freeBytesIn(disk)).toBeGreaterThan(0.8 * kind.bytes * (kind.count / 2))
  await repo.put([extra])
  expect(await Promise.all(live.map(async ({ key }) => (await repo.get(key))?.length))).not.toContain(undefined)
  expect(damages).toEqual([])
})

it('a read finds a block that is moved while it is being read', async () => {
  const { repo, damages } = await open(await tempFolder())
  const [first] = await interleave(repo, 20, 1_000)
  const read = await spyOnFiles('read')
  // The read finds the file cut off.
  read.mockImplementationOnce(() => collect(repo).then(() => ({ bytesRead: 0 })))
  expect((await repo.get(first?.key ?? ''))?.length).toBe(1_000)
  expect(damages).toEqual([])
})

it('keeps a block that is stored again, or for the first time, during a collection', async () => {
  const { repo } = await open(await tempFolder())
  const [old, young] = [stored(rawBlock('old')), stored(rawBlock('young'))]
  await repo.put([old])
  const pins = repo.pins.bind(repo)
  vi.spyOn(repo, 'pins').mockImplementation(async function* () {
    await repo.put([young])
    yield* pins()
  })
  for await (const _ of new GarbageCollector(repo).collect(new AbortController().signal)) await repo.put([old])
  await repo.sweeper.compact()
  for (const { key } of [old, young]) expect(await repo.get(key)).toBeDefined()
  expect(repo.size).toBe(8)
})

it('keeps what operations hold, whether they began before the collection or during it, and have ended or not', async () => {
  const { repo } = await open(await tempFolder())
  const blocks = ['before', 'during', 'running', 'released'].map((text) => stored(rawBlock(text)))
  const [before = '', during = '', running = '', released = ''] = blocks.map(({ key }) => key)
  await repo.put(blocks)
  const gc = new GarbageCollector(repo)
  const holding = async (key: string) => {
    const work = gc.begin()
    await work.hold(key)
    return work
  }
  using _running = await holding(running)
  const early = await holding(before)
  ;(await holding(released))[Symbol.dispose]()
  const pins = repo.pins.bind(repo)
  vi.spyOn(repo, 'pins').mockImplementationOnce(async function* () {
    for (const work of [early, await holding(during)]) work[Symbol.dispose]()
    yield* pins()
  })
  const { signal } = new AbortController()
  expect(await Array.fromAsync(gc.collect(signal))).toEqual([released])
  expect(await Array.fromAsync(gc.collect(signal))).toEqual([before, during])
})
