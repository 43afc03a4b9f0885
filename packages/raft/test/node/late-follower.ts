import { MemoryStorage } from '../../src/storage/memory-storage.ts'
import { Group } from './group.ts'

/**
 * Creates three nodes that take snapshots often, and keep no log entries that a snapshot covers. The test controls the
 * storage of one follower.
 */
export async function groupWithFollower<S extends MemoryStorage>(createStorage: () => S) {
  const ids = ['a', 'b', 'c']
  const storages = new Map(ids.map((id) => [id, createStorage()]))
  const config = { snapshotThreshold: 10, snapshotIntervalMs: 10, trailingEntries: 0 }
  const group = await Group.start({ ids, config, storage: (id) => storages.get(id) ?? new MemoryStorage() })
  const leader = await group.untilLeader()
  const late = [...group.members.values()].find(({ id }) => id !== leader.id)
  const storage = late && storages.get(late.id)
  if (!late || !storage) throw new Error('expected three nodes')
  return { group, leader, late, storage }
}
