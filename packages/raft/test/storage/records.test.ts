import { SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import type { Entry, HardState } from '../../src/core/types.ts'
import { ByteReader, ByteWriter, FormatError } from '../../src/storage/bytes.ts'
import { FrameEncoder, frameAt } from '../../src/storage/frame.ts'
import { contentBytesMax, type FrameContent, readRecord, writeContent } from '../../src/storage/record.ts'
import { decodeSegmentHeader, encodeSegmentHeader } from '../../src/storage/segment.ts'
import { command, configurationEntry, noop, plain } from '../../src/testing/entries.ts'

/** The examples of packages/raft/docs/wal-format.md. */
describe('the format', () => {
  test('of a segment header', () => {
    const header = { version: 2, sequence: 7, salt: 0x01020304, size: 4_000, nodeId: 'ab' } as const
    const bytes = encodeSegmentHeader(header)
    expect(bytes.toString('hex')).toBe(
      '524146542d57414c02000000040302010700000000000000a00f000000000000026162459fa63200',
    )
    expect(decodeSegmentHeader(bytes)).toEqual({ ...header, bytes: 40 })
  })

  test('of a frame', () => {
    const content: FrameContent = {
      truncateFrom: 3,
      entries: [
        { ...command(3, 2, 'hi') },
        configurationEntry(4, 2, {
          servers: [
            { id: 'a', suffrage: 'voter' },
            { id: 'b', suffrage: 'non-voter' },
          ],
        }),
      ],
      hardState: { term: 2, vote: 'a' },
    }
    const bytes = new FrameEncoder().encode(content, 5, 0x01020304)
    expect(bytes.toString('hex')).toBe(
      '16000000520e29c60500000000000000' + '0203' + '100302026869' + '15040202000161010162' + '01020161' + '0000',
    )
  })

  test('of a hard state with a group', () => {
    const hardState = { term: 3, vote: 'b', group: 'f00d', since: 300 }
    const bytes = new FrameEncoder().encode({ truncateFrom: undefined, entries: [], hardState }, 6, 0x01020304)
    expect(bytes.toString('hex')).toBe('0c000000d6e7d3c80600000000000000' + '04030301620466303064ac02' + '00000000')
    expect(readRecord(new ByteReader(bytes, 16))).toEqual({ type: 'hard-state', hardState })
  })
})

describe('numbers', () => {
  test('of any size round-trip', () => {
    for (const value of [0, 1, 127, 128, 16_383, 16_384, 2 ** 31, 2 ** 32, 2 ** 35 + 1, Number.MAX_SAFE_INTEGER]) {
      const writer = new ByteWriter(Buffer.alloc(8))
      writer.varint(value)
      expect(new ByteReader(writer.bytes, 0, writer.at).varint()).toBe(value)
    }
  })

  test('that are invalid are not written, and overlong ones are not read', () => {
    const writer = new ByteWriter(Buffer.alloc(8))
    for (const value of [-1, 1.5, Number.NaN, 2 ** 53]) expect(() => writer.varint(value)).toThrow(RangeError)
    for (const hex of ['ffffffffffffff7f', '8080808080808080808001', 'ff', '80']) {
      expect(() => new ByteReader(Buffer.from(hex, 'hex')).varint(), hex).toThrow(FormatError)
    }
  })
})

const drawNumber = (random: SeededRandom): number =>
  random.pick([0, 1, 300, 2 ** 40, Number.MAX_SAFE_INTEGER - random.int(0, 9)])

function drawHardState(random: SeededRandom): HardState {
  const text = () => random.pick(['a', 'é', '0123456789abcdef'.repeat(random.int(1, 20))])
  return {
    term: drawNumber(random),
    vote: random.chance(0.5) ? undefined : text(),
    ...(random.chance(0.5) && { group: random.chance(0.3) ? '' : text() }),
    ...(random.chance(0.5) && { since: drawNumber(random) }),
  }
}

describe('a hard state', () => {
  test('never exceeds the size bound used to reserve segment space', () => {
    const numbers = { term: Number.MAX_SAFE_INTEGER, since: Number.MAX_SAFE_INTEGER }
    for (const hardState of [numbers, { ...numbers, vote: 'é'.repeat(200), group: 'ü'.repeat(9_000) }]) {
      const content = { truncateFrom: undefined, entries: [], hardState: { vote: undefined, ...hardState } }
      const writer = new ByteWriter(Buffer.alloc(30_000))
      writeContent(writer, content)
      expect(writer.at).toBeLessThanOrEqual(contentBytesMax(content))
    }
  })

  test('with unknown flags is rejected', () => {
    const record = Buffer.from('04' + '04' + '0301' + '62', 'hex')
    expect(() => readRecord(new ByteReader(record))).toThrow(FormatError)
  })
})

describe('frames', () => {
  test('with random content round-trip, and any changed byte is detected', () => {
    const random = new SeededRandom(11)
    const encoder = new FrameEncoder()
    for (let round = 0; round < 200; round++) {
      const entries: Entry[] = Array.from({ length: random.int(0, 5) }, (_, i) =>
        random.chance(0.2) ? noop(i + 1, 3) : { ...command(i + 1, 3, ''), data: random.bytes(random.int(0, 200)) },
      )
      const salt = random.int(0, 2 ** 32 - 1)
      const number = random.int(1, 2 ** 40)
      const hardState = drawHardState(random)
      const content = { truncateFrom: 1, entries, hardState }
      const bytes = Buffer.from(encoder.encode(content, number, salt))
      const frame = frameAt(bytes, 0, bytes.length, salt)
      if (frame.kind !== 'whole') throw new Error(`round ${round}: ${frame.kind}`)
      expect(frame).toMatchObject({ number, next: bytes.length })
      const reader = new ByteReader(frame.payload)
      const found: Entry[] = []
      let foundState: HardState | undefined
      while (!reader.done) {
        const record = readRecord(reader)
        if (record.type === 'entry') found.push(record.entry)
        if (record.type === 'hard-state') foundState = record.hardState
      }
      expect(plain(found)).toEqual(plain(entries))
      expect(foundState).toStrictEqual(hardState)
      expect(frame.payload.length).toBeLessThanOrEqual(contentBytesMax(content))
      const at = random.int(0, 15 + frame.payload.length)
      bytes[at] = (bytes[at] ?? 0) ^ (1 << random.int(0, 7))
      expect(frameAt(bytes, 0, bytes.length, salt).kind, `round ${round}, byte ${at}`).not.toBe('whole')
    }
  })

  test('embedded in an entry by a client are not mistaken for real ones', () => {
    const inner = Buffer.from(
      new FrameEncoder().encode({ truncateFrom: undefined, entries: [], hardState: { term: 1, vote: 'a' } }, 9, 1),
    )
    expect(frameAt(inner, 0, inner.length, 1).kind).toBe('whole')
    expect(frameAt(inner, 0, inner.length, 2).kind).toBe('bad')
  })

  test('of random bytes never make the record reader overrun', () => {
    const random = new SeededRandom(12)
    for (let round = 0; round < 3_000; round++) {
      const reader = new ByteReader(Buffer.from(random.bytes(random.int(0, 60))))
      try {
        while (!reader.done) readRecord(reader)
      } catch (err) {
        expect(err).toBeInstanceOf(FormatError)
      }
    }
  })
})
