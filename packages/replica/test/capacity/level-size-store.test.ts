import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { LevelSizeStore } from '../../src/capacity/level-size-store.ts'

const SIZE = { depth: -1, bytes: 2 ** 40 }

async function setup() {
  const parent = await mkdtemp(join(tmpdir(), 'sizes-'))
  onTestFinished(() => rm(parent, { recursive: true }))
  const folder = join(parent, 'sizes')
  const logger = new MemoryLogger()
  return { folder, logger, open: () => new LevelSizeStore(folder, { clock: new VirtualClock(), logger }) }
}

it('keeps sizes across a restart, and forgets deleted ones', async () => {
  const { open } = await setup()
  const first = open()
  for (const cid of ['a', 'b']) first.set(cid, SIZE)
  expect(await first.getMany(['a', 'c'])).toEqual([SIZE, undefined])
  await first.close()
  const second = open()
  second.delete('b')
  expect(await second.getMany(['a', 'b'])).toEqual([SIZE, undefined])
  await second.close()
  const third = open()
  expect(await third.getMany(['a', 'b'])).toEqual([SIZE, undefined])
  await third.close()
})

it('finds sizes among many CIDs without one, before and after the index is built', async () => {
  const { open } = await setup()
  const cids = Array.from({ length: 3_000 }, (_, i) => `cid ${i}`)
  const sizes = cids.map((_, i) => (i % 3 === 0 ? undefined : { depth: -1, bytes: i }))
  const first = open()
  for (const [i, size] of sizes.entries()) if (size !== undefined) first.set(`cid ${i}`, size)
  await first.close()
  const second = open()
  // The store builds its in-memory index of CIDs in the background during these calls.
  for (let i = 0; i < 10; i++) expect(await second.getMany(cids)).toEqual(sizes)
  await second.close()
})

it('starts empty if its files are corrupt', async () => {
  const { folder, open } = await setup()
  const first = open()
  first.set('a', SIZE)
  await first.close()
  for (const name of await readdir(folder)) await writeFile(join(folder, name), 'garbage')
  const second = open()
  expect(await second.getMany(['a'])).toEqual([undefined])
  second.set('b', SIZE)
  await second.close()
  const third = open()
  expect(await third.getMany(['b'])).toEqual([SIZE])
  await third.close()
})

it('returns no sizes and warns once if its directory is unusable', async () => {
  const { folder, logger, open } = await setup()
  await writeFile(folder, 'not a folder')
  const store = open()
  expect(await store.getMany(['a'])).toEqual([undefined])
  store.set('a', SIZE)
  await store.close()
  expect(logger.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
})
