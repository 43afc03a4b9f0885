import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { MemoryState } from '../src/memory-state.ts'

const META = { index: 1, term: 1, configuration: { servers: [] }, configurationIndex: 1 }

const snapshotOf = async (value: unknown) => buffer((await new MemoryState(value, () => value).snapshot()).read())

async function restored(bytes: Uint8Array): Promise<unknown> {
  const state = new MemoryState<unknown>('initial', (value) => value)
  await state.restore(META, Readable.from([bytes]))
  return state.value
}

it.each<[string, unknown]>([
  ['a Map', new Map([[{ id: 1 }, new Map([['a', undefined]])]])],
  ['a Set', { tags: new Set(['a']) }],
  ['a Date', [new Date(5)]],
  ['bytes', [Uint8Array.of(1), Buffer.of(2), Float64Array.of(0.5), Uint8Array.of(3).buffer]],
  ['a bigint', { total: 2n ** 70n }],
  ['Infinity', { lowest: Number.POSITIVE_INFINITY }],
  ['undefined', undefined],
  ['the key __proto__', Object.fromEntries([['__proto__', new Set([1])]])],
])('a snapshot keeps %s', async (_, value) => {
  expect(await restored(await snapshotOf(value))).toStrictEqual(value)
})

it('a snapshot keeps a Map whose values refer back to it', async () => {
  const children = new Map<string, unknown>()
  children.set('a', { siblings: children })
  expect(await restored(await snapshotOf(children))).toStrictEqual(children)
})

it('restores bytes with an ArrayBuffer of their own, which a DataView may read', async () => {
  const bytes = Uint8Array.of(1, 2)
  expect(new Uint8Array(Object(await restored(await snapshotOf(bytes))).buffer)).toEqual(bytes)
})

it('writes no snapshot that is nested too deeply to be restored', async () => {
  let chain: object = new Set()
  for (let depth = 1; depth <= 4_000; depth++) {
    chain = { previous: chain }
    const bytes = depth % 500 === 0 && (await snapshotOf(chain).catch(() => undefined))
    if (bytes) await restored(bytes)
  }
})

const plain = { count: 1, unset: undefined, format: () => '', url: new URL('https://example.org/') }

it('writes and reads any other state as JSON, as earlier releases do', async () => {
  const json = '{"count":1,"url":"https://example.org/"}'
  expect(String(await snapshotOf(plain))).toBe(json)
  expect(await restored(Buffer.from(json))).toEqual(JSON.parse(json))
})

it('omits functions and applies toJSON inside a Map too', async () => {
  const state = await restored(await snapshotOf(new Map([['a', plain]])))
  expect(state).toStrictEqual(new Map([['a', { count: 1, unset: undefined, url: 'https://example.org/' }]]))
})

it('writes a Map so that an earlier release fails, instead of restoring another state', async () => {
  const text = String(await snapshotOf(new Map([['a', 1]])))
  expect(() => JSON.parse(text)).toThrow(SyntaxError)
})
