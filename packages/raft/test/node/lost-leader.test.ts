import { expect, test } from 'vitest'
import type { StorageWrite } from '../../src/ports.ts'
import { MemoryStorage } from '../../src/storage/memory-storage.ts'
import { Group } from './group.ts'
import { set } from './map-machine.ts'

/** A storage that reports when a command is durable. */
class Watched extends MemoryStorage {
  onCommand: () => void = () => undefined

  override async write(write: StorageWrite): Promise<void> {
    await super.write(write)
    if (write.entries.some(({ data }) => data.length > 0)) this.onCommand()
  }
}

test('reports an unknown outcome when a leader change commits only a prefix of a batch', async () => {
  const ids = ['a', 'b', 'c']
  const storages = new Map(ids.map((id) => [id, new Watched()]))
  const config = { appendEntriesMax: 1, inflightMax: 1 }
  const group = await Group.start({ ids, config, storage: (id) => storages.get(id) ?? new MemoryStorage() })
  const leader = await group.untilLeader()
  const followers = [...group.members.values()].filter(({ id }) => id !== leader.id)
  for (const { id } of followers) {
    const storage = storages.get(id)
    if (storage) storage.onCommand = () => group.network.isolate(leader.id)
  }
  const outcome = leader.node.propose([set('x', '1'), set('y', '2')])
  outcome.catch(() => undefined)
  await group.until(() => followers.every(({ machine }) => machine.map.size > 0))
  await expect(group.outcome(outcome)).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' })
  for (const { machine } of followers) expect([...machine.map]).toEqual([['x', '1']])
})
