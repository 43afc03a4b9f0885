import { mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemoryLogger } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { nodeFileSystem } from '../../src/storage/file-system.ts'
import { command, snapshotMeta } from '../../src/testing/entries.ts'
import { SimulatedDisk } from './simulated-disk.ts'

test('a snapshot that fails on a full disk leaks no file or descriptor', async () => {
  const disk = new SimulatedDisk()
  const storage = new FileStorage({ folder: '/raft', nodeId: 'a', fs: disk, logger: new MemoryLogger() })
  await storage.open()
  const { openFiles } = disk
  for (let attempt = 0; attempt < 3; attempt++) {
    // Creating the file succeeds, but the first write fails.
    const write = disk.calls + 2
    disk.fault = (call) => (call === write ? 'ENOSPC' : undefined)
    await expect(storage.createSnapshot(snapshotMeta(1, 1))).rejects.toMatchObject({ code: 'DISK_FAILED' })
  }
  expect(disk.openFiles).toBe(openFiles)
  expect(await disk.list('/raft/snapshots')).toEqual([])
  await storage.close()
  expect(disk.openFiles).toBe(0)
})

test('a snapshot whose rename fails leaves no file behind', async () => {
  const disk = new SimulatedDisk()
  const storage = new FileStorage({ folder: '/raft', nodeId: 'a', fs: disk, logger: new MemoryLogger() })
  await storage.open()
  const sink = await storage.createSnapshot(snapshotMeta(1, 1))
  await sink.write(Buffer.from('state'))
  // Fail the third disk call from now, which is the rename. The first two write the snapshot's trailer and sync the
  // file.
  const rename = disk.calls + 3
  disk.fault = (call) => (call === rename ? 'ENOSPC' : undefined)
  await expect(sink.commit()).rejects.toMatchObject({ code: 'DISK_FAILED' })
  await sink.abort()
  expect(await disk.list('/raft/snapshots')).toEqual([])
  await storage.close()
  expect(disk.openFiles).toBe(0)
})

test('a segment that cannot be preallocated is removed, and the log stays writable', async () => {
  const disk = new SimulatedDisk()
  const logger = new MemoryLogger()
  const storage = new FileStorage({ folder: '/raft', nodeId: 'a', segmentBytes: 600, fs: disk, logger })
  await storage.open()
  const write = (index: number) =>
    storage.write({ truncateFrom: undefined, entries: [command(index, 1, 'x'.repeat(400))], hardState: undefined })
  // Fail the fifth disk call. The first two write and sync the log, and the next two create the new segment file and
  // write its header.
  const from = disk.calls
  disk.fault = (call) => (call === from + 5 ? 'ENOSPC' : undefined)
  await write(1)
  await expect.poll(() => logger.lines.map(({ text }) => text)).toContain('cannot preallocate the next log segment')
  expect(await disk.list('/raft/wal')).toEqual(['000000000001.wal'])
  await write(2)
  expect(await disk.list('/raft/wal')).toContain('000000000002.wal')
  await storage.close()
  expect(disk.openFiles).toBe(0)
})

test('a nearly full disk gets a small segment', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'wal-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const fs = { ...nodeFileSystem, freeBytes: async () => 20_000_000 }
  const storage = new FileStorage({ folder, nodeId: 'a', fs, logger: new MemoryLogger() })
  await storage.open()
  await storage.write({ truncateFrom: undefined, entries: [command(1, 1, 'x'.repeat(600_000))], hardState: undefined })
  await storage.close()
  const files = await Promise.all((await readdir(join(folder, 'wal'))).map((name) => stat(join(folder, 'wal', name))))
  expect(files.map(({ size }) => size)).toEqual([1 << 20, 1 << 20])
})
