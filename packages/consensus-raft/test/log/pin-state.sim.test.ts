import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pinOf } from '@cluster/interface'
import { encodePinRecord, levelStores, memoryStores, type StateStores } from '@cluster/pinset'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { PinState } from '../../src/log/pin-state.ts'
import { cidOf } from '../commands.ts'
import { inKeyOrder, pinsFrom, range } from './pin-state.suite.ts'

test.each<[string, (folder: string) => StateStores]>([
  ['memory', () => memoryStores()],
  ['LevelDB', levelStores],
])('a long listing on %s can start at any offset, repeatedly and after many changes', async (_, storesIn) => {
  const folder = await mkdtemp(join(tmpdir(), 'pin-state-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  const state = await PinState.open({ stores: storesIn(folder), clock: new VirtualClock(), logger: new MemoryLogger() })
  onTestFinished(() => state.close())
  const pins = range(0, 21_000).map((n) => pinOf(cidOf(n)))
  const records = async function* () {
    yield pins.map(encodePinRecord)
  }
  await state.replaceWith(1, records())
  const first = async (skip: number) => {
    for await (const [pin] of state.list({ skip })) return pin?.cid
  }
  const check = async (numbers: readonly number[]) => {
    const all = inKeyOrder(numbers.map(cidOf))
    for (const skip of [20_500, 20_500, 20_000, 19_999, 10_001, 3]) expect(await first(skip)).toBe(all[skip])
  }
  await check(range(0, 21_000))
  await state.apply(pinsFrom(2, range(21_000, 22_001)))
  await check(range(0, 22_001))
})
