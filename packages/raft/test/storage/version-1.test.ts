import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { silentLogger } from '@cluster/runtime'
import { expect, test } from 'vitest'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { command, commands, plain, snapshotMeta } from '../../src/testing/entries.ts'
import { runStorageWorld } from './storage-world.ts'
import { temporaryFolder } from './temporary-folder.ts'
import { VERSION_1_CONTENT, VERSION_1_EMPTY, VERSION_1_SEGMENT } from './version-1.ts'

async function folderWith(segment: Buffer): Promise<string> {
  const folder = await temporaryFolder()
  await mkdir(join(folder, 'wal'))
  await writeFile(join(folder, 'wal', '000000000001.wal'), segment)
  return folder
}

const openIn = (folder: string) => new FileStorage({ folder, nodeId: 'a', segmentBytes: 1_000, logger: silentLogger })

/** The format version of each segment, oldest first. */
async function versionsIn(folder: string): Promise<number[]> {
  const names = (await readdir(join(folder, 'wal'))).filter((name) => name.endsWith('.wal')).sort()
  return Promise.all(names.map(async (name) => (await readFile(join(folder, 'wal', name))).readUInt32LE(8)))
}

test('a version 1 log can be opened and appended to, and stays readable by the older release', async () => {
  const folder = await folderWith(VERSION_1_SEGMENT)
  const storage = openIn(folder)
  const found = await storage.open()
  expect(found.hardState).toStrictEqual(VERSION_1_CONTENT.hardState)
  expect(plain(found.entries)).toEqual(plain(VERSION_1_CONTENT.entries))
  const hardState = { term: 3, vote: 'a' }
  for (const entry of commands(4, 40, 3)) await storage.write({ truncateFrom: undefined, entries: [entry], hardState })
  await storage.close()
  const versions = await versionsIn(folder)
  expect(versions.length).toBeGreaterThan(2)
  expect(new Set(versions)).toEqual(new Set([1]))
})

test('a group ID starts a version 2 segment, which the older release rejects by version', async () => {
  const folder = await folderWith(VERSION_1_SEGMENT)
  const storage = openIn(folder)
  await storage.open()
  const hardState = { ...VERSION_1_CONTENT.hardState, group: 'f00d' }
  await storage.write({ truncateFrom: undefined, entries: [], hardState })
  await storage.write({ truncateFrom: undefined, entries: [command(4, 2, 'x')], hardState: undefined })
  await storage.close()
  expect(await versionsIn(folder)).toEqual([1, 2])
  expect((await readFile(join(folder, 'wal', '000000000001.wal'))).equals(VERSION_1_SEGMENT)).toBe(true)
  const again = openIn(folder)
  const found = await again.open()
  expect(found.hardState).toStrictEqual(hardState)
  expect(plain(found.entries)).toEqual(plain([...VERSION_1_CONTENT.entries, command(4, 2, 'x')]))
  // Take a snapshot and compact the log, so that the version 1 segment is deleted.
  await (await again.createSnapshot(snapshotMeta(4, 2))).commit()
  await again.compact(4)
  await again.close()
  expect(await versionsIn(folder)).toEqual([2])
})

test('an empty version 1 segment is replaced by a version 2 segment', async () => {
  const folder = await folderWith(VERSION_1_EMPTY)
  const storage = openIn(folder)
  expect((await storage.open()).hardState).toEqual({ term: 0, vote: undefined })
  const hardState = { term: 1, vote: undefined, group: '' }
  await storage.write({ truncateFrom: undefined, entries: commands(1, 2, 1), hardState })
  await storage.close()
  expect(await versionsIn(folder)).toEqual([2])
  const again = openIn(folder)
  const found = await again.open()
  expect(found.hardState).toStrictEqual(hardState)
  expect(found.entries).toHaveLength(2)
  await again.close()
})

test.each([
  ['with entries', VERSION_1_SEGMENT],
  ['without a frame', VERSION_1_EMPTY],
])('loses no acknowledged write to power failures while a log %s is upgraded', async (_, segment) => {
  let crashes = 0
  for (let seed = 1; seed <= 60; seed++) {
    const world = await runStorageWorld(seed, {
      steps: 12,
      segment,
      fault: (random) => (random.chance(0.1) ? 'power cut' : undefined),
    })
    crashes += world.crashes
  }
  expect(crashes).toBeGreaterThan(60)
})
