import { isClusterError } from '@cluster/interface'
import { MemoryLogger, SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import type { Entry } from '../../src/core/types.ts'
import { FileStorage } from '../../src/storage/file-storage.ts'
import { command, snapshotMeta } from '../../src/testing/entries.ts'
import { type Lie, SimulatedDisk } from './simulated-disk.ts'

const SEEDS = 40
const TERM = 3

/** An entry so large that a segment holds only one. */
const large = (index: number): Entry => command(index, TERM, 'x'.repeat(400))

const on = (disk: SimulatedDisk): FileStorage =>
  new FileStorage({ folder: '/raft', nodeId: 'a', segmentBytes: 600, fs: disk, logger: new MemoryLogger() })

const write = (storage: FileStorage, entry: Entry): Promise<void> =>
  storage.write({ truncateFrom: undefined, entries: [entry], hardState: { term: TERM, vote: 'b' } })

/** Takes a snapshot at `index` and deletes the segments that it covers. */
async function compact(storage: FileStorage, index: number): Promise<void> {
  const sink = await storage.createSnapshot(snapshotMeta(index, TERM))
  await sink.commit()
  await storage.compact(index + 1)
}

/** Whether `work` was interrupted by a power failure. */
const isCut = (work: Promise<void>): Promise<boolean> =>
  work.then(
    () => false,
    (err: unknown) => isClusterError(err, 'DISK_FAILED') || Promise.reject(err),
  )

describe('deleting segments', () => {
  test('keeps the hard state after a power failure between creating a segment and writing its first frame', async () => {
    let emptyLast = 0
    for (let seed = 1; seed <= SEEDS; seed++) {
      const random = new SeededRandom(seed)
      let wasCut = true
      for (let call = 1; wasCut; call++) {
        const before = new SimulatedDisk()
        const storage = on(before)
        await storage.open()
        await write(storage, large(1))
        const from = before.calls
        before.fault = (at) => (at === from + call ? 'power cut' : undefined)
        wasCut = await isCut(write(storage, large(2)))
        await storage.close()

        const disk = before.restarted(random)
        const again = on(disk)
        const found = await again.open()
        if (found.entries.length === 1 && (await disk.list('/raft/wal')).length > 1) emptyLast++
        await compact(again, found.entries.length)
        await again.close()

        const last = on(disk)
        expect((await last.open()).hardState, `seed ${seed}, call ${call}`).toEqual({ term: TERM, vote: 'b' })
        await last.close()
      }
    }
    expect(emptyLast).toBeGreaterThan(0)
  })

  /** Counts the seeds for which a power failure leaves a gap between segments. */
  async function gapsOn(lie: Lie | undefined): Promise<number> {
    let gaps = 0
    for (let seed = 1; seed <= SEEDS; seed++) {
      const disk = new SimulatedDisk()
      const storage = on(disk)
      await storage.open()
      for (let index = 1; index <= 8; index++) await write(storage, large(index))
      disk.lie = lie
      await compact(storage, 6)
      const restarted = on(disk.restarted(new SeededRandom(seed)))
      const isWhole = await restarted.open().then(
        () => true,
        (err: unknown) => !isClusterError(err, 'DATA_DAMAGED') && Promise.reject(err),
      )
      if (!isWhole) gaps++
      await restarted.close()
    }
    return gaps
  }

  test('leaves no gap after a power failure, however the disk reorders deletions', async () => {
    expect(await gapsOn(undefined)).toBe(0)
  })

  test('would leave gaps without a directory sync after each deletion', async () => {
    expect(await gapsOn('syncFolder after a removal')).toBeGreaterThan(5)
  })
})
