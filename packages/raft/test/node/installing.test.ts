import type { ClusterError } from '@cluster/interface'
import { expect, test } from 'vitest'
import type { StorageWrite } from '../../src/ports.ts'
import { MemoryStorage } from '../../src/storage/memory-storage.ts'
import { command } from '../../src/testing/entries.ts'
import { Recorder, sourceOf } from '../../src/testing/transport-recorder.ts'
import { Group } from './group.ts'

/** A storage that delays its first write until the test lets it proceed. */
class SlowStorage extends MemoryStorage {
  readonly begun = Promise.withResolvers<void>()
  readonly end = Promise.withResolvers<void>()

  override async write(write: StorageWrite): Promise<void> {
    this.begun.resolve()
    await this.end.promise
    await super.write(write)
  }
}

test('installs a snapshot that is waiting for the disk, even if the leader resends it', async () => {
  const storage = new SlowStorage()
  const group = new Group({ ids: ['f'], storage: () => storage })
  const { node, machine } = await group.add('f')
  const fatal: ClusterError[] = []
  node.onFatal((error) => fatal.push(error))
  const leader = new Recorder({ id: 'a', transport: group.network.transport('a') })
  await leader.transport.start()

  const header = { from: 'a', to: 'f', term: 7 }
  const entries = [command(1, 1, 'x=1')]
  leader.transport.send({ ...header, id: 1, type: 'append', prevIndex: 0, prevTerm: 0, entries, commit: 0 })
  await storage.begun.promise
  for (const id of [2, 3]) {
    const { source, state } = sourceOf([Buffer.from('[]')])
    leader.transport.sendSnapshot({ ...header, id, type: 'snapshot', meta: { ...source.meta } }, source)
    await group.until(() => node.status().commit === 40)
    await group.clock.advance(10)
    expect(state.closed).toBe(0)
  }
  storage.end.resolve()
  await group.until(() => fatal.length > 0 || machine.appliedIndex() === 40)
  expect(fatal).toEqual([])
  await leader.transport.stop()
})
