import { pinOf } from '@cluster/interface'
import { expect, test } from 'vitest'
import { asListed, csvOf } from '../src/page/pins-csv.ts'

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

test('a file has the order of the list, and only the selection if there is one', async () => {
  async function* pins() {
    for (const [cid, name] of Object.entries({ a: 'pear', b: 'apple', c: 'fig' })) yield pinOf(cid, { name })
  }
  const names = (...how: [Parameters<typeof asListed>[1], { cid: string; name: string }[]]) =>
    Array.fromAsync(asListed(pins(), ...how), ({ name }) => name)
  expect(await names('cid', [])).toEqual(['pear', 'apple', 'fig'])
  expect(await names('name', [])).toEqual(['apple', 'fig', 'pear'])
  const selected = [
    { cid: 'a', name: 'another name' },
    { cid: 'c', name: 'fig' },
  ]
  expect(await names('name-descending', selected)).toEqual(['fig', 'another name'])
})
