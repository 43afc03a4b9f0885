import { isClusterError, type Pin, pinOf } from '@cluster/interface'
import { exportPins, importPins, memoryStores, stateHash } from '@cluster/pinset'
import { MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { PinState } from '../../src/log/pin-state.ts'
import { cidOf, PEERS, pinEntry } from '../commands.ts'
import { pinsOf } from './pin-state.suite.ts'

async function* bytesOf(text: string, size: number): AsyncGenerator<Uint8Array> {
  const bytes = Buffer.from(text)
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}
const lineOf = (n: number): string => `${JSON.stringify({ cid: cidOf(n) })}\n`

describe('export and import of the pinset', () => {
  const states: PinState[] = []
  const open = async (): Promise<PinState> => {
    const state = await PinState.open({ stores: memoryStores(), clock: new VirtualClock(), logger: new MemoryLogger() })
    states.push(state)
    return state
  }
  let state: PinState
  beforeEach(async () => {
    state = await open()
  })
  afterEach(async () => {
    for (const one of states.splice(0)) await one.close()
  })
  const exportText = async (from: PinState): Promise<string> =>
    (await Array.fromAsync(exportPins(from.records()))).join('')

  test('an export can be imported unchanged', async () => {
    const pins = Array.from(
      { length: 1_200 },
      (_, n): Pin => ({
        ...pinOf(cidOf(n), {
          name: `pin "${n}" ☃`,
          mode: n % 2 ? 'direct' : 'recursive',
          metadata: n % 3 ? {} : { n: `${n}` },
        }),
        allocations: n % 4 ? [PEERS[0]] : [],
        timestamp: 1_767_225_600_000_000_000n + BigInt(n) * 1_000_000_000n,
      }),
    )
    await state.apply(pins.map((pin, i) => pinEntry(i + 1, pin)))
    const text = await exportText(state)
    expect(text.trimEnd().split('\n')).toHaveLength(1_200)
    const before = await stateHash(state)
    const other = await open()
    await other.replaceWith(2, importPins(bytesOf(text, 10_000), { file: 'pins.json' }))
    expect(await stateHash(other)).toBe(before)
    expect(other.appliedIndex()).toBe(2)
    expect(await exportText(other)).toBe(text)
  })

  test('unordered and duplicate pins are counted once', async () => {
    const random = new SeededRandom(3)
    const numbers = Array.from({ length: 700 }, () => random.int(1, 500))
    await state.replaceWith(2, importPins(bytesOf(numbers.map(lineOf).join(''), 3_000), { file: 'pins.json' }))
    expect(state.count).toBe(new Set(numbers).size)
    expect(await pinsOf(state)).toHaveLength(state.count)
  })

  test('invalid input changes nothing, and the error gives its position', async () => {
    await state.apply([pinEntry(1, pinOf(cidOf(9)))])
    const good = lineOf(1).repeat(300)
    const failure = await state
      .replaceWith(2, importPins(bytesOf(`${good}{"name":"x"}\n${good}`, 2_000), { file: 'pins.json' }))
      .catch((err: unknown) => err)
    expect(isClusterError(failure, 'DATA_DAMAGED') && failure.data).toEqual({
      file: 'pins.json',
      offset: good.length,
      why: 'line 301: missing cid',
    })
    expect((await pinsOf(state)).map(({ cid }) => cid)).toEqual([cidOf(9)])
  })

  test('an invalid line is reported without waiting for more input', async () => {
    const more = Promise.withResolvers<void>()
    async function* input() {
      yield Buffer.from(`${lineOf(1)}{"name":"x"}\n`)
      await more.promise
    }
    const importing = state.replaceWith(2, importPins(input(), { file: 'pins.json' }))
    await expect(importing).rejects.toMatchObject({ data: { why: 'line 2: missing cid' } })
    more.resolve()
  })

  test('interrupted input changes nothing', async () => {
    const broken = new Error('the pipe broke')
    async function* input() {
      yield Buffer.from(lineOf(1))
      throw broken
    }
    await expect(state.replaceWith(2, importPins(input(), { file: 'pins.json' }))).rejects.toBe(broken)
    expect(state.count).toBe(0)
  })
})
