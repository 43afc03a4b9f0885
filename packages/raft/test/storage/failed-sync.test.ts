import { MemoryLogger, SeededRandom } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { command } from '../../src/testing/entries.ts'
import { SimulatedDisk } from './simulated-disk.ts'

const open = async (disk: SimulatedDisk) => {
  const storage = new FileStorage({ folder: '/raft', nodeId: 'a', fs: disk, logger: new MemoryLogger() })
  return { storage, found: await storage.open() }
}
const write = (storage: FileStorage, index: number) =>
  storage.write({ truncateFrom: undefined, entries: [command(index, 1, `entry ${index}`)], hardState: undefined })

test('a frame left by a failed write is made durable at startup, before anything depends on it', async () => {
  const disk = new SimulatedDisk()
  const first = await open(disk)
  await write(first.storage, 1)
  // Fail the second disk call from now, which is the sync after the write. The data then reaches only the page cache.
  const sync = disk.calls + 2
  disk.fault = (call) => (call === sync ? 'EIO' : undefined)
  await expect(write(first.storage, 2)).rejects.toMatchObject({ code: 'DISK_FAILED' })
  await first.storage.close()

  const second = await open(disk)
  expect(second.found.entries.map(({ index }) => index)).toEqual([1, 2])
  await write(second.storage, 3)
  const { found, storage } = await open(disk.restarted(new SeededRandom(1)))
  expect(found.entries.map(({ index }) => index)).toEqual([1, 2, 3])
  await storage.close()
})
