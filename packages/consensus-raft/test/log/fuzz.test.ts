import { isClusterError } from '@cluster/interface'
import { decodePinRecord, encodePinRecord, memoryStores, stateHash } from '@cluster/pinset'
import { fromHex, vectors } from '@cluster/pinset/harness'
import { MemoryLogger, SeededRandom, VirtualClock, withDamagedTail } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { decodeLogOp, encodeLogOp } from '../../src/log/log-op.ts'
import { PinState } from '../../src/log/pin-state.ts'
import { decodeSnapshot, encodeSnapshot } from '../../src/log/snapshot-format.ts'
import { cidOf, command } from '../commands.ts'

const seeds = Array.from({ length: 8 }, (_, i) => i + 1)
const EACH = 100

const recordedOps = (): Uint8Array[] => [
  ...vectors('logop').map(({ hex }) => fromHex(hex)),
  ...vectors('carry-live').flatMap(({ value }) =>
    (value as { entries: { hex: string }[] }).entries.map(({ hex }) => fromHex(hex)),
  ),
]
const recordedSnapshots = (): Uint8Array[] => vectors('snapshot').map(({ hex }) => fromHex(hex))
const recordedPins = (): Uint8Array[] => vectors('pinpb').map(({ hex }) => fromHex(hex))

const openState = () => PinState.open({ stores: memoryStores(), clock: new VirtualClock(), logger: new MemoryLogger() })

describe('corrupt commands', () => {
  test.each(seeds)(
    'seed %i: yield outcomes instead of errors, and the states are equal and readable regardless of batching',
    async (seed) => {
      const random = new SeededRandom(seed)
      const valid = recordedOps()
      const entries = Array.from({ length: EACH }, (_, i) => {
        const op = random.pick(valid)
        return command(i + 1, random.chance(0.3) ? op : withDamagedTail(random, op, valid))
      })
      const [one, other] = [await openState(), await openState()]
      for (const entry of entries) expect(await one.apply([entry])).toHaveLength(1)
      expect(await other.apply(entries)).toHaveLength(EACH)
      expect(await stateHash(one)).toBe(await stateHash(other))
      for (const { data } of entries) {
        const op = attempt(() => decodeLogOp(data))
        if (op !== undefined) expect(decodeLogOp(encodeLogOp(op))).toEqual(op)
      }
      await Promise.all([one.close(), other.close()])
    },
  )
})

describe('corrupt records', () => {
  test.each(seeds)('seed %i: throw, or decode to pins that can be encoded again', (seed) => {
    const random = new SeededRandom(seed)
    const valid = recordedPins()
    for (let i = 0; i < EACH; i++) {
      const pin = attempt(() => decodePinRecord(withDamagedTail(random, random.pick(valid), valid), cidOf(1)))
      if (pin !== undefined) expect(decodePinRecord(encodePinRecord(pin), cidOf(1))).toEqual(pin)
    }
  })
})

describe('corrupt snapshots', () => {
  test.each(seeds)('seed %i: are reported as corrupt, or are valid snapshots', async (seed) => {
    const random = new SeededRandom(seed)
    const valid = recordedSnapshots()
    for (let i = 0; i < EACH; i++) {
      const bytes = withDamagedTail(random, random.pick(valid), valid)
      try {
        const pins = (await Array.fromAsync(decodeSnapshot(inPieces(bytes, random.int(1, 200))))).flat()
        const again = Buffer.concat(await Array.fromAsync(encodeSnapshot(asOne(pins))))
        expect((await Array.fromAsync(decodeSnapshot(asOne(again)))).flat()).toEqual(pins)
      } catch (err) {
        if (!isClusterError(err, 'DATA_DAMAGED')) throw err
      }
    }
  })

  test('an entry with millions of keys is rejected immediately', async () => {
    const entry = Buffer.from([
      0xdf,
      0x00,
      0x7f,
      0xff,
      0xff,
      ...Array.from({ length: 1_000 }, () => [0xa0, 0xc0]).flat(),
    ])
    const reading = Array.fromAsync(decodeSnapshot(asOne(entry)))
    await expect(reading).rejects.toMatchObject({ code: 'DATA_DAMAGED', data: { offset: 0 } })
  })
})

const attempt = <T>(run: () => T): T | undefined => {
  try {
    return run()
  } catch (err) {
    expect(err).toBeInstanceOf(Error)
    return undefined
  }
}

async function* inPieces(bytes: Uint8Array, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

async function* asOne<T>(value: T): AsyncGenerator<T> {
  yield value
}
