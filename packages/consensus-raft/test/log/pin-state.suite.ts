import { type CidText, isClusterError, type Pin, pinOf, type StateChange, type StateReader } from '@cluster/interface'
import type { StateStores } from '@cluster/pinset'
import { stateHash } from '@cluster/pinset'
import { asStored } from '@cluster/pinset/harness'
import { MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { PinState } from '../../src/log/pin-state.ts'
import { cidOf, command, pinEntry, unpinEntry } from '../commands.ts'

export const pinsOf = async (state: StateReader, after?: CidText): Promise<Pin[]> => {
  const pins: Pin[] = []
  for await (const chunk of state.list(after === undefined ? {} : { after })) pins.push(...chunk)
  return pins
}
export const cidsOf = async (state: StateReader, after?: CidText): Promise<CidText[]> =>
  (await pinsOf(state, after)).map(({ cid }) => cid)
export const inKeyOrder = (cids: readonly CidText[]): CidText[] =>
  cids
    .map((cid) => ({ cid, key: CID.parse(cid).bytes }))
    .sort((a, b) => Buffer.compare(a.key, b.key))
    .map(({ cid }) => cid)
export const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i)
const readAll = async (chunks: AsyncIterable<Uint8Array>): Promise<Buffer> =>
  Buffer.concat(await Array.fromAsync(chunks))
const meta = (index: number) => ({ index, term: 1, configuration: { servers: [] }, configurationIndex: 0 })
async function* pieces(bytes: Uint8Array, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

/** Builds log entries that pin the test CIDs with the given `numbers`, starting at log index `first`. */
export const pinsFrom = (first: number, numbers: readonly number[]) =>
  numbers.map((n, i) => pinEntry(first + i, pinOf(cidOf(n), { name: `pin ${n}` })))

/** The tests that the pin state must pass on any kind of store. `makeStores` returns new, empty stores. */
export const pinStateSuite = (name: string, makeStores: () => Promise<StateStores>): void => {
  describe(`the pin state on ${name}`, () => {
    let stores: StateStores
    let state: PinState
    let changes: StateChange[]

    const open = async (): Promise<PinState> => {
      const opened = await PinState.open({ stores, clock: new VirtualClock(), logger: new MemoryLogger() })
      opened.onChange((some) => changes.push(...some))
      return opened
    }
    beforeEach(async () => {
      changes = []
      stores = await makeStores()
      state = await open()
    })
    afterEach(() => state.close())

    test('a new state is empty and has applied nothing', async () => {
      expect(state.count).toBe(0)
      expect(state.appliedIndex()).toBe(0)
      expect(await pinsOf(state)).toEqual([])
      expect(await state.get(cidOf(1))).toBeUndefined()
    })

    test('a listing can start at any offset', async () => {
      const numbers = range(0, 500)
      await state.apply(pinsFrom(1, numbers))
      const all = inKeyOrder(numbers.map(cidOf))
      const from = async (skip: number, after?: CidText) =>
        (await Array.fromAsync(state.list({ skip, ...(after === undefined ? {} : { after }) }))).flat()[0]?.cid
      for (const skip of [0, 1, 49, 50, 499]) expect(await from(skip)).toBe(all[skip])
      expect(await from(500)).toBeUndefined()
      expect(await from(9_999)).toBeUndefined()
      expect(await from(7, all[100])).toBe(all[108])
    })

    test('pins are readable in their stored form once apply has resolved', async () => {
      const pin = pinOf(cidOf(1), { name: 'one' })
      const timed = { ...pin, timestamp: 1_767_225_600_123_456_789n, metadata: { a: 'b' } }
      expect(await state.apply([pinEntry(1, timed)])).toEqual([{ type: 'pin', cid: pin.cid, index: 1 }])
      expect(await state.get(pin.cid)).toEqual({ ...timed, timestamp: 1_767_225_600_000_000_000n })
    })

    test.each([1, 2, 3, 4])('reads concurrent with writes never return stale data (seed %i)', async (seed) => {
      const random = new SeededRandom(seed)
      const names = new Map<CidText, string>()
      const pick = () => cidOf(random.int(0, 5))
      const nameOf = async (cid: CidText) => (await state.get(cid))?.name
      let index = 0
      for (let round = 0; round < 100; round++) {
        const before = new Map(names)
        const entries = Array.from({ length: random.int(1, 3) }, () => {
          const cid = pick()
          index++
          if (random.chance(0.4)) {
            names.delete(cid)
            return unpinEntry(index, cid)
          }
          names.set(cid, `${index}`)
          return pinEntry(index, pinOf(cid, { name: `${index}` }))
        })
        const early = [pick(), pick()].map(async (cid) => ({ cid, name: await nameOf(cid) }))
        const applying = state.apply(entries)
        const during = [pick(), pick()].map(async (cid) => ({ cid, name: await nameOf(cid) }))
        for (const { cid, name } of await Promise.all([...early, ...during])) {
          expect([before.get(cid), names.get(cid)]).toContain(name)
        }
        await applying
        const cid = pick()
        expect(await nameOf(cid)).toBe(names.get(cid))
        expect(state.count).toBe(names.size)
      }
      expect((await pinsOf(state)).map(({ name }) => name).sort()).toEqual([...names.values()].sort())
    })

    test('a listing is in CID byte order, and can resume after any CID', async () => {
      await state.apply(pinsFrom(1, range(0, 1_200)))
      const expected = inKeyOrder(range(0, 1_200).map(cidOf))
      expect(await cidsOf(state)).toEqual(expected)
      expect(await cidsOf(state, expected[799])).toEqual(expected.slice(800))
      expect(await cidsOf(state, expected.at(-1))).toEqual([])
    })

    test('a listing is unaffected by changes applied after its start', async () => {
      await state.apply(pinsFrom(1, range(0, 1_200)))
      const listing = state.list()
      const first = await listing.next()
      await state.apply([...range(0, 1_200).map((n) => unpinEntry(2_000 + n, cidOf(n))), ...pinsFrom(5_000, [9_000])])
      const rest = await Array.fromAsync(listing)
      expect([...(first.value ?? []), ...rest.flat()]).toHaveLength(1_200)
      expect(await cidsOf(state)).toEqual([cidOf(9_000)])
    })

    test('an abandoned listing releases its resources', async () => {
      await state.apply(pinsFrom(1, range(0, 1_200)))
      for await (const chunk of state.list()) {
        expect(chunk.length).toBeGreaterThan(0)
        break
      }
      await state.restore(meta(2_000), pieces(new Uint8Array(), 1))
      expect(await cidsOf(state)).toEqual([])
    })

    test('a listing stops when it is aborted', async () => {
      await state.apply(pinsFrom(1, range(0, 1_200)))
      const abort = new AbortController()
      const seen = async () => {
        for await (const _ of state.list({ signal: abort.signal })) abort.abort()
      }
      await expect(seen()).rejects.toThrow()
    })

    test('reads of a closed state report that the peer is shutting down', async () => {
      await state.apply(pinsFrom(1, range(0, 1_200)))
      const listing = state.list()
      await listing.next()
      await state.close()
      const isStopped = (err: unknown) => isClusterError(err, 'STOPPED')
      await expect(state.get(cidOf(1))).rejects.toSatisfy(isStopped)
      await expect(Array.fromAsync(listing)).rejects.toSatisfy(isStopped)
      state = await open()
    })

    test('the count is right after pins, repeated pins, unpins and unpins of unknown CIDs, also within one batch', async () => {
      await state.apply([...pinsFrom(1, [1, 2, 1, 1]), unpinEntry(5, cidOf(2)), unpinEntry(6, cidOf(77))])
      expect(state.count).toBe(1)
      await state.apply([...pinsFrom(7, [1, 3]), unpinEntry(9, cidOf(1)), pinEntry(10, pinOf(cidOf(1)))])
      expect(state.count).toBe(2)
      expect(await cidsOf(state)).toEqual(inKeyOrder([cidOf(1), cidOf(3)]))
    })

    test('listeners are notified in log order, once the changes are readable', async () => {
      const seen: Promise<Pin | undefined>[] = []
      state.onChange((some) => {
        for (const change of some) if (change.type === 'pin') seen.push(state.get(change.pin.cid))
      })
      const pin = pinOf(cidOf(1), { name: 'one' })
      await state.apply([pinEntry(1, pin), unpinEntry(2, cidOf(2)), pinEntry(3, { ...pin, name: 'two' })])
      expect(changes).toEqual([
        { type: 'pin', index: 1, pin: asStored(pin) },
        { type: 'unpin', index: 2, cid: cidOf(2) },
        { type: 'pin', index: 3, pin: asStored({ ...pin, name: 'two' }), isUpdate: true },
      ])
      expect((await Promise.all(seen)).map((found) => found?.name)).toEqual(['two', 'two'])
    })

    test('a failing listener affects neither other listeners nor the state', async () => {
      state.onChange(() => {
        throw new Error('a listener fails')
      })
      const told: number[] = []
      const end = state.onChange((some) => told.push(some.length))
      await state.apply(pinsFrom(1, [1, 2]))
      end()
      await state.apply(pinsFrom(3, [3]))
      expect(told).toEqual([2])
      expect(state.count).toBe(3)
    })

    test('an invalid command is ignored and changes nothing', async () => {
      const outcomes = await state.apply([
        command(1, new Uint8Array()),
        command(2, Uint8Array.of(0xc1)),
        command(3, new TextEncoder().encode('not msgpack at all')),
        ...pinsFrom(4, [1]),
      ])
      expect(outcomes.map(({ type }) => type)).toEqual(['ignored', 'ignored', 'ignored', 'pin'])
      expect(state.appliedIndex()).toBe(4)
      expect(state.count).toBe(1)
    })

    test('an identity CID of any length can be pinned', async () => {
      const cid = CID.createV1(0x55, create(0, new Uint8Array(200_000))).toString()
      expect(await state.apply([pinEntry(1, pinOf(cid, { name: 'long' }))])).toEqual([{ type: 'pin', cid, index: 1 }])
      expect(await cidsOf(state)).toEqual([cid])
      expect((await state.get(cid))?.name).toBe('long')
    })

    test('an entry at or below the applied index is not applied again', async () => {
      await state.apply(pinsFrom(1, [1, 2]))
      await state.apply([unpinEntry(2, cidOf(1)), unpinEntry(3, cidOf(2))])
      expect(await cidsOf(state)).toEqual([cidOf(1)])
      expect(changes).toHaveLength(3)
    })

    test('pins and the applied index survive a restart, including the index of non-command entries', async () => {
      await state.apply(pinsFrom(1, range(0, 20)))
      state.skipTo(25)
      expect(state.appliedIndex()).toBe(25)
      await state.close()
      state = await open()
      expect(state.appliedIndex()).toBe(25)
      expect(state.count).toBe(20)
      expect(await cidsOf(state)).toEqual(inKeyOrder(range(0, 20).map(cidOf)))
    })

    test('a snapshot is unaffected by later changes, and can be read twice', async () => {
      await state.apply(pinsFrom(1, range(0, 700)))
      const before = await stateHash(state)
      const snapshot = await state.snapshot()
      await state.apply([...range(0, 700).map((n) => unpinEntry(1_000 + n, cidOf(n)))])
      const bytes = await readAll(snapshot.read())
      expect(await readAll(snapshot.read())).toEqual(bytes)
      await snapshot.close()
      await state.restore(meta(3_000), pieces(bytes, 1_000))
      expect(await stateHash(state)).toBe(before)
      expect(state.count).toBe(700)
      expect(state.appliedIndex()).toBe(3_000)
    })

    test('restoring a snapshot removes the pins that it does not contain', async () => {
      await state.apply(pinsFrom(1, [1, 2, 3]))
      const snapshot = await state.snapshot()
      const bytes = await readAll(snapshot.read())
      await snapshot.close()
      await state.apply(pinsFrom(4, [4, 5, 6]))
      changes.length = 0
      await state.restore(meta(10), pieces(bytes, 7))
      expect(await cidsOf(state)).toEqual(inKeyOrder([1, 2, 3].map(cidOf)))
      expect(changes).toEqual([{ type: 'replaced', index: 10 }])
      await state.close()
      state = await open()
      expect(state.count).toBe(3)
      expect(state.appliedIndex()).toBe(10)
    })

    test('listings and snapshots run to completion if the state is replaced meanwhile', async () => {
      await state.apply(pinsFrom(1, range(0, 1_200)))
      const listing = state.list()
      const first = await listing.next()
      const snapshot = await state.snapshot()
      await state.restore(meta(2_000), pieces(new Uint8Array(), 1))
      expect([...(first.value ?? []), ...(await Array.fromAsync(listing)).flat()]).toHaveLength(1_200)
      expect((await readAll(snapshot.read())).length).toBeGreaterThan(1_200 * 50)
      await snapshot.close()
      expect(await cidsOf(state)).toEqual([])
    })

    test('a corrupt or truncated snapshot changes nothing', async () => {
      await state.apply(pinsFrom(1, range(0, 50)))
      const snapshot = await state.snapshot()
      const bytes = await readAll(snapshot.read())
      await snapshot.close()
      await state.apply(pinsFrom(100, [99]))
      const before = await stateHash(state)
      const broken = Uint8Array.from(bytes)
      broken[bytes.length - 1_000] = 0xc1
      async function* failing(): AsyncGenerator<Uint8Array> {
        yield bytes.subarray(0, 500)
        throw new Error('the connection is gone')
      }
      const cut = state.restore(meta(200), pieces(bytes.subarray(0, bytes.length - 1), 64))
      await expect(cut).rejects.toSatisfy((err) => isClusterError(err, 'DATA_DAMAGED'))
      await expect(state.restore(meta(200), failing())).rejects.toThrow('the connection is gone')
      expect(await stateHash(state)).toBe(before)
      expect(state.appliedIndex()).toBe(100)
      await state.close()
      state = await open()
      expect(await stateHash(state)).toBe(before)
    })

    test('a snapshot with a duplicate CID keeps the last record and counts it once', async () => {
      await state.apply([pinEntry(1, pinOf(cidOf(1), { name: 'old' }))])
      const old = await state.snapshot()
      const first = await readAll(old.read())
      await old.close()
      await state.apply([pinEntry(2, pinOf(cidOf(1), { name: 'new' }))])
      const later = await state.snapshot()
      const second = await readAll(later.read())
      await later.close()
      await state.restore(meta(3), pieces(Buffer.concat([first, second]), 100))
      expect(state.count).toBe(1)
      expect((await state.get(cidOf(1)))?.name).toBe('new')
    })
  })
}
