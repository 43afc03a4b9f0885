import { expect, test } from 'vitest'
import { MemoryStorage } from '../../src/storage/memory-storage.ts'
import { voters } from '../../src/testing/entries.ts'
import { Group } from './group.ts'

test('a node stopped during startup stays stopped', async () => {
  const gate = Promise.withResolvers<void>()
  class SlowStorage extends MemoryStorage {
    override async open() {
      await gate.promise
      return super.open()
    }
  }
  const group = new Group({ ids: ['a'], storage: () => new SlowStorage() })
  const { node } = group.create('a')
  const started = node.bootstrap(voters('a')).then(() => node.start())
  started.catch(() => undefined)
  const stopped = node.stop()
  gate.resolve()
  await group.outcome(stopped)
  await group.clock.advance(5_000)
  expect(node.isLeader).toBe(false)
  expect(() => node.status()).toThrow(expect.objectContaining({ code: 'STOPPED' }))
  await expect(started).rejects.toMatchObject({ code: 'STOPPED' })
})
