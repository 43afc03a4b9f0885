import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { expect, it } from 'vitest'
import { type Walk, walkDag } from '../src/walk.ts'
import { chainOf, countBlocks, dataOf, signal, stored } from './chains.ts'

setFlagsFromString('--expose-gc')
const gc: () => void = runInNewContext('gc')

function liveBytes(): number {
  // The second collection waits until the first has freed its buffers.
  gc()
  gc()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

const numbered = (n: number): CID => {
  const digest = Buffer.alloc(32)
  digest.writeUInt32BE(n)
  return CID.createV1(dagPb.code, Digest.create(0x12, digest))
}
const numberOf = (cid: CID): number => Buffer.from(cid.multihash.digest).readUInt32BE()

it('holds little memory for the blocks that it has visited, and for the links that wait', async () => {
  const [parents, width] = [32, 1_500]
  const total = 1 + parents * (1 + width)
  const range = (from: number, length: number) => Array.from({ length }, (_, i) => numbered(from + i))
  const links = (cid: CID) => {
    const n = numberOf(cid)
    return n > parents ? [] : n === 0 ? range(1, parents) : range(n * width, width)
  }
  const data = new Uint8Array()
  const used = new Map<number, number>()
  let visits = 0
  const visit = async () => {
    if ([1, 100, total].includes(++visits)) used.set(visits, liveBytes())
    return data
  }
  await walkDag({ root: numbered(0), depth: -1, signal, visit, links })
  expect(visits).toBe(total)
  const [start = 0, ...later] = used.values()
  // The fixed part, about 2 MB, makes up most of this.
  expect((Math.max(...later) - start) / total).toBeLessThan(80)
})

it('visits a block once, however many paths lead to it', async () => {
  const twice: typeof stored = (...links) => stored(...links, ...links)
  expect(await countBlocks(chainOf(100, () => twice))).toBe(100)
})

it('goes deeper below a block that it reaches again by a shorter path', async () => {
  const leaf = stored('leaf')
  const shared = stored(leaf)
  const visited: CID[] = []
  const visit: Walk['visit'] = async (cid) => {
    visited.push(cid)
    return dataOf(cid)
  }
  await walkDag({ root: stored(stored(shared), shared), depth: 2, signal, visit, concurrency: 1 })
  expect(visited.slice(2).map(String)).toEqual([shared, shared, leaf].map(String))
})
