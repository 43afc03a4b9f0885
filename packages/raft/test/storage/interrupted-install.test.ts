import { isClusterError } from '@cluster/interface'
import { MemoryLogger, SeededRandom } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { bootstrapEntry } from '../../src/core/membership.ts'
import type { HardState } from '../../src/core/types.ts'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { snapshotMeta, voters } from '../../src/testing/entries.ts'
import { SimulatedDisk } from './simulated-disk.ts'
import { startOn } from './storage-world.ts'

const on = (disk: SimulatedDisk) =>
  new FileStorage({ folder: '/raft', nodeId: 'b', segmentBytes: 600, fs: disk, logger: new MemoryLogger() })

/** Whether `work` was interrupted by a power failure. */
const isCut = (work: Promise<void>): Promise<boolean> =>
  work.then(
    () => false,
    (err: unknown) => isClusterError(err, 'DISK_FAILED') || Promise.reject(err),
  )

test('a server starts after a power failure at any point of a snapshot installation, even from a newer term', async () => {
  const before: HardState = { term: 2, vote: 'a', group: 'g', since: 9 }
  const hardState: HardState = { ...before, term: 6, vote: undefined }
  const meta = snapshotMeta(100, 6)
  let replaced = 0
  let kept = 0
  let wasCut = true
  for (let call = 1; wasCut; call++) {
    const first = new SimulatedDisk()
    const storage = on(first)
    await storage.open()
    await storage.write({ truncateFrom: undefined, entries: [bootstrapEntry(voters('a', 'b'))], hardState: before })
    const from = first.calls
    first.fault = (at) => (at === from + call ? 'power cut' : undefined)
    const install = async () => {
      const sink = await storage.createSnapshot(meta)
      await sink.write(Buffer.from('state'))
      await sink.commit()
      await storage.resetTo(meta, hardState)
    }
    wasCut = await isCut(install())
    await storage.close()

    const again = on(first.restarted(new SeededRandom(call)))
    const found = await again.open()
    startOn(found)
    if (found.snapshot) {
      replaced++
      expect(found).toEqual({ hardState, snapshot: meta, entries: [] })
    } else {
      kept++
      expect(found.hardState).toEqual(before)
      expect(found.entries).toHaveLength(1)
    }
    await again.close()
  }
  expect(replaced).toBeGreaterThan(1)
  expect(kept).toBeGreaterThan(1)
})
