import { readFileSync } from 'node:fs'
import { type Codec, Decoder, MsgpackError, written } from '@cluster/msgpack'
import { SeededRandom, sizeOf, withDamagedTail } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import type { Request } from '../../src/core/types.ts'
import { commands, configurationEntry, noop, snapshotMeta, voters } from '../../src/testing/entries.ts'
import { answerTo } from '../../src/testing/transport-recorder.ts'
import { configurationCodec } from '../../src/transport/configuration.ts'
import {
  ForeignSenderError,
  requestReader,
  responseReader,
  writeRequest,
  writeResponse,
} from '../../src/transport/messages.ts'

const recorded: Uint8Array[] = (
  JSON.parse(readFileSync(new URL('../golden/raft.json', import.meta.url), 'utf8')) as { hex: string }[]
).map(({ hex }) => new Uint8Array(Buffer.from(hex, 'hex')))

const header = { id: 1, from: 'a', to: 'b', term: 7 }
const entries = [...commands(5, 9, 7), noop(10, 7), configurationEntry(11, 7, voters('a', 'b', 'c'))]
const requests: Request[] = [
  { ...header, type: 'append', prevIndex: 4, prevTerm: 3, commit: 2, entries },
  { ...header, type: 'heartbeat' },
  { ...header, type: 'vote', lastIndex: 4, lastTerm: 3, leadershipTransfer: true },
  { ...header, type: 'pre-vote', lastIndex: 4, lastTerm: 3, leadershipTransfer: false },
  { ...header, type: 'timeout-now', term: 0 },
  { ...header, type: 'snapshot', meta: snapshotMeta(4, 3) },
]

/** Valid encoded messages: requests without their type byte, and responses without their error string. */
const messages: [name: string, codec: Codec<unknown>, bytes: Uint8Array][] = [
  ...requests.map((request): [string, Codec<unknown>, Uint8Array] => {
    const bytes = written((writer) => writeRequest(writer, request, 100))
    const codec = requestReader(bytes[0] ?? 0, { from: 'a', to: 'b' }, 1)
    if (codec === undefined) throw new Error(`no reader for ${request.type}`)
    return [`a request: ${request.type}`, codec, bytes.subarray(1)]
  }),
  ...requests.map((request): [string, Codec<unknown>, Uint8Array] => {
    const bytes = written((writer) => writeResponse(writer, answerTo(request)))
    return [`the response to ${request.type}`, responseReader(request), bytes.subarray(1)]
  }),
  ['a configuration', configurationCodec, configurationCodec.encode(voters('a', 'b', 'c'))],
]

const SEEDS = 400
const BUFFERS_MAX = 64 << 20

describe('a corrupt message either fails to decode or yields a value no larger than the input', () => {
  test.each(messages)('%s', (_, codec, valid) => {
    expect(() => codec.decode(valid)).not.toThrow()
    const before = process.memoryUsage().arrayBuffers
    for (let seed = 1; seed <= SEEDS; seed++) {
      const random = new SeededRandom(seed)
      const bytes = withDamagedTail(random, valid, recorded)
      const decoder = new Decoder({ maxValueBytes: 100_000 })
      try {
        for (let at = 0; at < bytes.length;) {
          const end = Math.min(bytes.length, at + random.int(1, 50))
          decoder.push(bytes.subarray(at, end))
          at = end
          while (decoder.buffered > 0 && decoder.hasValue()) {
            expect(sizeOf(decoder.read(codec)), `seed ${seed}`).toBeLessThan(1_000 + 20 * bytes.length)
          }
        }
      } catch (err) {
        const isExpected = err instanceof MsgpackError || err instanceof ForeignSenderError
        if (!isExpected) throw new Error(`seed ${seed}`, { cause: err })
      }
      expect(process.memoryUsage().arrayBuffers - before, `seed ${seed}`).toBeLessThan(BUFFERS_MAX)
    }
  })
})
