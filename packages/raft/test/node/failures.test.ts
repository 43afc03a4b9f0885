import type { ClusterError } from '@cluster/interface'
import { ClusterError as Failure } from '@cluster/interface'
import { describe, expect, test } from 'vitest'
import type { RaftStorage, StorageWrite } from '../../src/ports.ts'
import { MemoryDisk, MemoryStorage } from '../../src/storage/memory-storage.ts'
import { Group } from './group.ts'
import { set } from './map-machine.ts'

const ids = ['a', 'b', 'c']

/** A storage that fails once `isBroken` is set. */
class FailingStorage extends MemoryStorage implements RaftStorage {
  isBroken = false
  isClosed = false

  override async write(write: StorageWrite): Promise<void> {
    if (this.isBroken) throw new Failure('DISK_FAILED', { file: 'log', why: 'no space left' })
    return super.write(write)
  }

  override async close(): Promise<void> {
    this.isClosed = true
    return super.close()
  }
}

describe('a disk that fails', () => {
  test('stops the node, acknowledges nothing, and notifies callers and listeners', async () => {
    const storages = new Map(ids.map((id) => [id, new FailingStorage(new MemoryDisk())]))
    const group = await Group.start({ ids, storage: (id) => storages.get(id) ?? new MemoryStorage() })
    const { id, node } = await group.untilLeader()
    const fatal: ClusterError[] = []
    node.onFatal((error) => fatal.push(error))
    const second: ClusterError[] = []
    node.onFatal((error) => second.push(error))
    const storage = storages.get(id)
    if (storage) storage.isBroken = true
    const wait = node.waitApplied(1_000)
    const outcomes = Promise.allSettled([node.propose(set('x', '1')), wait])
    const codes = (await group.outcome(outcomes)).map((outcome) => outcome.status === 'rejected' && outcome.reason.code)
    expect(codes).toEqual(['UNKNOWN_OUTCOME', 'DISK_FAILED'])
    expect(fatal.map(({ code }) => code)).toEqual(['DISK_FAILED'])
    expect(second, 'a second listener').toEqual(fatal)
    const late: ClusterError[] = []
    node.onFatal((error) => late.push(error))
    expect(late, 'a listener added after the failure').toEqual(fatal)
    await expect(node.propose(set('x', '1'))).rejects.toMatchObject({ code: 'DISK_FAILED' })
    await expect(node.whenLeading()).rejects.toMatchObject({ code: 'DISK_FAILED' })
    expect(() => node.status()).toThrow(expect.objectContaining({ code: 'DISK_FAILED' }))
    await group.outcome(node.stop())
    expect(storage?.isClosed).toBe(true)
    group.members.delete(id)
    const next = await group.untilLeader()
    expect(next.id).not.toBe(id)
  })
})

describe('a state machine', () => {
  test('that throws stops the node', async () => {
    const group = await Group.start({ ids: ['a'] })
    const { node, machine } = await group.untilLeader()
    const fatal: ClusterError[] = []
    node.onFatal((error) => fatal.push(error))
    machine.apply = async () => {
      throw new Error('poisoned')
    }
    await expect(group.outcome(node.propose(set('x', '1')))).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' })
    expect(fatal).toMatchObject([{ code: 'INTERNAL', data: { why: 'poisoned' } }])
  })

  test('that is ahead of the log is rejected', async () => {
    const group = new Group({ ids: ['a'] })
    const { node, machine } = group.create('a')
    machine.skipTo(10)
    await expect(node.start()).rejects.toMatchObject({ code: 'DATA_DAMAGED' })
  })

  test('that kept its state receives only the missing entries', async () => {
    const disk = new MemoryDisk()
    const group = new Group({ ids: ['a'], storage: () => new MemoryStorage(disk) })
    const first = await group.add('a', { servers: [{ id: 'a', suffrage: 'voter' }] })
    await group.untilLeader()
    for (let i = 0; i < 5; i++) await group.outcome(first.node.propose(set(`${i}`, 'x')))
    const applied = first.node.appliedIndex
    await group.outcome(first.node.stop())
    const second = group.create('a')
    second.machine.skipTo(applied - 1)
    await second.node.start()
    await group.untilLeader()
    await group.until(() => second.node.appliedIndex > applied)
    expect([...second.machine.map.keys()]).toEqual(['4'])
  })

  test('that is behind the newest snapshot is restored from it at startup', async () => {
    const config = { snapshotThreshold: 10, snapshotIntervalMs: 10, trailingEntries: 0 }
    const disk = new MemoryDisk()
    const group = new Group({ ids: ['a'], storage: () => new MemoryStorage(disk), config })
    const first = await group.add('a', { servers: [{ id: 'a', suffrage: 'voter' }] })
    await group.untilLeader()
    for (let i = 0; i < 50; i++) await group.outcome(first.node.propose(set(`${i}`, 'x')))
    expect(first.node.status().snapshotIndex).toBeGreaterThan(20)
    await group.outcome(first.node.stop())
    const second = await group.add('a')
    await group.until(() => second.machine.map.size === 50)
  })

  test('that fails to snapshot keeps running', async () => {
    const config = { snapshotThreshold: 10, snapshotIntervalMs: 10 }
    const group = await Group.start({ ids: ['a'], config })
    const { node, machine } = await group.untilLeader()
    machine.snapshot = async () => {
      throw new Error('cannot read')
    }
    for (let i = 0; i < 30; i++) await group.outcome(node.propose(set(`${i}`, 'x')))
    expect(machine.map.size).toBe(30)
    expect(node.status().snapshotIndex).toBe(0)
    expect(group.logger.lines.map(({ text }) => text)).toContain('cannot take a snapshot')
  })
})
