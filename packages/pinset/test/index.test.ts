import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Pin, type PinCriteria, PinKey, pinOf } from '@cluster/interface'
import { silentLogger, yieldToEventLoop } from '@cluster/runtime'
import { cidToBytes } from '@cluster/runtime/forms'
import { casesOf, eventually, VirtualClock } from '@cluster/testkit'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { indexKeysOf, LAST_KEY } from '../src/index-keys.ts'
import { searchRecords } from '../src/index-search.ts'
import { levelStores } from '../src/level-stores.ts'
import { memoryStores } from '../src/memory-stores.ts'
import { META_KEY, metaPut, PINS_END, readMeta, readRecords } from '../src/pin-level.ts'
import { decodePinRecord, encodePinRecord, keyOfRecord } from '../src/pin-record.ts'
import { PinStore } from '../src/pin-store.ts'
import { type PinChange, pinWrite } from '../src/pin-write.ts'
import { rowRecord } from '../src/rows.ts'
import type { Level, StateStores } from '../src/stores.ts'
import { cidOf } from './samples.ts'

const SECOND = 1_000_000_000n

const open = (stores: StateStores) => PinStore.open({ stores, clock: new VirtualClock(), logger: silentLogger })
const commit = (store: PinStore, changes: readonly PinChange[]) => {
  const index = store.appliedIndex() + 1
  return store.commit(
    changes.map((change) => pinWrite(change, index)),
    index,
  )
}
const list = async (store: PinStore, criteria: PinCriteria = {}) =>
  (await Array.fromAsync(store.list({ criteria }))).flat()
const numbered = (n: number, name = `pin ${n}`): Pin => ({
  ...pinOf(cidOf(n), { name, metadata: { parity: String(n % 2) } }),
  timestamp: BigInt(n + 1) * SECOND,
})
const manyPins = (length: number) => Array.from({ length }, (_, n) => numbered(n))

/** Checks that the index has exactly the entries of the stored pins. */
async function expectExactIndex(level: Level) {
  const hex = (keys: readonly Uint8Array[]) => keys.map((key) => Buffer.from(key).toString('hex')).sort()
  const records = (await Array.fromAsync(readRecords(level, { gt: META_KEY }))).flat()
  const entries = await level.keys({ gte: PINS_END, lt: LAST_KEY }).all()
  expect(hex(entries)).toEqual(hex(records.flatMap((record) => indexKeysOf(keyOfRecord(record), record))))
  expect(await readMeta(level)).toMatchObject({ format: 2, indexed: true, count: records.length })
}

describe('a search', () => {
  const names = fc.constantFrom('', 'site', 'Site', 'ΟΔΟΣ', 'İx', 'a\ud800')
  const metadata = fc.dictionary(
    fc.constantFrom('a', '', '__proto__', PinKey.requestedBy),
    fc.constantFrom('', 'x', 'X'),
    {
      maxKeys: 2,
    },
  )
  const times = fc.bigInt(-4n, 6n).map((halves) => (halves * SECOND) / 2n)
  const optional = <T>(arbitrary: fc.Arbitrary<T>) =>
    fc.oneof(fc.constant(undefined), fc.constant(undefined), arbitrary)
  const cids = fc.nat(119).map(cidOf)
  const changes = fc
    .record({
      type: fc.constantFrom('pin', 'pin', 'pin', 'unpin'),
      cid: cids,
      name: names,
      metadata,
      timestamp: fc.option(times, { nil: undefined }),
    })
    .map(({ type, cid, timestamp, ...options }): PinChange => ({ type, pin: { ...pinOf(cid, options), timestamp } }))
  const searches = fc.record({
    name: optional(names),
    metadata: optional(metadata.map((each) => Object.entries(each))),
    since: optional(times),
    until: optional(times),
    text: optional(fc.constantFrom('IT', 'x', 'qm', 'δο', '_p')),
    after: optional(cids),
    oldest: optional(times),
    limits: fc.record({ counted: fc.constantFrom(0, 10, 1_000), walked: fc.constantFrom(0, 50, 1_000) }),
  })
  const meets = (pin: Pin, { name, metadata = [], since, until, text = '' }: PinCriteria) =>
    (name === undefined || pin.name.toLowerCase() === name.toLowerCase()) &&
    metadata.every(([key, value]) => pin.metadata[key] === value) &&
    (since === undefined || (pin.timestamp ?? 0n) >= since) &&
    (until === undefined || (pin.timestamp ?? 0n) <= until) &&
    [pin.name, pin.cid, ...Object.entries(pin.metadata).flat()].some((each) =>
      each.toLowerCase().includes(text.toLowerCase()),
    )

  it('finds the same pins as a scan, after any changes', async () => {
    const batches = fc.array(fc.array(changes, { maxLength: 60, size: 'max' }), { maxLength: 6 })
    const agrees = fc.property(batches, fc.array(searches, { minLength: 20, maxLength: 20 }), async (all, queries) => {
      const stores = memoryStores()
      const store = await open(stores)
      for (const [i, batch] of all.entries()) {
        await commit(store, batch)
        if (i % 2 === 1) await list(store)
      }
      const pins = await list(store)
      await store.close()
      const level = await stores.open()
      await expectExactIndex(level)
      for (const { after, oldest, limits, ...wanted } of queries) {
        const gt = after === undefined ? META_KEY : cidToBytes(after)
        const criteria = { ...wanted, oldestWanted: oldest === undefined ? undefined : () => oldest }
        const records = await Array.fromAsync(searchRecords(level, { criteria, gt, limits, isIndexComplete: true }))
        const cidsOf = (some: readonly Pin[]) => {
          const cids = some.filter((pin) => meets(pin, wanted) && meets(pin, { since: oldest })).map(({ cid }) => cid)
          return oldest === undefined ? cids : cids.sort()
        }
        const expected = pins.filter(({ cid }) => Buffer.compare(cidToBytes(cid), gt) > 0)
        expect(cidsOf(records.flat().map((record) => decodePinRecord(record)))).toEqual(cidsOf(expected))
      }
    })
    await fc.assert(agrees, { numRuns: casesOf(60) })
  })

  it.each<[string, PinCriteria, number]>([
    ['a name', { name: 'PIN 7' }, 1],
    ['a missing name', { name: 'none' }, 0],
    ['the rarest of several criteria', { metadata: [['parity', '1']], since: 8n * SECOND, until: 9n * SECOND }, 2],
    ['the newest pins', { oldestWanted: () => 990n * SECOND }, 50],
  ])('for %s reads only the candidates', async (_, criteria, expected) => {
    const stores = memoryStores()
    const store = await open(stores)
    await commit(
      store,
      manyPins(1_000).map((pin) => ({ type: 'pin', pin })),
    )
    const level = await stores.open()
    const [scans, lookups] = [vi.spyOn(level, 'values'), vi.spyOn(level, 'getMany')]
    await list(store, criteria)
    expect([scans.mock.calls.length, lookups.mock.calls.flatMap(([keys]) => keys).length]).toEqual([0, expected])
    await store.close()
  })
})

describe('a snapshot or import', () => {
  it.each([
    ['distinct CIDs', manyPins(2_000)],
    ['a duplicate CID', [numbered(7, 'overwritten'), ...manyPins(2_000)]],
  ])('with %s gets its index', async (_, pins) => {
    const stores = memoryStores()
    const store = await open(stores)
    await store.buildIndex()
    await store.replaceWith(5, ReadableStream.from([[rowRecord(['a', 'b']), ...pins.map(encodePinRecord)]]))
    await eventually(async () => expect((await readMeta(await stores.open())).indexed).toBe(true))
    expect(store.rows.get('a')).toBe('b')
    await store.close()
    await expectExactIndex(await stores.open())
  })
})

describe('a store of the previous format', () => {
  const PINS = 3_000

  async function oldStores(): Promise<StateStores> {
    const folder = await mkdtemp(join(tmpdir(), 'pin-index-'))
    onTestFinished(() => rm(folder, { recursive: true }))
    const stores = levelStores(folder)
    const level = await stores.open()
    const puts = manyPins(PINS).map((pin) => ({
      type: 'put' as const,
      key: cidToBytes(pin.cid),
      value: encodePinRecord(pin),
    }))
    await level.batch([...puts, metaPut({ applied: 1, count: PINS })])
    await stores.close(level)
    return stores
  }

  async function inspect<T>(stores: StateStores, read: (level: Level) => Promise<T>): Promise<T> {
    const level = await stores.open()
    return read(level).finally(() => stores.close(level))
  }

  it('can be searched and changed without being migrated', async () => {
    const stores = await oldStores()
    const store = await open(stores)
    await commit(store, [{ type: 'pin', pin: numbered(8, 'pin 7') }])
    expect(await list(store, { name: 'pin 7' })).toHaveLength(2)
    await store.close()
    expect(await inspect(stores, readMeta)).toMatchObject({ format: 1 })
    expect(await inspect(stores, (level) => level.keys({ gte: PINS_END }).all())).toEqual([])
  })

  it('is indexed while it is changed and searched', async () => {
    const stores = await oldStores()
    const store = await open(stores)
    await commit(store, [{ type: 'pin', pin: numbered(PINS, 'before the build') }])
    let isBuilt = false
    void store.buildIndex().then(() => {
      isBuilt = true
    })
    let rounds = 0
    for (; !isBuilt; rounds++) {
      const some = Array.from({ length: 20 }, (_, i) => numbered((rounds * 20 + i) * 7, `round ${rounds}`))
      await commit(
        store,
        some.map((pin, i) => ({ type: i % 2 === 0 ? 'pin' : 'unpin', pin })),
      )
      if (rounds === 0) expect(await list(store, { name: 'pin 2999' })).toHaveLength(1)
      else await (await store.view()).close()
    }
    expect(rounds).toBeGreaterThan(0)
    await store.close()
    await inspect(stores, expectExactIndex)
  })

  it('resumes an interrupted build, however often it is interrupted', async () => {
    const stores = await oldStores()
    const progress: unknown[] = []
    while (progress.at(-1) !== true) {
      const store = await open(stores)
      void store.buildIndex()
      await yieldToEventLoop()
      await store.close()
      progress.push((await inspect(stores, readMeta)).indexed)
      expect(new Set(progress).size).toBe(progress.length)
    }
    expect(progress.length).toBeGreaterThan(2)
    await inspect(stores, expectExactIndex)
  })
})
