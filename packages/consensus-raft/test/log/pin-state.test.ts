import { cp, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isClusterError, pinOf } from '@cluster/interface'
import type { Level } from '@cluster/pinset'
import { levelStores, memoryStores } from '@cluster/pinset'
import { eventually, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { PinState } from '../../src/log/pin-state.ts'
import { cidOf, pinEntry } from '../commands.ts'
import { cidsOf, inKeyOrder, pinStateSuite } from './pin-state.suite.ts'

let root: string
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'pin-state-'))
})
afterEach(() => rm(root, { recursive: true, force: true }))

pinStateSuite('memory', async () => memoryStores())
pinStateSuite('LevelDB', async () => levelStores(join(root, 'state')))

describe('the files of the pin state', () => {
  const open = (folder: string) =>
    PinState.open({ stores: levelStores(folder), clock: new VirtualClock(), logger: new MemoryLogger() })
  /** Opens a pin state and also returns its LevelDB, so that a test can close the database to make writes fail. */
  const openSeen = async (folder: string, clock = new VirtualClock()): Promise<{ state: PinState; level: Level }> => {
    const stores = levelStores(folder)
    const level = await stores.open()
    const seen = { ...stores, open: async () => level }
    return { state: await PinState.open({ stores: seen, clock, logger: new MemoryLogger() }), level }
  }
  const isDiskFailed = (err: unknown) => isClusterError(err, 'DISK_FAILED')
  const meta = { index: 50, term: 1, configuration: { servers: [] }, configurationIndex: 0 }
  async function* nothing(): AsyncGenerator<Uint8Array> {}

  test('the state is rebuilt from the raft log after a power failure, but kept after kill -9', async () => {
    const folder = join(root, 'state')
    const state = await open(folder)
    await state.apply([pinEntry(1, pinOf(cidOf(1)))])
    // List the pins, since that flushes the buffered changes to the store.
    await cidsOf(state)
    await cp(folder, join(root, 'killed'), { recursive: true })
    await cp(folder, join(root, 'cut'), { recursive: true })
    await writeFile(join(root, 'cut', 'BOOT'), 'another start of this machine\n')
    await state.close()
    const killed = await open(join(root, 'killed'))
    expect(killed.appliedIndex()).toBe(1)
    await killed.close()
    const cut = await open(join(root, 'cut'))
    expect(cut.appliedIndex()).toBe(0)
    expect(cut.count).toBe(0)
    await cut.close()
  })

  test('after kill -9 the state is not behind the last snapshot, which would force a full restore', async () => {
    const folder = join(root, 'state')
    const state = await open(folder)
    await state.apply([pinEntry(1, pinOf(cidOf(1)))])
    await cidsOf(state)
    state.skipTo(2)
    await (await state.snapshot()).close()
    await cp(folder, join(root, 'killed'), { recursive: true })
    await state.close()
    const killed = await open(join(root, 'killed'))
    expect(killed.appliedIndex()).toBe(2)
    await killed.close()
  })

  test('a replaced state leaves no directory behind', async () => {
    const folder = join(root, 'state')
    const state = await open(folder)
    await state.apply([pinEntry(1, pinOf(cidOf(1)))])
    await state.restore(meta, nothing())
    await eventually(async () => expect((await readdir(folder)).sort()).toEqual(['00000002', 'BOOT', 'CURRENT']))
    await state.close()
  })

  test('a crash during a restore keeps the old state, and the leftovers are removed', async () => {
    const folder = join(root, 'state')
    const state = await open(folder)
    await state.apply([pinEntry(1, pinOf(cidOf(1)))])
    await state.close()
    // Simulate the crash: a new store directory exists, but `CURRENT.tmp` was never renamed to make it the current one.
    await cp(join(folder, '00000001'), join(folder, '00000002'), { recursive: true })
    await writeFile(join(folder, 'CURRENT.tmp'), '00000002\n')
    const again = await open(folder)
    expect(await cidsOf(again)).toEqual([cidOf(1)])
    expect(await readdir(folder)).not.toContain('00000002')
    await again.close()
  })

  test('a crash right after the swap leaves the new state', async () => {
    const folder = join(root, 'state')
    const state = await open(folder)
    await state.apply([pinEntry(1, pinOf(cidOf(1)))])
    await cp(folder, join(root, 'before'), { recursive: true })
    await state.restore(meta, nothing())
    await state.close()
    await cp(join(root, 'before', '00000001'), join(folder, '00000001'), { recursive: true })
    const again = await open(folder)
    expect(again.appliedIndex()).toBe(50)
    expect(again.count).toBe(0)
    await again.close()
  })

  test('a LevelDB that lost its tail reports a lower applied index, and accepts the replayed entries', async () => {
    const folder = join(root, 'state')
    const state = await open(folder)
    await state.apply([1, 2, 3].map((n) => pinEntry(n, pinOf(cidOf(n)))))
    await cidsOf(state)
    await cp(folder, join(root, 'lost'), { recursive: true })
    await state.apply([4, 5].map((n) => pinEntry(n, pinOf(cidOf(n)))))
    await state.close()
    const behind = await open(join(root, 'lost'))
    expect(behind.appliedIndex()).toBe(3)
    expect(behind.count).toBe(3)
    await behind.apply([3, 4, 5].map((n) => pinEntry(n, pinOf(cidOf(n)))))
    expect(behind.count).toBe(5)
    expect(await cidsOf(behind)).toEqual(inKeyOrder([1, 2, 3, 4, 5].map(cidOf)))
    await behind.close()
  })

  test('after a failed write nothing is written until a restart, even if the disk recovers', async () => {
    const { state, level } = await openSeen(join(root, 'state'))
    await state.apply([pinEntry(1, pinOf(cidOf(1)))])
    await cidsOf(state)
    await state.apply([pinEntry(2, pinOf(cidOf(2)))])
    await level.close()
    await expect(cidsOf(state)).rejects.toSatisfy(isDiskFailed)
    await level.open()
    await expect(state.apply([pinEntry(3, pinOf(cidOf(3)))])).rejects.toSatisfy(isDiskFailed)
    await expect(state.close()).rejects.toSatisfy(isDiskFailed)

    const again = await open(join(root, 'state'))
    expect([again.appliedIndex(), again.count]).toEqual([1, 1])
    await again.apply([2, 3].map((n) => pinEntry(n, pinOf(cidOf(n)))))
    expect(await cidsOf(again)).toEqual(inKeyOrder([1, 2, 3].map(cidOf)))
    await again.close()
  })

  test('a failed background write is reported without waiting for the next entry', async () => {
    const clock = new VirtualClock()
    const { state, level } = await openSeen(join(root, 'state'), clock)
    const reported = new Promise((resolve) => state.onDamage(resolve))
    await state.apply([pinEntry(1, pinOf(cidOf(1)))])
    await level.close()
    await clock.advance(100)
    expect(await reported).toSatisfy(isDiskFailed)
    await expect(state.close()).rejects.toSatisfy(isDiskFailed)
  })

  test('a restore that fails to flush earlier changes keeps the old state', async () => {
    const { state, level } = await openSeen(join(root, 'state'))
    await state.apply([pinEntry(1, pinOf(cidOf(1)))])
    await cidsOf(state)
    await state.apply([pinEntry(2, pinOf(cidOf(2)))])
    await level.close()
    await expect(state.restore(meta, nothing())).rejects.toSatisfy(isDiskFailed)
    await expect(state.close()).rejects.toSatisfy(isDiskFailed)
    const again = await open(join(root, 'state'))
    expect([again.appliedIndex(), await cidsOf(again)]).toEqual([1, [cidOf(1)]])
    await again.close()
  })

  test('a directory in use is rejected as locked', async () => {
    const state = await open(join(root, 'state'))
    await expect(open(join(root, 'state'))).rejects.toSatisfy((err) => isClusterError(err, 'LOCKED'))
    await state.close()
  })
})
