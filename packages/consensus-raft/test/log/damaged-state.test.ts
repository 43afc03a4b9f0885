import { cp, mkdtemp, open as openFile, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isClusterError, type Pin, pinOf } from '@cluster/interface'
import { lastApplied, levelStores } from '@cluster/pinset'
import { asStored } from '@cluster/pinset/harness'
import { flips, MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { PinState } from '../../src/log/pin-state.ts'
import { cidOf, pinEntry } from '../commands.ts'
import { cidsOf, inKeyOrder, pinsOf } from './pin-state.suite.ts'

const COUNT = 1_200
const FLIPS_PER_FILE = 3
const seed = Number(process.env.SEED ?? 1)

const pinAt = (index: number): Pin => pinOf(cidOf(index), { name: `pin ${index}` })
const open = async (folder: string) => {
  const logger = new MemoryLogger()
  const state = await PinState.open({ stores: levelStores(folder), clock: new VirtualClock(), logger })
  return { state, said: logger.lines }
}

/**
 * The directory of a pinset store with both table files and a log file, as left behind by a kill while LevelDB was
 * idle.
 */
let killed: string
beforeAll(async () => {
  killed = await mkdtemp(join(tmpdir(), 'damaged-state-'))
  let boot = ''
  for (let first = 1; first <= COUNT; first += 400) {
    // Reopen the store to get a table file: on reopening, LevelDB moves the contents of its log into a table.
    const { state } = await open(killed)
    for (let index = first; index < first + 400; index += 50) {
      await state.apply(Array.from({ length: 50 }, (_, n) => pinEntry(index + n, pinAt(index + n))))
      // List the pins, since that flushes the buffered changes to the store.
      await cidsOf(state)
    }
    boot = await readFile(join(killed, 'BOOT'), 'utf8')
    await state.close()
  }
  await writeFile(join(killed, 'BOOT'), boot)
  return () => rm(killed, { recursive: true, force: true })
})

const copyOf = async (folder: string): Promise<string> => {
  const copy = await mkdtemp(join(tmpdir(), 'damaged-copy-'))
  onTestFinished(() => rm(copy, { recursive: true, force: true }))
  await cp(folder, copy, { recursive: true })
  return copy
}

const expected = new Map(Array.from({ length: COUNT }, (_, n) => [cidOf(n + 1), asStored(pinAt(n + 1))]))

/** Opens the state, and returns whether the corruption was detected. */
const isNoticed = async (folder: string, damage: string): Promise<boolean> => {
  const { state, said } = await open(folder)
  const applied = state.appliedIndex()
  const pins = await pinsOf(state)
  await state.close()
  if (said.length > 0) {
    expect([applied, pins], damage).toEqual([0, []])
    expect(said, damage).toMatchObject([{ level: 'warn', text: expect.stringContaining('will be rebuilt') }])
    return true
  }
  // Expect only the pins up to the applied index. The end of LevelDB's log may be lost, as after any crash, and raft
  // would replay those entries from its own log.
  const cids = Array.from({ length: applied }, (_, n) => cidOf(n + 1))
  expect(applied, damage).toBeGreaterThanOrEqual(COUNT - 50)
  expect(pins, damage).toEqual(inKeyOrder(cids).map((cid) => expected.get(cid)))
  return false
}

describe('a corrupt pin state', () => {
  test('never silently returns missing or wrong pins, whichever bit is flipped', async () => {
    const damaged = await copyOf(killed)
    let noticed = 0
    for await (const flip of flips(damaged, new SeededRandom(seed), FLIPS_PER_FILE)) {
      const folder = await copyOf(damaged)
      if (await isNoticed(folder, flip)) noticed++
      await rm(folder, { recursive: true })
    }
    expect(noticed).toBeGreaterThan(2 * FLIPS_PER_FILE)
  })

  test('is rebuilt if one of its files is missing, and is intact at the next start', async () => {
    const generation = '00000001'
    const files = (await readdir(join(killed, generation))).map((name) => join(generation, name))
    const noticed: string[] = []
    for (const name of ['CURRENT', generation, ...files]) {
      const folder = await copyOf(killed)
      await rm(join(folder, name), { recursive: true })
      if (!(await isNoticed(folder, name))) continue
      noticed.push(name.replace(/[^A-Z]*([A-Z]+|\.\w+).*/, '$1'))
      const { state, said } = await open(folder)
      expect(said, name).toEqual([])
      await state.close()
    }
    expect(new Set(noticed)).toEqual(new Set(['CURRENT', generation, 'MANIFEST', '.log', '.ldb']))
  })

  test('is detected while open, before a full listing and before a snapshot', async () => {
    for (const way of ['list', 'snapshot']) {
      const folder = await copyOf(killed)
      const clock = new VirtualClock()
      const state = await PinState.open({ stores: levelStores(folder), clock, logger: new MemoryLogger() })
      const found: unknown[] = []
      state.onDamage((err) => found.push(err))
      const read = () => (way === 'list' ? pinsOf(state) : state.snapshot().then((view) => view.close()))
      await read()
      await clock.advance(60_000)
      await read()
      expect(found).toEqual([])

      const generation = join(folder, '00000001')
      const table = join(generation, (await readdir(generation)).find((name) => name.endsWith('.ldb')) ?? 'no table')
      // Corrupt the file in place, since LevelDB has it memory-mapped.
      const file = await openFile(table, 'r+')
      await file.write(Buffer.from('damage'), 0, 6, 500)
      await file.close()
      await clock.advance(60_000)
      const isDamaged = (err: unknown) => isClusterError(err, 'DATA_DAMAGED')
      await expect(read()).rejects.toSatisfy(isDamaged)
      expect(found).toEqual([expect.toSatisfy(isDamaged)])
      // The read must fail: a pin that seems to be missing would be unpinned.
      await expect(state.get(cidOf(1))).rejects.toSatisfy(isDamaged)
      await state.close()
      const again = await open(folder)
      expect([again.state.appliedIndex(), again.said.length]).toEqual([0, 1])
      await again.state.close()
    }
  })

  test('is not masked by an export that only reads its applied index', async () => {
    const folder = await copyOf(killed)
    expect(await lastApplied(await copyOf(killed))).toBe(COUNT)
    const generation = join(folder, '00000001')
    const log = join(generation, (await readdir(generation)).find((name) => name.endsWith('.log')) ?? 'no log')
    const bytes = await readFile(log)
    await writeFile(log, bytes.fill(bytes.readUInt8(1_000) ^ 1, 1_000, 1_001))
    expect(await lastApplied(folder)).toBe(0)
    const { state, said } = await open(folder)
    expect([state.count, said.length]).toEqual([0, 1])
    await state.close()
  })
})
