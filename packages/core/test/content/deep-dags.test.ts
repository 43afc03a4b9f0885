import { CarBufferReader } from '@ipld/car/buffer-reader'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { beforeEach, expect, it } from 'vitest'
import { entriesAt } from '../../src/services/content/files.ts'
import { blocks, bytesOf, counts, deps, directory, leaf, node, open, put, shard } from '../support/dags.ts'

const DEPTH = 20_000

beforeEach(() => {
  blocks.clear()
  counts.reads = 0
})

/** Returns the top of `depth` nodes, each of which `above` builds on the one before. */
function chain(depth: number, bottom: CID, above: (below: CID, level: number) => CID): CID {
  let top = bottom
  for (let level = 1; level <= depth; level++) top = above(top, level)
  return top
}
const cbor = (value: unknown): CID => put(dagCbor.code, dagCbor.encode(value))
const cidsIn = async (car: AsyncIterable<Uint8Array>) =>
  CarBufferReader.fromBytes(await bytesOf(car))
    .cids()
    .map(String)

it('exports a long log as a CAR, and reads each block once', async () => {
  const root = chain(DEPTH, leaf('first'), (previous) => cbor({ previous }))
  expect(await cidsIn((await open(root)).car())).toEqual([...blocks.keys()].reverse())
  expect(counts.reads).toBe(DEPTH + 1)
})

it('keeps a bounded number of the blocks that it has read ahead on its way down', async () => {
  const depth = 500
  const root = chain(depth, leaf('first'), (previous, level) => cbor([previous, leaf(`entry ${level}`)]))
  const car = (await open(root)).car()[Symbol.asyncIterator]()
  // The header, and the nodes down to the first entry.
  for (let n = 0; n < depth + 2; n++) await car.next()
  counts.reads = 0
  expect(await Array.fromAsync({ [Symbol.asyncIterator]: () => car })).toHaveLength(depth)
  expect(counts.reads).toBeGreaterThanOrEqual(depth - 64)
  expect(counts.reads).toBeLessThanOrEqual(depth)
})

it('reads a file whose parts form a chain', async () => {
  const digit = (level: number) => String(level % 10)
  const root = chain(DEPTH, leaf('0'), (below, level) =>
    node({ type: 'file', data: Buffer.from(digit(level)), blockSizes: [BigInt(level)] }, [['', below]]),
  )
  const text = Array.from({ length: DEPTH + 1 }, (_, offset) => digit(DEPTH - offset)).join('')
  expect(String(await bytesOf((await open(root)).file?.read({ start: 3, end: DEPTH + 1 })))).toBe(text.slice(3))
})

it('writes a tar of deeply nested directories', async () => {
  // The archive itself is quadratic in the depth, since each entry has its whole path.
  const depth = 5_000
  const root = chain(depth, leaf('bottom'), (below) => directory(['d', below], ['z', leaf('')]))
  const tar = await bytesOf((await open(root)).tar())
  expect(tar.includes(`${root}${'/d'.repeat(depth)}\0`)).toBe(true)
  expect(tar.toString('latin1', tar.length - 3 * 512).split('\0', 1)).toEqual([`${root}/z`])
})

it('lists and exports a directory whose shards form a chain', async () => {
  const depth = 5_000
  const root = chain(depth, shard(['00name', leaf('content')]), (below) => shard(['00', below]))
  expect(await Array.fromAsync(entriesAt(deps, `/ipfs/${root}`))).toMatchObject([[{ name: 'name', size: 7n }]])
  const dag = await open(root)
  expect((await bytesOf(dag.tar())).includes(`${root}/name\0`)).toBe(true)
  expect(await cidsIn(dag.car({ scope: 'entity' }))).toHaveLength(depth + 1)
})

it('resolves a path of many segments', async () => {
  const depth = 5_000
  const root = chain(depth, leaf('bottom'), (below) => directory(['d', below]))
  expect(String(await bytesOf((await open(`${root}${'/d'.repeat(depth)}`)).file?.read()))).toBe('bottom')
})

it('ends the search for a name in shards that are deeper than its hash is long', async () => {
  const binary = (...links: [string, CID][]) =>
    node({ type: 'hamt-sharded-directory', fanout: 2n, hashType: 0x22n, data: Uint8Array.of(3) }, links)
  const deepest = chain(63, binary(['0name', leaf('a')]), (below) => binary(['0', below], ['1', below]))
  expect((await open(`${deepest}/name`)).cid).toBe(String(leaf('a')))
  const tooDeep = binary(['0', deepest], ['1', deepest])
  await expect(open(`${tooDeep}/name`)).rejects.toThrow('more than 64 levels of shards')
})

it('follows inline blocks, but not to any depth', async () => {
  const inline = (below: CID) => CID.createV1(dagCbor.code, identity.digest(dagCbor.encode([below])))
  const bottom = leaf('bottom')
  const [allowed, tooDeep] = [cbor([chain(32, bottom, inline)]), cbor([chain(33, bottom, inline)])]
  expect(await cidsIn((await open(allowed)).car())).toEqual([allowed, bottom].map(String))
  await expect(cidsIn((await open(tooDeep)).car())).rejects.toThrow('nested more than 32 levels deep')
})
