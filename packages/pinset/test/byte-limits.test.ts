import { pinOf } from '@cluster/interface'
import { silentLogger } from '@cluster/runtime'
import { cidFromBytes } from '@cluster/runtime/forms'
import { VirtualClock } from '@cluster/testkit'
import { MemoryLevel } from 'memory-level'
import { describe, expect, it, vi } from 'vitest'
import { LevelBatch } from '../src/level-batch.ts'
import { memoryStores } from '../src/memory-stores.ts'
import { fillStore } from '../src/pin-level.ts'
import { encodePinRecord } from '../src/pin-record.ts'
import { PinStore } from '../src/pin-store.ts'
import { pinWrite } from '../src/pin-write.ts'

const LARGE = 60_000
const metadata = { key: 'x'.repeat(LARGE) }
const cidOf = (n: number) => cidFromBytes(Uint8Array.of(1, 0x55, 0, 2, n >> 8, n & 0xff))

async function newLevel() {
  const level = new MemoryLevel<Uint8Array, Uint8Array>({ keyEncoding: 'view', valueEncoding: 'view' })
  await level.open()
  return level
}

describe('a pin store', () => {
  it('buffers at most 2 MiB of new or replaced records', async () => {
    let [waiting, most] = [0, 0]
    const journal = {
      opened() {},
      skipped() {},
      record() {
        most = Math.max(most, ++waiting)
      },
      async flush() {
        waiting = 0
      },
    }
    // The clock stands still, so only the size can cause a write.
    const store = await PinStore.open({
      stores: memoryStores(),
      clock: new VirtualClock(),
      logger: silentLogger,
      journal,
    })
    let index = 0
    for (const type of ['pin', 'unpin'] as const)
      for (let n = 0; n < 100; n++)
        await store.commit([pinWrite({ type, pin: pinOf(cidOf(n), { metadata }) }, ++index)], index)
    expect(most).toBe(Math.ceil((2 << 20) / LARGE))
    await store.close()
  })

  it('is filled in writes of about 1 MiB', async () => {
    const level = await newLevel()
    const sizes: number[] = []
    level.on('write', (changes: unknown[]) => sizes.push(changes.length))
    const chunks = Array.from({ length: 100 }, (_, n) => [encodePinRecord(pinOf(cidOf(n), { metadata }))])
    expect(await fillStore(level, 1, ReadableStream.from(chunks))).toMatchObject({ count: 100 })
    expect(Math.max(...sizes)).toBe(Math.ceil((1 << 20) / LARGE))
  })
})

describe('a batch', () => {
  it.each([
    { bytes: 200, form: 'a chained batch', arrays: 0 },
    { bytes: LARGE, form: 'an array', arrays: 1 },
  ])('writes values of $bytes bytes in order, as $form', async ({ bytes, arrays }) => {
    const level = await newLevel()
    const calls = vi.spyOn(level, 'batch').mock.calls
    const value = new Uint8Array(bytes)
    const batch = new LevelBatch(level)
    for (let n = 0; n < 500; n++) batch.put(Uint8Array.of(n % 5), value)
    await batch.del(Uint8Array.of(1)).del(Uint8Array.of(2)).put(Uint8Array.of(2), value).write()
    expect((await level.keys().all()).map(([key]) => key)).toEqual([0, 2, 3, 4])
    expect(calls.filter(({ length }) => length > 0)).toHaveLength(arrays)
  })
})
