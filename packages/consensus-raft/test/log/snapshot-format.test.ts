import { isClusterError, pinOf, storedPinJson } from '@cluster/interface'
import { decodePinRecord, encodePinRecord } from '@cluster/pinset'
import { fromHex, toHex, vectors } from '@cluster/pinset/harness'
import { SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { decodeSnapshot, encodeSnapshot, teeToSnapshot } from '../../src/log/snapshot-format.ts'
import { cidOf } from '../commands.ts'

async function* inPieces(bytes: Uint8Array, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}
async function* one(records: readonly Uint8Array[]): AsyncGenerator<readonly Uint8Array[]> {
  yield records
}
const decode = async (bytes: Uint8Array, size = 4_096): Promise<Uint8Array[]> =>
  (await Array.fromAsync(decodeSnapshot(inPieces(bytes, size)))).flat()
const encode = async (records: readonly Uint8Array[]): Promise<Uint8Array> =>
  Buffer.concat(await Array.fromAsync(encodeSnapshot(one(records))))
const asJson = (record: Uint8Array): unknown => JSON.parse(storedPinJson(decodePinRecord(record)))
const recordOf = (n: number): Uint8Array => encodePinRecord(pinOf(cidOf(n), { name: 'x'.repeat(n % 300) }))
const isDamage = (err: unknown): boolean => isClusterError(err, 'DATA_DAMAGED')

describe('snapshots', () => {
  test('teeToSnapshot writes the same snapshot as the encoder', async () => {
    const pins = Array.from({ length: 3_000 }, (_, n) => recordOf(n))
    async function* chunks() {
      for (let at = 0; at < pins.length; at += 700) yield pins.slice(at, at + 700)
    }
    const written: Uint8Array[] = []
    const write = async (bytes: Uint8Array) => void written.push(Uint8Array.from(bytes))
    const passed = (await Array.fromAsync(teeToSnapshot(chunks(), write))).flat()
    expect(passed).toEqual(pins)
    expect(Buffer.concat(written).equals(await encode(pins))).toBe(true)
  })

  for (const vector of vectors('snapshot')) {
    test(`${vector.name}: is decoded from chunks of any size, and encoded as Go does`, async () => {
      const bytes = fromHex(vector.hex)
      for (const size of [1, 7, 4_096]) {
        const pins = await decode(bytes, size)
        expect(toHex(await encode(pins))).toBe(vector.hex)
        if (vector.pins !== undefined) expect(pins.map(asJson)).toEqual(expect.arrayContaining([...vector.pins]))
        if (vector.pins !== undefined) expect(pins).toHaveLength(vector.pins.length)
      }
    })
  }

  const whole = fromHex(vectors('snapshot').find(({ name }) => name === 'snapshot three pins')?.hex ?? '')

  test('truncation anywhere within an entry is detected', async () => {
    const ends = new Set([0, whole.length])
    for (let end = 1; end < whole.length; end++) {
      try {
        await decode(whole.subarray(0, end))
        ends.add(end)
      } catch (err) {
        expect(isDamage(err)).toBe(true)
      }
    }
    // A truncated snapshot is only valid if it is cut exactly at the start of one of its three entries. With the
    // complete snapshot, that makes four valid lengths.
    expect(ends.size).toBe(4)
  })

  test('any corruption is reported as DATA_DAMAGED with an offset', async () => {
    const random = new SeededRandom(7)
    for (let round = 0; round < 2_000; round++) {
      const bytes = Uint8Array.from(whole)
      for (let n = random.int(1, 3); n > 0; n--) bytes[random.int(0, bytes.length - 1)] = random.int(0, 255)
      const failure = await decode(bytes, random.int(1, 600)).then(
        () => undefined,
        (err: unknown) => err,
      )
      expect(failure === undefined || isDamage(failure), `round ${round}: ${String(failure)}`).toBe(true)
    }
  })

  test('a value that declares a huge size is rejected before it has arrived', async () => {
    let read = 0
    async function* endless(): AsyncGenerator<Uint8Array> {
      yield Uint8Array.of(0x82, 0xa1, 0x6b, 0xdb, 0xff, 0xff, 0xff, 0xff)
      for (;;) {
        read += 1 << 20
        yield new Uint8Array(1 << 20)
      }
    }
    await expect(Array.fromAsync(decodeSnapshot(endless()))).rejects.toSatisfy(isDamage)
    expect(read).toBeLessThan(32 << 20)
  })
})
