import { ClusterError } from '@cluster/interface'
import { expect, test } from 'vitest'
import type { SnapshotMeta } from '../../src/core/types.ts'
import type { SnapshotSink, SnapshotSource } from '../../src/ports.ts'
import { MemoryStorage } from '../../src/storage/memory-storage.ts'
import { Group } from './group.ts'
import { set } from './map-machine.ts'

/** A storage whose existing snapshot has corrupt metadata or data. */
class BadDisk extends MemoryStorage {
  damage: 'none' | 'description' | 'data' = 'none'

  override async createSnapshot(meta: SnapshotMeta): Promise<SnapshotSink> {
    this.damage = 'none'
    return super.createSnapshot(meta)
  }

  override async newestSnapshot(): Promise<SnapshotSource | undefined> {
    const error = new ClusterError('DATA_DAMAGED', { file: 'a snapshot', offset: 0, why: 'a checksum' })
    if (this.damage === 'description') throw error
    const source = await super.newestSnapshot()
    if (source === undefined || this.damage === 'none') return source
    // biome-ignore lint/correctness/useYield: it fails before the first chunk.
    const read = async function* () {
      throw error
    }
    return { ...source, read }
  }
}

test.each(['description', 'data'] as const)(
  'a leader whose snapshot has corrupt %s takes a new one for the joiner',
  async (damage) => {
    const storage = new BadDisk()
    const config = { snapshotThreshold: 10, snapshotIntervalMs: 10, trailingEntries: 0 }
    const group = new Group({ ids: ['a', 'd'], config, storage: (id) => (id === 'a' ? storage : new MemoryStorage()) })
    const leader = await group.add('a', { servers: [{ id: 'a', suffrage: 'voter' }] })
    await group.untilLeader()
    for (let i = 0; i < 20; i++) await group.outcome(leader.node.propose(set(`${i}`, 'x')))
    await group.until(() => leader.node.status().snapshotIndex > 0)
    storage.damage = damage
    const joiner = await group.add('d')
    await group.outcome(leader.node.addMember('d'))
    await group.until(() => joiner.machine.map.size === 20)
    expect(storage.damage).toBe('none')
  },
)
