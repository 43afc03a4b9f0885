import { blocks, leaf, node } from '@cluster/replica/harness'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { beforeEach, expect, it } from 'vitest'
import { cbor, chain, cidsIn } from '../support/chains.ts'
import { counts, open } from '../support/dags.ts'

beforeEach(() => {
  blocks.clear()
  counts.reads = 0
})

it('keeps a bounded number of the blocks that it has read ahead on its way down', async () => {
  const depth = 500
  const root = chain(depth, leaf('first'), (previous, level) =>
    cbor([previous, leaf(`entry ${level}`.padEnd(64 << 10))]),
  )
  const car = (await open(root)).car()[Symbol.asyncIterator]()
  while (!Buffer.from((await car.next()).value).includes('first'));
  counts.reads = 0
  const rest = Buffer.concat(await Array.fromAsync({ [Symbol.asyncIterator]: () => car }))
  expect(rest.toString('latin1').match(/entry \d+/g)).toHaveLength(depth)
  expect(counts.reads).toBeGreaterThanOrEqual(depth - (6 << 20) / (64 << 10))
  expect(counts.reads).toBeLessThanOrEqual(depth)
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
