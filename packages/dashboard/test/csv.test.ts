import { pinOf } from '@cluster/interface'
import { expect, test } from 'vitest'
import { csvLine, csvOf } from '../src/page/csv.ts'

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

test('a file has a byte order mark, a header and every pin once', async () => {
  async function* pins() {
    for (let i = 0; i < 5_001; i++) yield { ...pinOf(`c${i}`, { metadata: { a: 'b' } }), size: i }
  }
  const { file, count } = await csvOf(pins())
  const lines = Buffer.from(await file.arrayBuffer())
    .toString()
    .split('\r\n')
  expect([count, lines.length]).toEqual([5_001, 5_003])
  expect(lines[0]).toMatch(/^\ufeffcid,name,size,/)
  expect(lines.at(-2)).toBe('"c5000","",5000,,,0,0,"recursive","","{""a"":""b""}"')
})
