import { createHash } from 'node:crypto'
import * as dagPb from '@ipld/dag-pb'
import * as fc from 'fast-check'
import { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { type GetBlock, listingOf, nodeOf, tarOf } from '../src/index.ts'
import { directory, get, leaf, put } from './blocks.ts'

type Entries = Record<string, CID>

/** A file whose time is in another block than its bytes. */
function file(text: string, secs = 1n): CID {
  const Data = new UnixFS({ type: 'file', blockSizes: [BigInt(text.length)], mtime: { secs } }).marshal()
  return put(dagPb.code, dagPb.encode({ Data, Links: [{ Hash: leaf(text) }] }))
}

/** A listing never hashes names, so any hash will do. The fanout is at most 16. */
function hamt(entries: Entries, fanout = 16, level = 0): CID {
  const bucketOf = (name: string) => (createHash('sha256').update(name).digest().readUint8(level) % fanout).toString(16)
  const links = [...Map.groupBy(Object.entries(entries), ([name]) => bucketOf(name))].flatMap(([bucket, same]) =>
    same.length === 1
      ? same.map(([name, cid]) => [bucket + name, cid])
      : [[bucket, hamt(Object.fromEntries(same), fanout, level + 1)]],
  )
  return directory(Object.fromEntries(links), new UnixFS({ type: 'hamt-sharded-directory', fanout: BigInt(fanout) }))
}

const many = (length: number, make: (name: string) => CID): Entries =>
  Object.fromEntries(Array.from({ length }, (_, i) => [`n${i}`, make(`n${i}`)]))

/** A getter whose concurrent reads share a round trip. */
function distant() {
  const counts = { reads: 0, trips: 0 }
  let trip: Promise<void> | undefined
  const read: GetBlock = async (cid) => {
    counts.reads++
    trip ??= new Promise(setImmediate).then(() => {
      counts.trips++
      trip = undefined
    })
    await trip
    return get(cid)
  }
  return { counts, read }
}

async function list(cid: CID, base?: CID, read: GetBlock = get): Promise<string[]> {
  const treeOf = (root: CID) => ({ cid: root, name: 'top', blocks: [], get: read })
  const chunks = await Array.fromAsync(listingOf(treeOf(cid), { isRecursive: true, base: base && treeOf(base) }))
  return chunks.flat().map(({ name, change }) => (change ? `${change} ${name}` : name))
}

it('lists a tree in depth-first order, without a round trip for each directory', async () => {
  const folders = many(320, (name) => directory({ d: directory({ f: file(name) }) }))
  const { counts, read } = distant()
  expect(await list(directory(folders), undefined, read)).toEqual(
    Object.keys(folders)
      .sort()
      .flatMap((name) => [name, `${name}/d`, `${name}/d/f`]),
  )
  expect(counts.trips).toBeLessThan(40)
})

it('tells changes of content, metadata and type apart', async () => {
  const link = directory({}, new UnixFS({ type: 'symlink', data: Buffer.from('x') }))
  const text = directory({}, new UnixFS({ type: 'file', data: Buffer.from('x') }))
  const before = directory({ a: file('x'), b: file('x'), c: leaf('x'), d: directory({ f: leaf('x') }), e: link })
  const after = directory({ a: file('y'), b: file('x', 2n), c: file('x'), d: file('x'), e: text })
  expect(await list(after, before)).toEqual([
    'modified a',
    'metadata b',
    'metadata c',
    'removed d',
    'removed d/f',
    'added d',
    'modified e',
  ])
})

it('reads no subtree or shard that two versions share', async () => {
  const files = many(1_000, (name) => file(name))
  const version = (n7: CID) => directory({ same: hamt(files), other: hamt({ ...files, n7 }) })
  const { counts, read } = distant()
  expect(await list(version(file('new')), version(file('old')), read)).toEqual(['modified other/n7'])
  expect(counts.reads).toBeLessThanOrEqual(14)
})

it('finds exactly the differences between directories of any layout', async () => {
  const texts = fc.array(fc.constantFrom('', 'a', 'b'), { maxLength: 150, size: 'max' })
  const version = fc.tuple(texts, fc.constantFrom(0, 4, 4, 16))
  const leaves: Entries = { a: leaf('a'), b: leaf('b') }
  const build = ([contents, fanout]: [string[], number]) => {
    const entries = Object.fromEntries(contents.flatMap((text, i) => (leaves[text] ? [[`n${i}`, leaves[text]]] : [])))
    return fanout === 0 ? directory(entries) : hamt(entries, fanout)
  }
  const property = fc.property(version, version, async (before, after) => {
    const expected = Array.from({ length: 150 }, (_, i) => {
      const [a = '', b = ''] = [before[0][i], after[0][i]]
      return a === b ? [] : [`${a && b ? 'modified' : a ? 'removed' : 'added'} n${i}`]
    })
    expect((await list(build(after), build(before))).sort()).toEqual(expected.flat().sort())
  })
  await fc.assert(property, { numRuns: 40 })
})

async function archived(cid: CID, read: GetBlock, paths?: string[]): Promise<string[]> {
  const chunks = await Array.fromAsync(tarOf(read, nodeOf({ cid, bytes: await get(cid) }), new Date(0), { paths }))
  return (
    Buffer.concat(chunks)
      .toString()
      .match(new RegExp(`(?<=${cid}/)[\\w/-]+`, 'g')) ?? []
  )
}

it('archives only the selected paths, and fails if one does not exist', async () => {
  const root = directory({ a: hamt(many(40, (name) => directory({ f: file(name) }))), 'a-b': file('x'), c: file('x') })
  const found = await archived(root, get, ['a/n12', 'a-b', 'a/n3/f'])
  expect(found.sort()).toEqual(['a', 'a-b', 'a/n12', 'a/n12/f', 'a/n3', 'a/n3/f'])
  await expect(archived(root, get, ['c', 'a/x'])).rejects.toMatchObject({ code: 'PATH_NOT_FOUND' })
})

it('archives small files in many directories without a round trip for each', async () => {
  const counts = { trips: 0 }
  const pull = (cids: readonly CID[]) => {
    counts.trips++
    return Promise.all(cids.map((cid) => get(cid)))
  }
  const pulling = Object.assign((cid: CID) => get(cid), { readAhead: { pull, allow: () => Number.POSITIVE_INFINITY } })
  const root = directory(many(200, (outer) => directory(many(5, (name) => file(outer + name)))))
  expect(await archived(root, pulling)).toHaveLength(1_200)
  expect(counts.trips).toBeLessThan(6)
})

it.each([
  ['directory', directory],
  ['HAMT', hamt],
] as const)('a search finds entries of a large %s, and reads no block of the others', async (_, make) => {
  const entries = { ...many(600, file), 'Résumé.pdf': file('cv') }
  const others = new Set(Object.values(entries).slice(0, -1).map(String))
  const read: GetBlock = (cid) => (others.has(String(cid)) ? Promise.reject(new Error(`read ${cid}`)) : get(cid))
  const found = await Array.fromAsync(
    listingOf({ get: read, cid: make(entries), name: '', blocks: [] }, { search: 'RESUME' }),
  )
  expect(found.flat().map(({ name }) => name)).toEqual(['Résumé.pdf'])
})
