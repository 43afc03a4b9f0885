import { expect, test } from 'vitest'
import { csvLine, usageCsv } from '../src/csv.ts'

test.each([
  ['a,"b"\nü', '"a,""b""\nü"'],
  ['=1+1', `"'=1+1"`],
  [' @SUM(A1)', `"' @SUM(A1)"`],
  ['\uff1d1', `"'\uff1d1"`],
  ['a;+1\t-1\n"=1', `"a;'+1\t'-1\n'""=1"`],
  ['\r=1\u202e', '"\\u000d=1\\u202e"'],
  ['a-b=c', '"a-b=c"'],
  [-1, '-1'],
  [undefined, ''],
])('the cell %j is written as %j', (cell, text) => expect(csvLine([cell])).toBe(`${text}\r\n`))

test('the usage of accounts tells a limit of zero from no limit, and contains no formula', () => {
  const usage = { pins: 6, bytes: 5e12, queued: 1, pinning: 2, pinned: 3, failed: 4 }
  const accounts = [
    { name: 'alice', createdAt: 0, usage, quota: { pins: 0, rate: 7 } },
    { name: '-A1', createdAt: 0, suspendedAt: 1_000, usage, quota: { bytes: 8, replication: 9 } },
  ]
  expect(usageCsv(accounts).split('\r\n')).toEqual([
    'account,created,suspended,pins,bytes,queued,pinning,pinned,failed,max_pins,max_bytes,max_replication,max_rate',
    '"alice","1970-01-01T00:00:00.000Z",,6,5000000000000,1,2,3,4,0,,,7',
    `"'-A1","1970-01-01T00:00:00.000Z","1970-01-01T00:00:01.000Z",6,5000000000000,1,2,3,4,,8,9,`,
    '',
  ])
})
