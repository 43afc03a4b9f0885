import { Readable } from 'node:stream'
import type { AddContent, AddInput } from '@cluster/importer/input'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { createFetchTransport } from '../src/client/fetch-transport.ts'
import { createClient } from '../src/client/index.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const bytes = (text: string) => new TextEncoder().encode(text)
const file = (path: string, content: string) => ({ type: 'file', path, content })
const directory = (path: string) => ({ type: 'directory', path, content: '' })

async function* later<T>(...items: T[]): AsyncIterable<T> {
  yield* items
}

/** Returns a function that uploads anything, as a JavaScript program may, and resolves with what the peer got. */
async function uploader(options: Parameters<typeof createClient>[0] = {}) {
  const api = fakeApi()
  // An upload that fails at once leaves an unused connection, for which the server would wait on its virtual clock.
  const client = createClient({
    ...(options.transport ? options : { ...options, idleConnections: 0 }),
    host: (await startServer(api)).url,
  })
  return async (input: unknown, wrap = false) => {
    await Array.fromAsync(client.add(input as AddInput, { wrap }))
    return api.adds.at(-1)?.entries
  }
}

const CONTENTS: Record<string, (text: string) => AddContent> = {
  string: (text) => text,
  bytes,
  'part of a buffer': (text) => new DataView(bytes(`-${text}-`).buffer, 1, bytes(text).length),
  ArrayBuffer: (text) => bytes(text).buffer,
  Blob: (text) => new Blob([text]),
  File: (text) => new File([text], 'ignored'),
  ReadableStream: (text) => new Blob([text]).stream(),
  'Node stream': (text) => Readable.from([bytes(text)], { objectMode: false }),
  iterable: (text) => [...text].map(bytes),
  'async iterable': (text) => later(...text),
}

test.each([
  ['node:http', {}],
  ['fetch', { transport: createFetchTransport() }],
])('every kind of content arrives unchanged through %s', async (_, options) => {
  const upload = await uploader(options)
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), async (text) => {
      const entries = Object.entries(CONTENTS).map(([path, make]) => ({ path, content: make(text) }))
      expect(await upload(entries)).toEqual(
        Object.keys(CONTENTS).map((path) => file(path, new TextDecoder('latin1').decode(bytes(text)))),
      )
    }),
    { numRuns: 10, examples: [['']] },
  )
})

test('an entry may come alone, or in an iterable or a stream', async () => {
  const upload = await uploader()
  const cases: [unknown, object][] = [
    ['text', file('', 'text')],
    [bytes('text'), file('', 'text')],
    [bytes('text').buffer, file('', 'text')],
    [new Blob(['text'], { type: 'directory' }), file('', 'text')],
    [new File(['text'], 'a.txt'), file('a.txt', 'text')],
    [Object.assign(new File(['text'], 'a.txt'), { webkitRelativePath: 'd/a.txt' }), file('d/a.txt', 'text')],
    [{ content: 'text' }, file('', 'text')],
    [{ path: 'a', content: '', mode: undefined, mtime: undefined }, file('a', '')],
    [{ type: 'file', path: 'a', content: 'text', size: 4 }, file('a', 'text')],
    [{ type: 'directory', path: 'e', content: [] }, directory('e')],
  ]
  for (const [entry, expected] of cases) expect(await upload(entry)).toEqual([expected])
  const entries = cases.map(([entry]) => entry)
  const expected = cases.map(([, each]) => each)
  expect(await upload(entries)).toEqual(expected)
  // The first three are bare chunks, which only an array may have.
  for (const all of [entries.slice(3).values(), later(...entries.slice(3))])
    expect(await upload(all)).toEqual(expected.slice(3))
  for (const stream of [Readable.from([file('a', 'text')]), ReadableStream.from([file('a', 'text')])])
    expect(await upload(stream)).toEqual([file('a', 'text')])
})

test('{ path } is a directory among other entries, and never a pin of empty directories', async () => {
  const upload = await uploader()
  const text = { path: 'd/a', content: 'text' }
  expect(await upload([{ path: 'd' }, text, { path: 'd/e' }])).toEqual([
    directory('d'),
    file('d/a', 'text'),
    directory('d/e'),
  ])
  expect(await upload([{ path: 'e' }, text], true)).toEqual([directory('e'), file('d/a', 'text')])
  const folder = { path: '/some/folder' }
  const refusal = /"\/some\/folder": .* reads nothing from the disk.* upload\(path\)/
  for (const input of [folder, [folder, { path: '/some/other' }], [folder, text], [text, folder]])
    await expect(upload(input)).rejects.toThrow(refusal)
  await expect(upload(folder, true)).rejects.toThrow(refusal)
})

test.each<[string, () => unknown]>([
  ['unknown key "contents"', () => ({ path: 'a', contents: 'text' })],
  ['unknown key "name"', () => ({ name: 'a', content: 'text' })],
  ['does not store "mode"', () => ({ path: 'a', content: 'text', mode: 0o644 })],
  ['"a": its content is undefined', () => ({ path: 'a', content: undefined })],
  ['"a": its content is undefined', () => ({ type: 'file', path: 'a' })],
  ['"a": its content is null', () => ({ path: 'a', content: null })],
  ['its content is a value of type Promise', () => ({ path: 'a', content: Promise.resolve('text') })],
  ['its content yields a value of type Number', () => ({ path: 'a', content: later<unknown>(bytes('x'), 1) })],
  ['"a": pass { path, content }', () => ({ type: 'folder', path: 'a' })],
  ['"a": pass { path, content }', () => ({ type: 'symlink', path: 'a' })],
  ['an entry without a path', () => ({})],
  ['a path that is a value of type Number', () => ({ path: 1, content: 'text' })],
  ['cannot add undefined', () => undefined],
  ['cannot add a value of type Number', () => [1, 2]],
  ['cannot add a value of type URL', () => new URL('file:///a')],
])('throws "%s", also in the middle of an upload', async (message, entry) => {
  const upload = await uploader()
  await expect(upload(entry())).rejects.toThrow(message)
  await expect(upload(later({ content: 'first' }, entry()))).rejects.toThrow(TypeError)
})

test('a stream is never split into files, or uploaded as an empty file after it was read', async () => {
  const upload = await uploader()
  const empty = Readable.from([], { objectMode: false })
  for (const stream of [new Blob(['text']).stream(), Readable.from([bytes('text')]), later(bytes('text')), empty])
    await expect(upload(stream)).rejects.toThrow('a bare stream of bytes: pass { path, content: stream }')
  const content = Readable.from([bytes('text')])
  await upload({ content })
  await expect(upload({ content })).rejects.toThrow('its stream has already been read')
  const generated = { content: later(bytes('text')) }
  await upload(generated)
  await expect(upload(generated)).rejects.toThrow('a generator that has already been read')
})

test('a directory is never split in two, unless the entries have a type', async () => {
  const upload = await uploader()
  const entries = ['a/1', 'b/1', './a/2'].map((path) => ({ path, content: 'text' }))
  await expect(upload(entries)).rejects.toThrow('"./a/2": it is apart from the other entries of "a"')
  expect(await upload(entries, true)).toHaveLength(3)
  expect(await upload(entries.map((entry) => ({ ...entry, type: 'file' })))).toHaveLength(3)
})
