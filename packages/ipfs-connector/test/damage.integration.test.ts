import { cp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOfKey, keyOf } from '@cluster/connector-kit'
import { IpfsPinStatus, pinOf } from '@cluster/interface'
import { rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { systemClock } from '@cluster/runtime'
import { flips, MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { ClassicLevel } from 'classic-level'
import { CID } from 'multiformats/cid'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import type { StoredBlock } from '../src/embedded/store/stored-block.ts'
import { collect, sizesIn, spyOnFiles, startNode, tempFolder } from './nodes.ts'

const blockOf = (text: string): StoredBlock => {
  const { cid, data } = rawBlock(text)
  return { key: keyOf(CID.parse(cid)), data }
}
const blocks = Array.from({ length: 100 }, (_, i) => blockOf(`${i} `.repeat(1_000)))
const TOTAL = blocks.reduce((sum, { data }) => sum + data.length, 0)
const FIRST_PACK = 'packs/00000001.pack'

/** A closed repository with blocks and a pin. With `inTables`, everything has been flushed from the log to tables. */
const closedRepo = async ({ inTables = false } = {}): Promise<string> => {
  const folder = join(await tempFolder(), 'repo')
  const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER)
  for (const block of blocks) await repo.put([block])
  await repo.putPin('pinned', -1)
  await repo.close()
  if (inTables) await (await Repo.open(folder, Number.MAX_SAFE_INTEGER)).close()
  return folder
}

const opened = async (folder: string) => {
  const damages: string[] = []
  const log = new MemoryLogger()
  const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER, (why) => damages.push(why), { log })
  onTestFinished(() => repo.close())
  return { repo, damages, log }
}

const fileOf = async (folder: string, kind: RegExp): Promise<string> =>
  join(folder, (await readdir(folder)).find((name) => kind.test(name)) ?? '')

const flipBit = async (file: string, at: (bytes: Buffer) => number): Promise<void> => {
  const bytes = await readFile(file)
  const place = at(bytes)
  bytes[place] = (bytes[place] ?? 0) ^ 1
  await writeFile(file, bytes)
}

const middle = (bytes: Buffer): number => bytes.length >> 1

it('reports no corruption for an intact repository and trusts its pins', async () => {
  const { repo, damages } = await opened(await closedRepo())
  expect(damages).toEqual([])
  expect(await repo.pin('pinned')).toMatchObject({ depth: -1, isSuspect: false })
})

it('stores a block again whose pack was deleted while it was open', async () => {
  const folder = await closedRepo()
  const { repo, damages } = await opened(folder)
  const [first, second] = blocks as [StoredBlock, StoredBlock]
  expect(await repo.get(first.key)).toBeDefined()
  await rm(join(folder, FIRST_PACK))
  expect([await repo.get(first.key), damages.length]).toEqual([undefined, 1])
  await repo.put([second])
  await repo.sync()
  expect((await readFile(join(folder, 'packs/00000002.pack'))).includes(Buffer.from(second.data))).toBe(true)
})

it('goes on in a new pack if the active one was deleted between two writes', async () => {
  const folder = join(await tempFolder(), 'repo')
  const { repo } = await opened(folder)
  const [first, second] = blocks as [StoredBlock, StoredBlock]
  await repo.put([first])
  await repo.sync()
  await rm(join(folder, FIRST_PACK))
  await repo.put([second])
  await repo.sync()
  expect((await readFile(join(folder, 'packs/00000002.pack'))).includes(Buffer.from(second.data))).toBe(true)
})

it('acknowledges no block in a pack that was deleted while it was being written', async () => {
  const folder = join(await tempFolder(), 'repo')
  const { repo } = await opened(folder)
  await repo.put(blocks.slice(0, 1))
  await rm(join(folder, FIRST_PACK))
  await expect(repo.sync()).rejects.toThrow('has been deleted or replaced')
})

it.each([
  ['a bit of the log', async (folder: string) => flipBit(await fileOf(folder, /\.log$/), middle), 'checksum mismatch'],
  ['a table', async (folder: string) => rm(await fileOf(folder, /\.ldb$/)), 'missing files'],
  ['a bit of the MANIFEST', async (folder: string) => flipBit(await fileOf(folder, /^MANIFEST/), middle), 'checksum'],
  ['the MANIFEST file', async (folder: string) => rm(await fileOf(folder, /^MANIFEST/)), 'not point to a MANIFEST'],
  ['a bit of CURRENT', async (folder: string) => flipBit(join(folder, 'CURRENT'), middle), 'not point to a MANIFEST'],
  ['the CURRENT file', async (folder: string) => rm(join(folder, 'CURRENT')), 'not point to a MANIFEST'],
  ['the log', async (folder: string) => rm(await fileOf(folder, /\.log$/)), 'log is missing'],
])('reports a repository that lost %s, and distrusts each pin until it is pinned again', async (what, damage, why) => {
  const folder = await closedRepo({ inTables: what !== 'a bit of the log' })
  await damage(folder)
  const { repo, damages } = await opened(folder)
  expect(damages).toEqual([expect.stringContaining(why)])
  for (const { key } of blocks) expect(await repo.get(key), 'the packs restore the index').toBeDefined()
  expect(repo.size).toBe(TOTAL)
  await repo.putPin('older', -1, undefined, { ...repo.outset, epoch: 0 })
  await repo.putPin('newer', -1)
  const suspect: Record<string, boolean> = {}
  for await (const pins of repo.pins()) for (const { cid, isSuspect } of pins) suspect[cid] = isSuspect
  expect(suspect).toMatchObject({ older: true, newer: false })
  expect(suspect.pinned).not.toBe(false)
  await repo.close()
  const again = await opened(folder)
  expect(again.damages).toEqual([])
  expect(await again.repo.pin('older')).toMatchObject({ isSuspect: true })
  expect(await again.repo.pin('newer')).toMatchObject({ isSuspect: false })
})

it('treats a corrupt block as missing until it is stored again', async () => {
  const folder = await closedRepo({ inTables: true })
  const [changed = blockOf('')] = blocks
  await flipBit(join(folder, FIRST_PACK), (bytes) => bytes.indexOf(changed.data.subarray(0, 100)) + 50)
  const { repo, damages } = await opened(folder)
  const { size } = repo
  expect(await repo.get(changed.key)).toBeUndefined()
  expect(await repo.has(changed.key)).toBe(false)
  expect(damages).toEqual([expect.stringContaining('does not match its hash')])
  await repo.put([changed])
  expect(await repo.has(changed.key)).toBe(true)
  expect(Buffer.compare((await repo.get(changed.key)) ?? Buffer.alloc(0), changed.data)).toBe(0)
  expect(repo.size).toBe(size)
})

it('reports a block as newly corrupt once, and again after it was replaced', async () => {
  const folder = await tempFolder()
  const node = await startNode(folder)
  const block = rawBlock('fragile')
  const reports: unknown[] = []
  node.onBadBlock(({ isNew }) => reports.push(isNew))
  for (let round = 0; round < 2; round++) {
    await node.blockPut(stream([block]))
    await flipBit(join(folder, 'repo', FIRST_PACK), (bytes) => bytes.length - 1)
    for (let i = 0; i < 2; i++) await node.readBack(pinOf(block.cid))
  }
  expect(reports).toEqual([true, false, true, false])
})

it('does not confirm a pin again that has a block which is known to be corrupt', async () => {
  const folder = await tempFolder()
  const node = await startNode(folder)
  const [intact, damaged] = [rawBlock('intact'), rawBlock('damaged')]
  await node.blockPut(stream([intact, damaged]))
  for (const { cid } of [intact, damaged]) await node.pin(pinOf(cid))
  await flipBit(join(folder, 'repo', FIRST_PACK), (bytes) => bytes.length - 1)
  await node.readBack(pinOf(damaged.cid))
  await node.pin(pinOf(intact.cid), { isOffline: true })
  await expect(node.pin(pinOf(damaged.cid), { isOffline: true })).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
})

it('replaces a corrupt block that is put again, even if it has not been read', async () => {
  const folder = await closedRepo()
  const [changed = blockOf('')] = blocks
  await flipBit(join(folder, FIRST_PACK), (bytes) => bytes.indexOf(changed.data) + 50)
  const { repo, damages } = await opened(folder)
  await repo.put([changed])
  expect(await repo.get(changed.key)).toBeDefined()
  expect([repo.size, damages]).toEqual([TOTAL, [expect.stringContaining('does not match its hash')]])
})

it.each([
  ['a pack', (file: string) => rm(file), 0],
  ['the end of a pack', (file: string) => truncate(file, 10_000), 4],
])('reports a repository that lost %s, and stops counting those blocks', async (_, damage, left) => {
  const folder = await closedRepo()
  await damage(join(folder, FIRST_PACK))
  const { repo, damages } = await opened(folder)
  expect(damages).toEqual([expect.stringContaining('pack 1 has')])
  expect(await repo.pin('pinned')).toMatchObject({ isSuspect: true })
  expect(
    await sizesIn(
      repo,
      blocks.map(({ key }) => key),
    ),
  ).toEqual(blocks.map((_, i) => (i < left ? 2_000 : undefined)))
  expect(repo.size).toBe(left * 2_000)
  await repo.put(blocks)
  expect(repo.size).toBe(TOTAL)
})

it.each([
  ['deleted', (file: string) => rm(file), 0],
  ['truncated', (file: string) => truncate(file, 10_000), 4],
])('does not take the blocks of a pack for stored that was %s while it was open', async (_, damage, left) => {
  const folder = await closedRepo()
  const { repo } = await opened(folder)
  expect(await repo.mayHaveLostBlocks()).toBe(false)
  await damage(join(folder, FIRST_PACK))
  expect(await repo.mayHaveLostBlocks()).toBe(true)
  expect(await Promise.all(blocks.map(({ key }) => repo.has(key)))).toEqual(blocks.map((_, i) => i < left))
  await repo.put(blocks)
  for (const { key, data } of blocks) expect(await repo.get(key)).toEqual(Buffer.from(data))
})

it('keeps its blocks when the whole database is lost', async () => {
  const folder = await closedRepo()
  for (const name of await readdir(folder)) if (name !== 'packs') await rm(join(folder, name))
  const { repo, damages } = await opened(folder)
  expect([repo.size, damages]).toEqual([TOTAL, ['the index is missing']])
  for (const { key } of blocks) expect(await repo.get(key)).toBeDefined()
})

it.each<[string, (folder: string, key: string) => Promise<void>]>([
  ['header in the pack', (folder, key) => flipBit(join(folder, FIRST_PACK), (bytes) => bytes.indexOf(key) + 9)],
  [
    'key in the index',
    async (folder, key) => {
      const level = new ClassicLevel(folder)
      await level.put(`!at!${blockOf('other').key}`, (await level.get(`!at!${key}`)) ?? '')
      await level.del(`!at!${key}`)
      await level.close()
    },
  ],
])('garbage collection keeps an intact block with a corrupt %s', async (_, damage) => {
  const folder = await closedRepo()
  const { key } = blocks[50] ?? blockOf('')
  await damage(folder, key)
  const { repo } = await opened(folder)
  await repo.removePin('pinned')
  await repo.putPin(cidOfKey(key).toString(), 0)
  expect(await collect(repo)).toBe(99)
  expect(await readdir(join(folder, 'packs'))).toEqual(['00000002.pack'])
  expect((await repo.get(key))?.length).toBe(repo.size)
})

it.each([false, true])('sets a pack without a valid record aside (index damaged: %s)', async (isDamaged) => {
  const folder = await closedRepo()
  const foreign = await readFile(join(folder, FIRST_PACK))
  await writeFile(join(folder, 'packs/00000050.pack'), foreign)
  if (isDamaged) await rm(join(folder, 'CURRENT'))
  const { repo, log } = await opened(folder)
  await repo.removePin('pinned')
  await collect(repo)
  await repo.close()
  expect(foreign.equals(await readFile(join(folder, 'packs/00000050.pack.unreadable')))).toBe(true)
  expect(log.lines.filter(({ text }) => text.startsWith('set aside'))).toHaveLength(1)
})

it('does not take a read error for the torn end of a pack', async () => {
  const [folder, killed] = [await tempFolder(), await tempFolder()]
  const { repo } = await opened(folder)
  await repo.put(blocks.slice(0, 1))
  await repo.putPin('pinned', -1)
  await repo.put(blocks)
  await repo.sync()
  await cp(folder, killed, { recursive: true })
  const read = await spyOnFiles('read')
  read.mockRejectedValue(Object.assign(new Error('i/o error'), { code: 'EIO' }))
  await (await opened(killed)).repo.close()
  read.mockRestore()
  expect((await opened(killed)).repo.size).toBe(TOTAL)
})

it('searches a pack again at the next start if a rebuild of the index could not read it', async () => {
  const folder = await closedRepo()
  for (const name of await readdir(folder)) if (name !== 'packs') await rm(join(folder, name))
  const read = await spyOnFiles('read')
  read.mockRejectedValue(Object.assign(new Error('i/o error'), { code: 'EIO' }))
  for (let i = 0; i < 2; i++) await (await opened(folder)).repo.close()
  read.mockRestore()
  const { repo } = await opened(folder)
  const { key } = blocks[50] ?? blockOf('')
  await repo.putPin(cidOfKey(key).toString(), 0)
  await collect(repo)
  expect(await repo.get(key)).toBeDefined()
  await repo.close()
  expect((await opened(folder)).log.lines).toEqual([])
})

it('says how far the rebuild of the index is when it refuses to collect', async () => {
  const folder = await closedRepo()
  await rm(join(folder, 'CURRENT'))
  const clock = new VirtualClock()
  const reading = Promise.withResolvers<void>()
  const read = await spyOnFiles('read')
  read.mockImplementation(async () => {
    reading.resolve()
    throw new Error('too many open files')
  })
  const opening = Repo.open(folder, Number.MAX_SAFE_INTEGER, undefined, { clock })
  await reading.promise
  await clock.advance(10_000)
  const repo = await opening
  onTestFinished(() => repo.close())
  const refusal = repo.sweeper.indexVersion().catch(String)
  await clock.advance(10_000)
  expect(await refusal).toMatch(/0 of 1 packs.*"rebuilt the index/)
  await repo.afterReindex()
})

it('waits for a slow rebuild of the index when asked to', async () => {
  const folder = await closedRepo()
  await rm(join(folder, 'CURRENT'))
  const clock = new VirtualClock()
  const [reading, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const read = await spyOnFiles('read')
  read.mockImplementationOnce(async function (this: unknown, ...args: unknown[]) {
    reading.resolve()
    await resumed.promise
    return Reflect.apply(read, this, args)
  })
  const opening = Repo.open(folder, Number.MAX_SAFE_INTEGER, undefined, { clock })
  await reading.promise
  await clock.advance(10_000)
  const repo = await opening
  onTestFinished(() => repo.close())
  const version = repo.afterReindex().then(() => repo.sweeper.indexVersion())
  await clock.advance(60_000)
  resumed.resolve()
  expect(await version).toBe(1)
})

it.each<[string, (record: Buffer) => Buffer]>([
  ['in its data', (record) => record],
  ['in its header', (record) => record.subarray(0, 20)],
  ['before its first sector was written', (record) => record.fill(0, 0, 512)],
])('deletes a pack whose only record was torn by a crash %s', async (_, tear) => {
  const folder = await tempFolder()
  await (await opened(folder)).repo.close()
  const pack = await readFile(join(await closedRepo(), FIRST_PACK))
  await writeFile(join(folder, FIRST_PACK), tear(pack.subarray(0, 1_000)))
  await opened(folder)
  expect(await readdir(join(folder, 'packs'))).toEqual([])
})

it('repairs an unreadable table, so that its contents can be stored again', async () => {
  const folder = await closedRepo({ inTables: true })
  const { repo, damages } = await opened(folder)
  const [stored = blockOf('')] = blocks
  const other = blockOf('stored later')
  // LevelDB opens a table lazily, on the first read from it.
  for (const name of (await readdir(folder)).filter((name) => name.endsWith('.ldb')))
    await flipBit(join(folder, name), (bytes) => bytes.length - 3)
  await repo.close()
  const again = await opened(folder)
  expect([...damages, ...again.damages]).toEqual([expect.stringContaining('not an sstable')])
  await again.repo.put([stored, other])
  for (const { key, data } of [stored, other])
    expect(Uint8Array.from((await again.repo.get(key)) ?? [])).toEqual(Uint8Array.from(data))
  await again.repo.putPin('pinned', -1)
  expect(await again.repo.pin('pinned')).toMatchObject({ isSuspect: false })
})

it('never silently returns a wrong pin or block, whichever bit is flipped', async () => {
  const folder = await closedRepo()
  const cids = blocks.map(({ key }) => cidOfKey(key).toString())
  // Each time LevelDB opens, it flushes the write-ahead log of the previous run to a table.
  for (const some of [cids.slice(0, 50), cids.slice(50)]) {
    const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER)
    for (const cid of some) await repo.putPin(cid, 0)
    await repo.close()
  }
  await rm(join(folder, 'ballast'))
  const all = new Set(['pinned -1', ...cids.map((cid) => `${cid} 0`)])
  let noticed = 0
  for await (const flip of flips(folder, new SeededRandom(Number(process.env.SEED ?? 1)), 5)) {
    const copy = await tempFolder()
    await cp(folder, copy, { recursive: true })
    const damages: string[] = []
    const repo = await Repo.open(copy, Number.MAX_SAFE_INTEGER, (why) => damages.push(why))
    const read = async () => {
      for (const { key, data } of blocks) {
        const found = await repo.get(key)
        if (found !== undefined) expect(Buffer.compare(found, data), flip).toBe(0)
      }
      return (await Array.fromAsync(repo.pins())).flat()
    }
    // The next write repairs a database that is completely unreadable.
    const pins = await read().catch(async () => {
      await repo.putPin('pinned', -1)
      return read()
    })
    await repo.close()
    if (damages.length > 0) noticed++
    // A lost pin record is acceptable, because the pin tracker recreates missing pins at startup. A record with wrong
    // contents is not acceptable.
    for (const { cid, depth, isSuspect } of pins) if (!isSuspect) expect(all, flip).toContain(`${cid} ${depth}`)
  }
  expect(noticed).toBeGreaterThan(10)
})

describe('a pin record corrupted', () => {
  const [{ key } = blockOf('')] = blocks
  const cid = cidOfKey(key).toString()
  /** Applies `change` to the stored CID and record of one pin, reopens the repository, and returns its pins. */
  const pinsAfter = async (change: (record: string) => readonly [cid: string, record: string]) => {
    const folder = await closedRepo()
    const before = await Repo.open(folder, Number.MAX_SAFE_INTEGER)
    await before.removePin('pinned')
    await before.putPin(cid, 0)
    await before.close()
    const level = new ClassicLevel(folder)
    const pins = level.sublevel<string, string>('pins', { valueEncoding: 'utf8' })
    const record = (await pins.get(cid)) ?? ''
    await pins.del(cid)
    await pins.put(...change(record))
    await level.close()
    const { repo, damages } = await opened(folder)
    const found = (await Array.fromAsync(repo.pins())).flat()
    return { found, damages: [...damages], again: (await Array.fromAsync(repo.pins())).flat() }
  }

  it.each([
    ['another depth', (record: string) => record.replace('0', '1')],
    ['invalid JSON', (record: string) => record.replace(',', ';')],
    ['an empty string', () => ''],
  ])('to %s is suspect', async (_, change) => {
    const { found, damages } = await pinsAfter((record) => [cid, change(record)])
    expect(found).toMatchObject([{ cid, isSuspect: true }])
    expect(damages).toEqual([expect.stringContaining('is corrupt')])
  })

  it.each([
    ['another CID', cidOfKey(blockOf('not here').key).toString()],
    ['an invalid CID', `${cid.slice(0, -1)}!`],
  ])('to %s is dropped, because garbage collection would wait for its blocks', async (_, other) => {
    const { found, damages, again } = await pinsAfter((record) => [other, record])
    expect([found, again]).toEqual([[], []])
    expect(damages).toEqual([expect.stringContaining(other)])
  })

  it.each(['0', '[0,0]'])('is not confused with the record format of an earlier release: %s', async (record) => {
    const { found, damages } = await pinsAfter(() => [cid, record])
    expect(found).toMatchObject([{ cid, depth: 0, isSuspect: false }])
    expect(damages).toEqual([])
  })
})

it('refetches a corrupt block on read, reports it even to a later listener, and keeps trusting the pins', async () => {
  const folder = await tempFolder()
  const other = await startNode(await tempFolder())
  const { root, blocks: content } = tree('damaged', 20)
  const before = await startNode(folder)
  for (const connector of [before, other]) {
    await connector.blockPut(stream(content))
    await connector.pin(pinOf(root))
  }
  await before.stop()
  const [leaf] = content
  if (leaf === undefined) throw new Error('a tree has leaves')
  await flipBit(join(folder, 'repo', FIRST_PACK), (bytes) => bytes.indexOf(leaf.data) + 1)

  const node = await startNode(folder)
  await node.connectSwarms((await other.id()).addresses)
  expect(await node.pinLsCid(pinOf(root))).toBe(IpfsPinStatus.recursive)
  expect(Uint8Array.from(await node.blockGet(leaf.cid))).toEqual(leaf.data)
  const reported: string[] = []
  node.onBadBlock(({ cid }) => reported.push(cid))
  expect(reported).toEqual([leaf.cid])
  expect(await node.pinLsCid(pinOf(root))).toBe(IpfsPinStatus.recursive)
})

it('refetches a corrupt block that only another node has requested', async () => {
  const folder = await tempFolder()
  const { root, blocks: content } = tree('given', 20)
  const [leaf] = content
  if (leaf === undefined) throw new Error('a tree has leaves')
  const other = await startNode(await tempFolder())
  const before = await startNode(folder)
  for (const connector of [before, other]) {
    await connector.blockPut(stream(content))
    await connector.pin(pinOf(root))
  }
  await before.stop()
  await flipBit(join(folder, 'repo', FIRST_PACK), (bytes) => bytes.indexOf(leaf.data) + 1)

  const doubts: string[] = []
  const node = await startNode(folder, {}, systemClock, () => doubts.push('in doubt'))
  await node.connectSwarms((await other.id()).addresses)
  const asking = await startNode(await tempFolder())
  await asking.connectSwarms((await node.id()).addresses)
  expect(Uint8Array.from(await asking.blockGet(leaf.cid))).toEqual(leaf.data)
  expect(doubts).toEqual([])
  await other.stop()
  expect(Uint8Array.from(await node.blockGet(leaf.cid))).toEqual(leaf.data)
})

it('collects nothing if the index was damaged after the caller chose what to keep', async () => {
  const folder = await tempFolder()
  const [pinned, unpinned] = [rawBlock('pinned'), rawBlock('unpinned')]
  const before = await startNode(folder)
  await before.blockPut(stream([pinned, unpinned]))
  await before.pin(pinOf(pinned.cid))
  await before.stop()
  await rm(join(folder, 'repo/CURRENT'))
  const node = await startNode(folder)
  await expect(Array.fromAsync(node.repoGc({ indexVersion: 0 }))).rejects.toThrow('may lack pins')
  expect(await Array.fromAsync(node.repoGc({ indexVersion: await node.indexVersion() }))).toHaveLength(1)
  expect(await Array.fromAsync(node.pinLs())).toEqual([])
  expect(await Array.fromAsync(node.pinLs({ includesSuspect: true }))).toMatchObject([{ cid: pinned.cid }])
})
