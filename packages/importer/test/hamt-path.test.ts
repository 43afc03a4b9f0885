import type { AddSource, CidText, DagLink } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { createImporter, hamtPathTo } from '../src/index.ts'

const blocks = new Map<CidText, Uint8Array>()
const FILE = { cid: 'bafkqablimvwgy3y', size: 5 }
const NONE: AsyncIterable<Uint8Array> = {
  [Symbol.asyncIterator]() {
    throw new Error('the content was read')
  },
}
const linked = (path: string, stored: DagLink = FILE) => ({ type: 'file', path, content: NONE, stored }) as const

async function build(sources: readonly AddSource[]) {
  let built = 0
  const [root] = await createImporter({ cidVersion: 1 })(ReadableStream.from(sources), {
    async put(cid, data) {
      blocks.set(cid.toString(), data)
      built++
    },
    emit: async () => {},
    link: () => {},
  })
  return { cid: root?.cid ?? '', size: root?.size, built }
}

/** Long names make a HAMT of few entries. One is not UTF-8. */
const names = Array.from({ length: 1_500 }, (_, i) => `${i}\udcff`.padEnd(200, '.'))
const directoryOf = (all: readonly string[]) => build(all.map((name) => linked(`d/${name}`)))
const { cid: directory } = await directoryOf(names)

async function edit(name: string, added: readonly AddSource[]) {
  let reads = 0
  const get = async (cid: CidText) => {
    reads++
    return blocks.get(cid) ?? new Uint8Array()
  }
  const { entries = new Map(), shards = [] } = (await hamtPathTo(get, directory, name)) ?? {}
  const { built, ...root } = await build([
    ...[...entries].flatMap(([other, dag]) => (other === name ? [] : linked(`d/${other}`, dag))),
    ...shards.map(({ buckets, dag }) => ({ ...linked('d', dag), buckets })),
    ...added,
  ])
  expect(Math.max(reads, built)).toBeLessThanOrEqual(3)
  return { root, existed: entries.has(name) }
}

describe('an edit of a HAMT reads and builds only the shards on its way, and equals a new import', () => {
  it.each(['a', 'b', 'c'])('if it adds %s', async (name) => {
    const { built: _, ...root } = await directoryOf([...names, name])
    expect(await edit(name, [linked(`d/${name}`)])).toEqual({ root, existed: false })
  })

  it('if it removes an entry, also where that leaves a shard with a single link', async () => {
    const get = async (cid: CidText) => blocks.get(cid) ?? new Uint8Array()
    // One name for each shape of the first shard below the root, and of those below it.
    const shapes = new Map<string, string>()
    for (const name of names.slice(0, 400)) {
      const { estimate = 0, shards = [] } = (await hamtPathTo(get, directory, name)) ?? {}
      shapes.set(`${Math.min(estimate / 256, 3)} ${shards.some(({ buckets }) => buckets.length > 1)}`, name)
    }
    expect(shapes.size).toBeGreaterThanOrEqual(3)
    for (const name of shapes.values()) {
      const { built: _, ...root } = await directoryOf(names.filter((other) => other !== name))
      expect(await edit(name, [])).toEqual({ root, existed: true })
    }
  })
})

it.each([
  ['a flat directory', async () => blocks.get((await directoryOf(['a'])).cid) ?? new Uint8Array()],
  ['a node that is not UnixFS', async () => Uint8Array.of(0x0a, 2, 0xff, 0xff)],
])('%s is not opened as a HAMT', async (_, get) => {
  expect(await hamtPathTo(get, directory, 'a')).toBeUndefined()
})
