import { readdir, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { eventually, MemoryLogger, NEEDS_ROOT, VirtualClock } from '@cluster/testkit'
import { ClassicLevel } from 'classic-level'
import * as fc from 'fast-check'
import { expect, it, onTestFinished } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { keyBetween } from '../src/embedded/store/database.ts'
import { MIB } from '../src/embedded/store/space.ts'
import { ALL, format1Folder, LARGE, SMALL, UNPINNED } from './format-1.ts'
import { collect, fillDisk, packBytes, sizesIn, smallDisk, stored } from './nodes.ts'

const bytesOf = (blocks: typeof ALL): number => blocks.reduce((sum, { data }) => sum + data.length, 0)

async function open(folder: string) {
  const [log, clock] = [new MemoryLogger(), new VirtualClock()]
  const repo = await Repo.open(join(folder, 'repo'), Number.MAX_SAFE_INTEGER, (why) => log.error(why), { log, clock })
  onTestFinished(() => repo.close())
  const logged = (start: string) => eventually(() => log.lines.some(({ text }) => text.startsWith(start)))
  return { repo, log, clock, logged }
}

async function expectContent(repo: Repo, blocks = ALL): Promise<void> {
  for (const { key, data } of blocks.map(stored)) expect((await repo.get(key))?.length).toBe(data.length)
  expect(
    await sizesIn(
      repo,
      blocks.map((block) => stored(block).key),
    ),
  ).toEqual(blocks.map(({ data }) => data.length))
  for (const { root } of [LARGE, SMALL]) expect(await repo.pin(root)).toMatchObject({ depth: -1, isSuspect: false })
  expect(repo.size).toBe(bytesOf(blocks))
}

/** The releases with format 1 read the size before anything else. */
async function sizeAsFormat1(folder: string) {
  const level = new ClassicLevel(join(folder, 'repo'))
  try {
    return await level.sublevel<string, number>('meta', { valueEncoding: 'json' }).get('size')
  } finally {
    await level.close()
  }
}

it('does not vouch for a corrupt block of format 1 by moving it', async () => {
  const folder = await format1Folder()
  const [{ key } = { key: '' }] = LARGE.blocks.map(stored)
  const level = new ClassicLevel(join(folder, 'repo'))
  await level.put(`!blocks!${key}`, 'corrupt')
  await level.close()
  const { repo, logged } = await open(folder)
  await logged('migrated')
  expect([(await repo.recordOf(key)) !== undefined, await repo.get(key)]).toEqual([true, undefined])
})

it('moves the blocks of format 1 to packs while they are in use, and frees their old space', async () => {
  const folder = await format1Folder()
  const { repo, log, logged } = await open(folder)
  const added = rawBlock('added meanwhile')
  await Promise.all([
    repo.put([added, ...SMALL.blocks].map(stored)).then(() => expectContent(repo, [...ALL, added])),
    logged('migrated'),
  ])
  await expectContent(repo, [...ALL, added])
  await repo.close()
  expect(log.lines.map(({ level }) => level)).toEqual(['info', 'info'])
  expect(await packBytes(join(folder, 'repo'))).toBeLessThan(1.01 * bytesOf(ALL))
  // If a read was using a table during the last compaction, LevelDB deletes that file only later, or when it opens.
  const reopened = await open(folder)
  await reopened.repo.close()
  expect(reopened.log.lines).toEqual([])
  const tables = (await readdir(join(folder, 'repo'))).filter((name) => /\.(ldb|log)$/.test(name))
  for (const name of tables) expect((await stat(join(folder, 'repo', name))).size).toBeLessThan(100_000)
})

it('collects garbage during the migration', async () => {
  const { repo, logged } = await open(await format1Folder())
  expect(await collect(repo)).toBe(UNPINNED.length)
  await logged('migrated')
  await expectContent(repo, [...LARGE.blocks, ...SMALL.blocks])
})

it(
  'on a nearly full disk, serves every block, says what to do, and goes on when there is room',
  NEEDS_ROOT,
  async (context) => {
    const disk = await format1Folder(await smallDisk(64, context))
    fillDisk(disk)
    const other = join(disk, 'other')
    await truncate(other, (await stat(other)).size - 8 * MIB)
    const { repo, log, clock, logged } = await open(disk)
    await logged('cannot migrate')
    expect(log.lines.at(-1)?.text).toMatch(/No block is lost.*Free 100 MB/)
    await expectContent(repo)

    await expect(collect(repo)).rejects.toThrow(/needs room first.*Free 100 MB/)
    await truncate(other, (await stat(other)).size - 16 * MIB)
    await clock.advance(60_000)
    await logged('migrated')
    await expectContent(repo, [...LARGE.blocks, ...SMALL.blocks])
  },
)

it('releases before 1.1.0, which would not find the blocks, cannot open the repository', async () => {
  const folder = await format1Folder()
  expect(await sizeAsFormat1(folder)).toBe(bytesOf(ALL))
  await (await open(folder)).repo.close()
  await expect(sizeAsFormat1(folder)).rejects.toMatchObject({ code: 'LEVEL_DECODE_ERROR' })
})

it('a large compaction is divided at a key within its range', async () => {
  expect(keyBetween('!blocks!EiA', '!blocks!EiC')).toMatch(/^!blocks!EiB/)
  await fc.assert(
    fc.property(fc.string(), fc.string(), (a, b) => {
      const [low = '', high = ''] = [a, b].sort()
      const key = keyBetween(low, high)
      return key === low || (low < key && key < high)
    }),
  )
})
