import { ClusterError } from '@cluster/interface'
import { expect, test } from 'vitest'
import type { SnapshotMeta } from '../../src/core/types.ts'
import type { SnapshotSink } from '../../src/ports.ts'
import { MemoryStorage } from '../../src/storage/memory-storage.ts'
import { Group } from './group.ts'
import { groupWithFollower } from './late-follower.ts'
import { set } from './map-machine.ts'

class FullDisk extends MemoryStorage {
  isFull = false
  attempts = 0

  override async createSnapshot(meta: SnapshotMeta): Promise<SnapshotSink> {
    if (!this.isFull) return super.createSnapshot(meta)
    this.attempts++
    throw new ClusterError('DISK_FAILED', { file: 'a snapshot', why: 'ENOSPC' })
  }
}

test('a follower with a full disk logs it, is resent the snapshot with backoff, and installs it once there is space', async () => {
  const { group, leader, late, storage } = await groupWithFollower(() => new FullDisk())
  group.network.isolate(late.id)
  for (let i = 0; i < 40; i++) await group.outcome(leader.node.propose(set(`${i}`, 'x')))

  storage.isFull = true
  group.network.heal()
  await group.until(() => storage.attempts > 0)
  await group.clock.advance(60_000)
  expect(storage.attempts).toBeGreaterThan(10)
  expect(storage.attempts).toBeLessThan(30)
  expect(group.logger.lines.filter(({ level }) => level === 'error').length).toBe(storage.attempts)

  storage.isFull = false
  await group.until(() => late.machine.map.size === 40, 6_000)
})

test('writes resume after a full log once the disk has space for a snapshot', async () => {
  const storage = new FullDisk()
  const config = { tailEntriesMax: 40, trailingEntries: 0 }
  const group = await Group.start({ ids: ['a'], config, storage: () => storage })
  const { node } = await group.untilLeader()
  storage.isFull = true
  const write = (i: number) => group.outcome(node.propose(set(`${i}`, 'x')))
  const fill = async () => {
    for (let i = 0; i < 100; i++) await write(i)
  }
  await expect(fill()).rejects.toMatchObject({ code: 'BUSY' })
  await group.clock.advance(20_000)
  await expect(write(100)).rejects.toMatchObject({ code: 'BUSY' })
  storage.isFull = false
  await group.clock.advance(6_000)
  await write(100)
})
