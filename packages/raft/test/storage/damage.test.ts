import { appendFile, copyFile, readdir, readFile, rename, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isClusterError } from '@cluster/interface'
import { MemoryLogger, SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import type { Entry } from '../../src/core/types.ts'
import { assertIntactLog } from '../../src/inspect/check.ts'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { type FileSystem, nodeFileSystem } from '../../src/storage/file-system.ts'
import { commands, plain, snapshotMeta } from '../../src/testing/entries.ts'
import { temporaryFolder } from './temporary-folder.ts'

const SEGMENT_BYTES = 1_000

interface Made {
  readonly folder: string
  /** Log segments, oldest first. */
  readonly segments: readonly string[]
  readonly entries: readonly Entry[]
}

const openIn = (folder: string, nodeId = 'a', logger = new MemoryLogger(), segmentBytes = SEGMENT_BYTES) =>
  new FileStorage({ folder, nodeId, segmentBytes, logger })

/** Creates and closes a log with `count` single-entry writes. */
async function logOf(count: number): Promise<Made> {
  const folder = await temporaryFolder()
  const storage = openIn(folder)
  await storage.open()
  const entries = commands(1, count, 1)
  for (const entry of entries) {
    const hardState = { term: 1, vote: 'a' }
    await storage.write({ truncateFrom: undefined, entries: [entry], hardState })
  }
  await storage.close()
  const names = (await readdir(join(folder, 'wal'))).filter((name) => name.endsWith('.wal')).sort()
  return { folder, entries, segments: names.map((name) => join(folder, 'wal', name)) }
}

async function entriesOf(folder: string): Promise<readonly Entry[]> {
  const storage = openIn(folder)
  try {
    return (await storage.open()).entries
  } finally {
    await storage.close()
  }
}

const damageIn = (reading: Promise<unknown>) =>
  reading.then(
    () => undefined,
    (err: unknown) => (isClusterError(err, 'DATA_DAMAGED') ? err.data : Promise.reject(err)),
  )

/** Also requires that `assertIntactLog` has predicted it. */
async function damageOf(folder: string) {
  const predicted = await damageIn(assertIntactLog(folder))
  const damage = await damageIn(entriesOf(folder))
  expect(predicted).toEqual(damage)
  return damage
}

/** The offset at which a segment's written data ends. */
async function endOf(path: string): Promise<number> {
  const bytes = await readFile(path)
  return bytes.findLastIndex((byte) => byte !== 0) + 1
}

async function edit(path: string, change: (bytes: Buffer) => void): Promise<void> {
  const bytes = await readFile(path)
  change(bytes)
  await writeFile(path, bytes)
}

const last = (made: Made): string => made.segments.at(-1) ?? ''

describe('a torn write', () => {
  test('is discarded wherever it was cut off, and the log stays writable', async () => {
    const { folder, segments, entries } = await logOf(3)
    const [path = ''] = segments
    const intact = await readFile(path)
    const end = await endOf(path)
    const storage = openIn(folder)
    await storage.open()
    await storage.write({ truncateFrom: undefined, entries: commands(4, 4, 1), hardState: undefined })
    await storage.close()
    const longer = await readFile(path)
    const longerEnd = await endOf(path)
    for (let cut = end + 1; cut < longerEnd; cut += 5) {
      const torn = Buffer.from(intact)
      longer.copy(torn, end, end, cut)
      await writeFile(path, torn)
      expect(plain(await entriesOf(folder))).toEqual(plain(entries))
      // The file is repaired, so a second start finds nothing to fix.
      expect((await readFile(path)).equals(intact)).toBe(true)
    }
    await writeFile(path, longer)
    expect(await entriesOf(folder)).toHaveLength(4)
  })

  test('is discarded when its beginning is missing', async () => {
    const made = await logOf(3)
    const path = last(made)
    const end = await endOf(path)
    await edit(path, (bytes) => bytes.fill(0xaa, end + 64, end + 200))
    expect(plain(await entriesOf(made.folder))).toEqual(plain(made.entries))
  })

  test('is logged', async () => {
    const made = await logOf(3)
    const end = await endOf(last(made))
    await edit(last(made), (bytes) => bytes.fill(1, end + 10, end + 20))
    const logger = new MemoryLogger()
    const storage = openIn(made.folder, 'a', logger)
    await storage.open()
    await storage.close()
    expect(logger.lines).toMatchObject([{ level: 'warn', fields: { file: last(made) } }])
  })
})

describe('any other corruption is rejected with file and offset', () => {
  test('a bad byte before intact frames', async () => {
    const made = await logOf(10)
    const path = made.segments[0] ?? ''
    await edit(path, (bytes) => {
      bytes[120] = (bytes[120] ?? 0) ^ 1
    })
    expect(await damageOf(made.folder)).toMatchObject({ file: path, offset: expect.any(Number) })
  })

  test('a bad byte at the end of a segment that is not the last', async () => {
    const made = await logOf(40)
    expect(made.segments.length).toBeGreaterThan(2)
    const path = made.segments[0] ?? ''
    const end = await endOf(path)
    await edit(path, (bytes) => {
      bytes[end - 1] = (bytes[end - 1] ?? 0) ^ 1
    })
    expect(await damageOf(made.folder)).toMatchObject({ file: path, why: 'a checksum does not match' })
  })

  test('a truncated, missing, swapped or renamed segment', async () => {
    const made = await logOf(40)
    const [first = '', second = '', third = ''] = made.segments
    const corrupted = async (spoil: () => Promise<void>) => {
      const before = await readFile(second)
      await spoil()
      const damage = await damageOf(made.folder)
      await writeFile(second, before)
      return damage
    }
    const end = await endOf(second)
    expect(await corrupted(() => edit(second, (bytes) => bytes.fill(0, end - 100)))).toMatchObject({ file: second })
    expect(await corrupted(() => rm(second))).toMatchObject({ file: third, why: expect.stringContaining('missing') })
    expect(await corrupted(() => copyFile(first, second))).toMatchObject({ file: second })
    expect(await corrupted(() => writeFile(second, 'something else'))).toMatchObject({ file: second, offset: 0 })
    expect(await corrupted(() => writeFile(second, ''))).toMatchObject({ file: second, offset: 0 })
    expect(await entriesOf(made.folder)).toHaveLength(40)
  })

  test('a log from a newer release', async () => {
    const made = await logOf(1)
    await edit(last(made), (bytes) => bytes.writeUInt32LE(3, 8))
    expect(await damageOf(made.folder)).toMatchObject({
      why: 'its format has version 3, but this program reads only versions 1 and 2',
    })
  })

  test('the log of another node', async () => {
    const made = await logOf(1)
    await expect(openIn(made.folder, 'b').open()).rejects.toMatchObject({ code: 'WRONG_CLUSTER' })
  })

  test('snapshots without a log, and a log that starts after the newest snapshot', async () => {
    const made = await logOf(40)
    const storage = openIn(made.folder)
    await storage.open()
    const sink = await storage.createSnapshot(snapshotMeta(38, 1))
    await sink.commit()
    await storage.compact(38)
    await storage.close()
    const snapshots = join(made.folder, 'snapshots')
    const [name = ''] = await readdir(snapshots)
    await rename(join(snapshots, name), join(made.folder, name))
    expect(await damageOf(made.folder)).toMatchObject({ why: expect.stringContaining('the log starts at entry') })
    await rename(join(made.folder, name), join(snapshots, name))
    await rm(join(made.folder, 'wal'), { recursive: true })
    expect(await damageOf(made.folder)).toMatchObject({ why: 'there is a snapshot, but no log' })
  })

  test('a bit flip anywhere loses at most the last, possibly torn, write', async () => {
    const made = await logOf(40)
    const random = new SeededRandom(4)
    for (let round = 0; round < 80; round++) {
      const path = random.pick(made.segments)
      const before = await readFile(path)
      const at = random.int(0, (await endOf(path)) - 1)
      await edit(path, (bytes) => {
        bytes[at] = (bytes[at] ?? 0) ^ (1 << random.int(0, 7))
      })
      const outcome = await entriesOf(made.folder).catch((err: unknown) => {
        if (isClusterError(err, 'DATA_DAMAGED') || isClusterError(err, 'WRONG_CLUSTER')) return undefined
        throw err
      })
      // A flipped bit in the padding between frames is harmless.
      if (outcome) expect(outcome.length, `byte ${at} of ${path}`).toBeGreaterThanOrEqual(39)
      await writeFile(path, before)
    }
  })

  test('a segment of random bytes causes no crash or hang', async () => {
    const made = await logOf(1)
    const head = (await readFile(last(made))).subarray(0, 40)
    const random = new SeededRandom(7)
    for (let round = 0; round < 60; round++) {
      const body = random.bytes(random.int(0, 3_000))
      await writeFile(last(made), random.chance(0.5) ? Buffer.concat([head, body]) : body)
      await damageOf(made.folder)
    }
  })
})

describe('assertIntactLog', () => {
  test('accepts a torn write and an empty directory, and changes neither', async () => {
    const [made, empty] = [await logOf(3), await temporaryFolder()]
    const end = await endOf(last(made))
    await edit(last(made), (bytes) => bytes.fill(1, end + 10, end + 20))
    const before = await readFile(last(made))
    for (const folder of [made.folder, empty]) await assertIntactLog(folder)
    expect([await readFile(last(made)), await readdir(empty)]).toEqual([before, []])
  })

  test('accepts a log whose node deletes a segment meanwhile', async () => {
    const { folder } = await logOf(40)
    const storage = openIn(folder)
    await storage.open()
    await (await storage.createSnapshot(snapshotMeta(38, 1))).commit()
    const open: FileSystem['open'] = (path, mode) => storage.compact(38).then(() => nodeFileSystem.open(path, mode))
    await expect(assertIntactLog(folder, { ...nodeFileSystem, open })).resolves.toBeUndefined()
    await storage.close()
  })
})

describe('a snapshot file', () => {
  async function snapshotIn(): Promise<{ folder: string; path: string }> {
    const { folder } = await logOf(10)
    const storage = openIn(folder)
    await storage.open()
    const sink = await storage.createSnapshot(snapshotMeta(5, 1))
    await sink.write(Buffer.from('state '.repeat(100)))
    await sink.commit()
    await storage.close()
    return { folder, path: join(folder, 'snapshots', '1-5.snapshot') }
  }

  async function read(folder: string): Promise<unknown> {
    const storage = openIn(folder)
    try {
      await storage.open()
      const source = await storage.newestSnapshot()
      try {
        for await (const _ of source?.read() ?? []);
      } finally {
        await source?.close()
      }
      return 'whole'
    } catch (err) {
      return isClusterError(err, 'DATA_DAMAGED') ? err.data : err
    } finally {
      await storage.close()
    }
  }

  test('with any bit flipped is rejected, on open or while being read', async () => {
    const { folder, path } = await snapshotIn()
    expect(await read(folder)).toBe('whole')
    const size = (await readFile(path)).length
    for (let at = 0; at < size; at += 13) {
      await edit(path, (bytes) => {
        bytes[at] = (bytes[at] ?? 0) ^ 0x10
      })
      expect(await read(folder), `byte ${at}`).toMatchObject({ file: path, offset: expect.any(Number) })
      await edit(path, (bytes) => {
        bytes[at] = (bytes[at] ?? 0) ^ 0x10
      })
    }
  })

  test('with corrupt data fails before its last chunk, so a follower cannot mistake it for intact', async () => {
    const { folder, path } = await snapshotIn()
    await edit(path, (bytes) => {
      bytes[20] = (bytes[20] ?? 0) ^ 0x10
    })
    const storage = openIn(folder)
    await storage.open()
    const source = await storage.newestSnapshot()
    let sent = 0
    const send = async () => {
      for await (const chunk of source?.read() ?? []) sent += chunk.length
    }
    await expect(send()).rejects.toMatchObject({ code: 'DATA_DAMAGED' })
    expect(sent).toBeLessThan(source?.size ?? 0)
    await source?.close()
    await storage.close()
  })

  test('that is truncated or extended is rejected', async () => {
    const { folder, path } = await snapshotIn()
    const intact = await readFile(path)
    for (const length of [0, 10, 40, intact.length - 1]) {
      await writeFile(path, intact.subarray(0, length))
      expect(await read(folder), `${length} bytes`).toMatchObject({ file: path })
    }
    await writeFile(path, intact)
    await appendFile(path, 'x')
    expect(await read(folder)).toMatchObject({ file: path })
  })
})

describe('files', () => {
  test('covered by a durable snapshot are deleted, except the active segment', async () => {
    const made = await logOf(40)
    const storage = openIn(made.folder)
    await storage.open()
    const list = async () => (await readdir(join(made.folder, 'wal'))).filter((name) => name.endsWith('.wal'))
    await storage.compact(20)
    const some = await list()
    expect(some.length).toBeLessThan(made.segments.length)
    expect(some.length).toBeGreaterThan(1)
    await storage.compact(1_000)
    expect(await list()).toHaveLength(1)
    await storage.close()
  })

  test('of unfinished snapshots and spare segments are deleted at startup', async () => {
    const { folder } = await logOf(40)
    await writeFile(join(folder, 'wal', 'spare.tmp'), 'x')
    await writeFile(join(folder, 'snapshots', '1-50.snapshot.1.tmp'), 'x')
    await entriesOf(folder)
    expect(await readdir(join(folder, 'snapshots'))).toEqual([])
    expect(await readdir(join(folder, 'wal'))).not.toContain('spare.tmp')
  })

  test('of all but the newest snapshots are deleted', async () => {
    const { folder } = await logOf(10)
    const storage = openIn(folder)
    await storage.open()
    for (let index = 1; index <= 6; index++) await (await storage.createSnapshot(snapshotMeta(index, 1))).commit()
    await storage.close()
    expect((await readdir(join(folder, 'snapshots'))).sort()).toEqual(['1-5.snapshot', '1-6.snapshot'])
  })
})

test('a truncated file is distinguished from a torn write', async () => {
  const { folder, segments } = await logOf(60)
  const last = segments.at(-1) ?? ''
  const end = await endOf(last)
  for (const size of [end - 5, end - 40, 200]) {
    await truncate(last, size)
    expect(await damageOf(folder)).toMatchObject({ file: last, offset: size })
    expect((await stat(last)).size, 'nothing is written').toBe(size)
  }
})

test('a log can be reopened with a different segment size', async () => {
  const { folder } = await logOf(60)
  for (const [round, segmentBytes] of [SEGMENT_BYTES * 4, SEGMENT_BYTES].entries()) {
    const last = 60 * (round + 1)
    const storage = openIn(folder, 'a', new MemoryLogger(), segmentBytes)
    expect((await storage.open()).entries).toHaveLength(last)
    await storage.write({ truncateFrom: undefined, entries: commands(last + 1, last + 60, 1), hardState: undefined })
    await storage.close()
  }
  expect(await entriesOf(folder)).toHaveLength(180)
})
