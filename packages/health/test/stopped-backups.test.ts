import { PinKey } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { backupLineOf, backupLinesOf, type StoppedBackup, stoppedBackupOf } from '../src/backups.ts'

const HOUR = 3_600_000
const NOW = Date.UTC(2030, 0, 31)

/** Each word is a version, newest first: its age in hours, then `?` if it is incomplete, or `~` if it lacks replicas. */
function judge(words: string, everyMs = 24 * HOUR) {
  const versions = words.split(' ').map((word) => {
    const time = NOW - Number.parseFloat(word) * HOUR
    const metadata = {
      [PinKey.savedFrom]: 'laptop:/home',
      [PinKey.savedEvery]: `${everyMs}`,
      [PinKey.savedAt]: `${time}`,
      ...(word.endsWith('?') && { [PinKey.incomplete]: 'true' }),
    }
    const status = word.endsWith('~') ? ('pinning' as const) : ('pinned' as const)
    return { account: 'alice', name: 'docs', createdAt: time, metadata, status }
  })
  return stoppedBackupOf(versions, NOW)
}

it.each([
  ['a run that ends hours later than usual', '35', undefined],
  ['a missed run', '37', 'run'],
  ['a run from a clock that is a little ahead', '-2', undefined],
  ['a run from a clock that was a year ahead', '-8760', 'run'],
  ['a missed run after an incomplete one', '37? 61', 'run'],
  ['one incomplete night', '23? 47', undefined],
  ['two incomplete nights', '13? 37? 61', 'complete run'],
  ['a complete night after them', '1 25? 49? 73', undefined],
  ['a first night that is incomplete', '23?', undefined],
  ['no complete night ever', '13? 37?', 'complete run'],
  ['a run after a holiday, whose replicas are on their way', '0.1~ 300', undefined],
  ['two nights without replicas', '13~ 37~ 61', 'replicated run'],
])('%s', (_, versions, lacks) => {
  expect(judge(versions)?.lacks).toBe(lacks)
})

it('an hourly run may take an hour, and a backup without a schedule is never overdue', () => {
  expect([judge('1.9', HOUR)?.lacks, judge('2.1', HOUR)?.lacks, judge('9000', 0)]).toEqual([
    undefined,
    'run',
    undefined,
  ])
})

it.each([
  ['48', 'its last run was at 2030-01-29T00:00:00.000Z'],
  ['-48', 'its last run is dated in the future, at 2030-02-02T00:00:00.000Z'],
  ['1? 72', 'its last complete run was at 2030-01-28T00:00:00.000Z'],
  ['1~ 72~', 'it has never had a replicated run'],
])('%s is described with its name, account, source and time', (versions, end) => {
  expect(backupLinesOf([judge(versions) ?? expect.unreachable()])[0]?.summary).toBe(
    `The backup "docs" of the account alice, from "laptop:/home", should run every 1d, but ${end}`,
  )
})

const STOPPED: StoppedBackup = {
  account: 'a',
  name: '',
  source: '',
  everyMs: 1,
  lacks: 'run',
  lastMs: 0,
  isAhead: false,
}

it('no name, source or number gives a long line, a control character or an error', async () => {
  const unit = fc.oneof(fc.constantFrom(...'\n\r\t\x1b\x9b\u202e\u2028"'), fc.string({ unit: 'binary', maxLength: 1 }))
  const [text, number] = [fc.string({ unit, maxLength: 2_000, size: 'max' }), fc.integer({ min: 1, max: 1e15 })]
  await fc.assert(
    fc.property(fc.record({ name: text, source: text, everyMs: number, lastMs: number }), (chosen) => {
      const { summary, instance } = backupLineOf({ ...STOPPED, ...chosen })
      expect(summary + instance).toMatch(/^[^\p{Cc}\p{Cs}\p{Bidi_Control}\u2028]{1,2000}$/u)
    }),
  )
})

it("no account floods the list, or pushes out another's backups", () => {
  const of = (account: string, length: number) =>
    Array.from({ length }, (_, i) => ({ ...STOPPED, account, name: `${i}` }))
  expect(backupLinesOf([...of('a', 1_000), ...of('admin', 1), ...of('b', 1)]).map(({ instance }) => instance)).toEqual([
    'admin/"0"',
    'a/"0"',
    'a/"1"',
    'a/"2"',
    'a',
    'b/"0"',
  ])
  const ofMany = backupLinesOf(Array.from({ length: 500 }, (_, i) => of(`a${i}`, 1)).flat())
  expect([ofMany.length, ofMany.at(-1)?.summary]).toEqual([101, 'More backups of other accounts have stopped: 400'])
})
