import { isClusterError, pinOf, storedPinJson } from '@cluster/interface'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { decodePinRecord } from '../src/pin-record.ts'
import { type PinOverrides, PinTextReader, pinLines } from '../src/pin-text.ts'
import { parsePinLine } from '../src/read-pin-json.ts'
import { vectors } from './golden-vectors.ts'
import { cidOf, PEERS } from './samples.ts'

const recordsOf = (text: string, overrides?: PinOverrides): readonly Uint8Array[] => {
  const reader = new PinTextReader({ file: 'pins.json', overrides })
  const bytes = Buffer.from(text)
  const records: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += 50) records.push(...reader.read(bytes.subarray(at, at + 50)))
  return [...records, ...reader.end()]
}

describe('pins as JSON lines', () => {
  test("Go's JSON of stored pins round-trips", () => {
    const known = vectors('pinpb').filter(({ value }) => (value as { cid: unknown }).cid !== null)
    for (const { name, value } of known) {
      expect(JSON.parse(pinLines(recordsOf(JSON.stringify(value)))), name).toEqual(value)
    }
  })

  test('overrides apply to all pins', () => {
    const [record] = recordsOf(JSON.stringify({ cid: cidOf(1), name: 'one' }), { allocations: [PEERS[1]] })
    expect(record && decodePinRecord(record)).toMatchObject({ name: 'one', allocations: [PEERS[1]], maxDepth: -1 })
  })

  test('empty lines and a missing final newline are accepted', () => {
    expect(recordsOf(`\n{"cid":"${cidOf(1)}"}\r\n\n  \n{"cid":"${cidOf(2)}"}`)).toHaveLength(2)
  })

  test('accepts times in database format', () => {
    const of = (time: string) => recordsOf(`{"cid":"${cidOf(1)}","expire_at":"${time}"}`)
    const plain = of('2030-01-31T10:00:00Z')
    expect(of('2030-01-31 10:00:00Z')).toEqual(plain)
    expect(of('2030-01-31 12:30:00+0230')).toEqual(plain)
  })

  const bad: [string, RegExp][] = [
    ['{"cid":', /line 2: the object is not closed/],
    [`{"cid":"${cidOf(2)}",}`, /line 2: invalid JSON: Expected double-quoted property name/],
    ['// older ones', /line 2: the line is not a JSON object/],
    [`{"cid":"${cidOf(2)}","max_depth":NaN}`, /line 2: invalid JSON: Unexpected token 'N', .*NaN/],
    ['1', /line 2: the line is not a JSON object/],
    ['{"name":"x"}', /line 2: missing cid/],
    ['{"cid":"zzz"}', /line 2: cid: "zzz"/],
    [`{"cid":"${cidOf(2)}","nmae":"x"}`, /line 2: unknown key "nmae"/],
    [`{"cid":"${cidOf(2)}","allocations":["nobody"]}`, /line 2: allocations: "nobody"/],
    [`{"cid":"${cidOf(2)}","origins":["nowhere"]}`, /line 2: origins: "nowhere"/],
    [`{"cid":"${cidOf(2)}","expire_at":"tomorrow"}`, /line 2: expire_at: "tomorrow"/],
    [`{"cid":"${cidOf(2)}","max_depth":1.5}`, /line 2: max_depth: expected an integer .*, got 1.5/],
    [`{"cid":"${cidOf(2)}","type":"pinned"}`, /line 2: type: expected a pin type .*, got "pinned"/],
    [`{"cid":"${cidOf(2)}","metadata":{"a":1}}`, /line 2: metadata.a: expected a string, got 1/],
    [`{"cid":"${cidOf(2)}","shard_size":-1}`, /line 2: shard_size: expected an integer .*, got -1/],
  ]
  test.each(bad)('%s is rejected with its line, key and value', (line, why) => {
    const good = `{"cid":"${cidOf(1)}"}\n`
    let failure: unknown
    try {
      recordsOf(good + line)
    } catch (err) {
      failure = err
    }
    expect(isClusterError(failure, 'DATA_DAMAGED') && failure.data).toMatchObject({
      file: 'pins.json',
      offset: good.length,
      why: expect.stringMatching(why),
    })
  })
})

describe('the fast path for parsing a line', () => {
  const usual = storedPinJson({
    ...pinOf(cidOf(1), { name: 'a name', metadata: { a: 'b' }, pinUpdate: cidOf(2) }),
    allocations: [PEERS[0], PEERS[1]],
  })
  const outcome = (parse: (line: string) => unknown, line: string): unknown => {
    try {
      return parse(line)
    } catch (err) {
      return err instanceof SyntaxError ? 'refused' : err
    }
  }

  test('accepts exactly what JSON.parse accepts, with the same result', async () => {
    const piece = fc.constantFrom(
      '"',
      '\\',
      '{',
      '}',
      '[',
      ']',
      ',',
      ':',
      '0',
      '-',
      '1e3',
      'null',
      'é',
      '\t',
      '\\n',
      '',
    )
    const damage = fc.record({ at: fc.nat(usual.length), cut: fc.nat(3), piece })
    await fc.assert(
      fc.property(fc.array(damage, { maxLength: 3 }), (damages) => {
        let line = usual
        for (const { at, cut, piece } of damages) line = line.slice(0, at) + piece + line.slice(at + cut)
        expect(outcome(parsePinLine, line)).toEqual(outcome(JSON.parse, line))
      }),
      { numRuns: 5_000 },
    )
  })
})
