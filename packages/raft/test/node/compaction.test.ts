import { expect, test } from 'vitest'
import type { Index, SnapshotMeta } from '../../src/core/types.ts'
import type { SnapshotSink } from '../../src/ports.ts'
import { MemoryDisk, MemoryStorage } from '../../src/storage/memory-storage.ts'
import { Group } from './group.ts'
import { groupWithFollower } from './late-follower.ts'
import { set } from './map-machine.ts'

/** A storage whose snapshots become durable only when the test allows it. */
class SlowSnapshots extends MemoryStorage {
  isSlow = false
  readonly waiting: { readonly index: Index; readonly end: () => void }[] = []
  readonly compacted: Index[] = []

  override async createSnapshot(meta: SnapshotMeta): Promise<SnapshotSink> {
    const sink = await super.createSnapshot(meta)
    const commit = async () => {
      if (this.isSlow) await new Promise<void>((end) => this.waiting.push({ index: meta.index, end }))
      await sink.commit()
    }
    return { write: (chunk) => sink.write(chunk), commit, abort: () => sink.abort() }
  }

  override async compact(index: Index): Promise<void> {
    this.compacted.push(index)
    await super.compact(index)
  }
}

test("keeps log entries that no durable snapshot covers, even while installing the leader's snapshot", async () => {
  const { group, leader, late, storage } = await groupWithFollower(() => new SlowSnapshots())
  const propose = async (count: number) => {
    for (let i = 0; i < count; i++) await group.outcome(leader.node.propose(set(`${i}`, 'x')))
  }

  storage.isSlow = true
  await propose(20)
  await group.until(() => storage.waiting.length === 1)
  group.network.isolate(late.id)
  await propose(40)
  group.network.heal()
  await group.until(() => storage.waiting.length === 2)
  const [own, installed] = storage.waiting
  if (!own || !installed) throw new Error('expected two pending snapshots')
  expect(installed.index).toBeGreaterThan(own.index)

  storage.compacted.length = 0
  own.end()
  await group.until(() => storage.compacted.length > 0)
  expect(storage.compacted).toEqual([own.index + 1])

  storage.isSlow = false
  installed.end()
  await group.until(() => late.machine.map.size === 40)
})

test('takes a snapshot that becomes due while the group is idle', async () => {
  const disk = new MemoryDisk()
  const config = { snapshotThreshold: 10, snapshotIntervalMs: 5_000 }
  const group = await Group.start({ ids: ['a'], config, storage: () => new MemoryStorage(disk) })
  const { node } = await group.untilLeader()
  for (let i = 0; i < 20; i++) await group.outcome(node.propose(set(`${i}`, 'x')))
  expect(disk.snapshots).toEqual([])
  await group.until(() => disk.snapshots.length === 1)
  expect(disk.snapshots[0]?.meta.index).toBe(node.status().commit)
})
