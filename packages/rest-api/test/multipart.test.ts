import { SeededRandom } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { headerParameters } from '../src/add/content-disposition.ts'
import { parseMultipart } from '../src/add/multipart.ts'

const chunked = async function* (bytes: Uint8Array, sizes: () => number): AsyncIterable<Uint8Array> {
  for (let at = 0; at < bytes.length;) {
    const size = Math.max(1, sizes())
    yield bytes.subarray(at, at + size)
    at += size
  }
}

const read = async (text: string | Uint8Array, boundary = 'b', sizes: () => number = () => 1 << 16) => {
  const deps: { headers: Record<string, string>; body: string }[] = []
  for await (const { headers, body } of parseMultipart(chunked(Buffer.from(text), sizes), boundary)) {
    const chunks: Uint8Array[] = []
    for await (const chunk of body) chunks.push(Buffer.from(chunk))
    deps.push({ headers: Object.fromEntries(headers), body: Buffer.concat(chunks).toString('latin1') })
  }
  return deps
}

const part = (body: string, header = 'X: y') => `${header}\r\n\r\n${body}\r\n`

test('yields parts in order, with their headers', async () => {
  const body = `preamble\r\n--b  \r\n${part('one', 'Content-Type: text/plain\r\nX:  a b ')}--b\r\n${part('')}--b--\r\nepilogue`
  expect(await read(body)).toEqual([
    { headers: { 'content-type': 'text/plain', x: 'a b' }, body: 'one' },
    { headers: { x: 'y' }, body: '' },
  ])
})

test('content may resemble the boundary', async () => {
  const tricky = '\r\n--\r\n--bb\r\n-b\r\n--b\rx\n--b--\r\n\r\n'
  // `--b` plus a carriage return is a boundary only after a line break. Otherwise it is content.
  const content = tricky.replace('\r\n--b\rx', '--b\rx')
  expect(await read(`--b\r\n${part(content)}--b--`)).toEqual([{ headers: { x: 'y' }, body: content }])
})

test.each([1, 2, 3, 1 << 16])('a nested body may have a boundary that extends ours (chunks of %i)', async (size) => {
  for (const inner of ['b-1', 'b1', 'b-x-']) {
    const nested = `--${inner}\r\n${part('one')}--${inner}\r\n${part('two')}--${inner}--`
    const parts = await read(`--b\r\n${part(nested)}--b--`, 'b', () => size)
    expect(parts.map(({ body }) => body)).toEqual([nested])
  }
})

test('as in Go, an empty part needs no line break of its own', async () => {
  expect(await read('--b\r\nX: 1\r\n\r\n--b\r\nX: 2\r\n\r\n--b--', 'b', () => 1)).toEqual([
    { headers: { x: '1' }, body: '' },
    { headers: { x: '2' }, body: '' },
  ])
})

test.each([
  '',
  'no boundary at all',
  '--b\r\n',
  '--b\r\nX: y',
  '--b\r\nX: y\r\n\r\nabc',
  '--b\r\nX: y\r\n\r\nabc\r\n--b',
  '--b\r\nX: y\r\n\r\nabc\r\n--b-',
  '--b\r\nX: y\r\n\r\nabc\r\n--b\r\n',
])('rejects a truncated body: %j', async (text) => {
  await expect(read(text)).rejects.toThrow('multipart: NextPart: EOF')
})

test('an empty upload has no parts', async () => {
  expect(await read('--b--\r\n')).toEqual([])
  expect(await read('--b--')).toEqual([])
})

test('headers and preamble are bounded', async () => {
  await expect(read(`--b\r\nX: ${'y'.repeat(20_000)}\r\n\r\n\r\n--b--`)).rejects.toThrow('line too long')
  await expect(read(`--b\r\n${'X: y\r\n'.repeat(5_000)}\r\n\r\n--b--`)).rejects.toThrow('line too long')
  await expect(read('x'.repeat(100_000))).rejects.toThrow('line too long')
  await expect(read('x\n'.repeat(100_000))).rejects.toThrow('no boundary found')
  await expect(read('--b\r\nno colon\r\n\r\n')).rejects.toThrow('malformed MIME header')
})

test('skips the unread rest of a part', async () => {
  const body = `--b\r\n${part('one\r\nlong'.repeat(1000))}--b\r\n${part('two')}--b--\r\n`
  const seen: string[] = []
  for await (const { body: content } of parseMultipart(
    chunked(Buffer.from(body), () => 7),
    'b',
  )) {
    for await (const chunk of content) {
      seen.push(Buffer.from(chunk).toString())
      break
    }
  }
  expect(seen).toHaveLength(2)
  expect(seen[1]).toMatch(/^t/)
})

describe('any content round-trips, however it is chunked', () => {
  test.each([1, 2, 3, 4])('seed %i', async (seed) => {
    const random = new SeededRandom(seed)
    const alphabet = ['\r\n', '--', 'b', '\r', '\n', '--b', 'x', '\r\n--', '\u00ff']
    for (let i = 0; i < 150; i++) {
      const contents = Array.from({ length: random.int(1, 4) }, () =>
        Array.from({ length: random.int(0, 12) }, () => random.pick(alphabet)).join(''),
      ).map((text) => text.replaceAll('\r\n--b', 'x').replace(/^--b/, 'x'))
      const text = `--bnd\r\n${contents.map((content) => part(content)).join('--bnd\r\n')}--bnd--\r\n`
      const parts = await read(Buffer.from(text, 'latin1'), 'bnd', () => random.int(1, 9))
      expect(parts.map(({ body }) => body)).toEqual(contents)
    }
  })

  test('large parts stream through', async () => {
    const size = 3_000_000
    const body = `--b\r\n${part('z'.repeat(size))}--b--\r\n`
    const [only] = await read(body)
    expect(only?.body.length).toBe(size)
  })
})

test('header parameters may be quoted', () => {
  const value = 'form-data; name="file"; filename="a\\"b;c.txt" ; x=plain;Y=""'
  expect([...headerParameters(value)]).toEqual([
    ['name', 'file'],
    ['filename', 'a"b;c.txt'],
    ['x', 'plain'],
    ['y', ''],
  ])
  expect(headerParameters(String.raw`form-data; filename="C:\photos\a \"b\".png"`).get('filename')).toBe(
    String.raw`C:\photos\a "b".png`,
  )
})
