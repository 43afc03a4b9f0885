import { Readable } from 'node:stream'
import { type Pin, pinOf } from '@cluster/interface'
import { encodePinRecord, exportPins, importPins, memoryStores, readMeta, type StateStores } from '@cluster/pinset'
import { fromHex, metaPut, PinSum, pinFromJson, vectors } from '@cluster/pinset/harness'
import type { Entry, SnapshotMeta } from '@cluster/raft'
import { MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { describe, expect, onTestFinished, test } from 'vitest'
import { PinState } from '../../src/log/pin-state.ts'
import { cidOf, command, pinEntry, unpinEntry } from '../commands.ts'
import { pinsOf } from './pin-state.suite.ts'

const open = async (stores: StateStores = memoryStores()): Promise<PinState> => {
  const state = await PinState.open({ stores, clock: new VirtualClock(), logger: new MemoryLogger() })
  onTestFinished(() => state.close())
  return state
}
const sumOf = (pins: readonly Pin[]): string => {
  const sum = new PinSum()
  for (const pin of pins) sum.add(encodePinRecord(pin))
  return sum.text
}
const at = (index: number): SnapshotMeta => ({ index, term: 1, configuration: { servers: [] }, configurationIndex: 0 })
/** The `n`-th test pin, as log entry `index` would write it. */
const pinAt = (index: number, n: number): Pin => ({
  ...pinOf(cidOf(n), { name: `${index}` }),
  timestamp: BigInt(1_800_000_000 + index) * 1_000_000_000n,
})
const pinned = (index: number, n: number): Entry => pinEntry(index, pinAt(index, n))
/**
 * Builds a random raft log that involves only a few CIDs. Its entries pin, overwrite or unpin a CID, and some entries
 * are not commands at all.
 */
const randomLog = (random: SeededRandom, first: number, count: number): Entry[] =>
  Array.from({ length: count }, (_, i) => {
    const [index, n] = [first + i, random.int(0, 30)]
    if (random.chance(0.1)) return command(index, random.bytes(5))
    return random.chance(0.3) ? unpinEntry(index, cidOf(n)) : pinned(index, n)
  })

describe('the digest at a log index', () => {
  test.each([1, 2, 3, 4, 5, 6])('matches the pins, regardless of how the log was batched (seed %i)', async (seed) => {
    const random = new SeededRandom(seed)
    const [one, other] = [await open(), await open()]
    const log = randomLog(random, 1, 300)
    const digests: (string | undefined)[] = []
    for (const entry of log) {
      await one.apply([entry])
      digests.push(sumOf(await pinsOf(one)))
    }
    for (let from = 0; from < log.length;) {
      const to = from + random.int(1, 100)
      await other.apply(log.slice(from, to))
      from = to
    }
    for (const state of [one, other]) expect(log.map(({ index }) => state.digestAt(index))).toEqual(digests)
    expect(new Set(digests).size).toBeGreaterThan(150)
  })

  test('is the same for pins from a snapshot or an import, and continues from there', async () => {
    const logged = await open()
    await logged.apply(randomLog(new SeededRandom(7), 1, 300))
    const [restored, imported] = [await open(), await open()]
    const snapshot = await logged.snapshot()
    await restored.restore(at(300), snapshot.read())
    await snapshot.close()
    const lines = (await Array.fromAsync(exportPins(logged.records()))).join('')
    await imported.replaceWith(300, importPins(new Blob([lines]).stream(), { file: 'pins' }))
    const more = randomLog(new SeededRandom(8), 301, 50)
    for (const state of [logged, restored, imported]) await state.apply(more)
    for (const index of [300, 320, 350]) {
      expect(logged.digestAt(index)).toMatch(/^[0-9a-f]{16}$/)
      for (const state of [restored, imported]) expect(state.digestAt(index)).toBe(logged.digestAt(index))
    }
    expect(restored.digestAt(299)).toBeUndefined()
  })

  test('counts a pin only once if a snapshot has it twice', async () => {
    const state = await open()
    const twice = [pinOf(cidOf(1), { name: 'old' }), pinOf(cidOf(2)), pinOf(cidOf(1), { name: 'new' })]
    await state.replaceWith(9, Readable.from([twice.map(encodePinRecord)]))
    expect(state.digestAt(9)).toBe(sumOf(await pinsOf(state)))
  })

  test("matches that of Go peers, even if they filled in fields that a Go leader's entries omit", async () => {
    const [{ value } = { value: undefined }] = vectors('carry-live')
    const { entries, states } = value as {
      entries: { index: number; hex: string }[]
      states: { afterIndex: number; allocations: unknown[] }[]
    }
    const state = await open()
    await state.apply(entries.map(({ index, hex }) => command(index, fromHex(hex))))
    const ofGo = states.map(({ allocations }) => allocations.map(pinFromJson))
    expect(ofGo.map(sumOf)).toEqual(states.map(({ afterIndex }) => state.digestAt(afterIndex)))
    // The digests match even though the Go peer's pins differ from this peer's in other fields.
    expect(ofGo.at(-1)).not.toEqual(await pinsOf(state))
  })

  test('is known for non-command entries, but not for future or very old ones', async () => {
    const state = await open()
    await state.apply([pinned(1, 1)])
    state.skipTo(3)
    expect(state.digestAt(3)).toBe(state.digestAt(1))
    expect(state.digestAt(4)).toBeUndefined()
    state.skipTo(200_000)
    expect(state.digestAt(200_000)).toBe(sumOf(await pinsOf(state)))
    expect(state.digestAt(3)).toBeUndefined()
    expect(state.digestAt(150_000)).toBe(state.digestAt(200_000))
  })

  test('is still known after a restart, including for earlier entries', async () => {
    const stores = memoryStores()
    const before = await PinState.open({ stores, clock: new VirtualClock(), logger: new MemoryLogger() })
    await before.apply(randomLog(new SeededRandom(9), 1, 100))
    const digests = Array.from({ length: 100 }, (_, i) => before.digestAt(i + 1))
    await before.close()
    const after = await open(stores)
    await after.apply([pinned(101, 1)])
    expect(digests.map((_, i) => after.digestAt(i + 1))).toEqual(digests)
    expect(after.digestAt(101)).toBe(sumOf(await pinsOf(after)))
  })

  test('is computed in the background for a store from a release without digests', async () => {
    const stores = memoryStores()
    const before = await PinState.open({ stores, clock: new VirtualClock(), logger: new MemoryLogger() })
    await before.apply(Array.from({ length: 3_000 }, (_, i) => pinned(i + 1, i)))
    await before.close()
    const level = await stores.open()
    const { key, value } = metaPut({ applied: 3_000, count: 3_000 })
    await level.put(key, value)
    await level.close()

    const state = await open(stores)
    await state.apply([pinned(3_001, 1), unpinEntry(3_002, cidOf(2))])
    expect(state.digestAt(3_002)).toBeUndefined()
    await state.apply([pinned(3_003, 5_000), unpinEntry(3_004, cidOf(1))])
    expect(await state.digestWhenKnown(3_004)).toBeDefined()
    expect(state.digestAt(3_004)).toBe(sumOf(await pinsOf(state)))
    expect(state.digestAt(3_000)).toBe(sumOf(Array.from({ length: 3_000 }, (_, i) => pinAt(i + 1, i))))
    await state.apply([pinned(3_005, 1)])
    await pinsOf(state)
    expect((await readMeta(level)).digest).toBe(state.digestAt(3_005))
  })
})
