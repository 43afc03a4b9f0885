import { hash } from 'node:crypto'
import type { ReadAheadBuffer } from '@cluster/interface'
import { allocateBuffer } from '@cluster/runtime/buffers'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { expect, it } from 'vitest'
import { type BlockGetter, walkInOrder } from '../src/index.ts'

const [KIB, MIB] = [1 << 10, 1 << 20]
const ZEROS = new Uint8Array(2 * MIB)

interface Tree {
  readonly size: number
  readonly below: readonly Tree[]
}
const leaf = (size: number): Tree => ({ size, below: [] })
const parent = (below: readonly Tree[]): Tree => ({ size: 50 * below.length, below })
const times = (length: number, tree: Tree) => Array.from({ length }, () => tree)

/** A source that answers all pending calls in each round trip. Its blocks are numbered in depth-first order. */
function sourceOf(
  tree: Tree,
  { allowed = Number.POSITIVE_INFINITY, lacksInRuns = (_: number): boolean => false } = {},
) {
  const blocks = new Map<string, { readonly number: number; readonly size: number; readonly links: CID[] }>()
  const add = ({ size, below }: Tree): CID => {
    const block = { number: blocks.size, size, links: [] as CID[] }
    const cid = CID.createV1(0x55, create(0x12, hash('sha256', `${block.number}`, 'buffer')))
    blocks.set(`${cid}`, block)
    block.links.push(...below.map(add))
    return cid
  }
  const root = add(tree)
  const blockOf = (cid: CID) => blocks.get(`${cid}`) ?? expect.unreachable()
  const seen = { trips: 0, sentBytes: 0, singles: 0, heldMax: 0, buffer: undefined as ReadAheadBuffer | undefined }
  let trip: Promise<void> | undefined
  const roundTrip = () => {
    seen.heldMax = Math.max(seen.heldMax, seen.buffer?.bytes ?? 0)
    trip ??= new Promise(setImmediate).then(() => {
      seen.trips++
      trip = undefined
    })
    return trip
  }
  const send = (cid: CID) => {
    seen.sentBytes += blockOf(cid).size
    return ZEROS.subarray(0, blockOf(cid).size)
  }
  const plain = async (cid: CID) => {
    seen.singles++
    await roundTrip()
    return send(cid)
  }
  const readAhead: BlockGetter['readAhead'] = {
    async pull(cids, { bytesMax }) {
      await roundTrip()
      let bytes = 0
      const end = cids.findIndex((cid, i) => {
        bytes += blockOf(cid).size
        return i > 0 && bytes > bytesMax
      })
      return cids
        .slice(0, end < 0 ? undefined : end)
        .map((cid) => (lacksInRuns(blockOf(cid).number) ? undefined : send(cid)))
    },
    allow(buffer) {
      seen.buffer = buffer
      return allowed
    },
  }
  const walk = (get: BlockGetter = Object.assign((cid: CID) => plain(cid), { readAhead })) =>
    walkInOrder(get, {
      root: { cid: root },
      open: ({ cid }) => ({ value: blockOf(cid).number, links: blockOf(cid).links.map((link) => ({ cid: link })) }),
    })
  const inOrder = [...blocks.values()].map(({ number }) => number)
  const size = blocks.values().reduce((sum, block) => sum + block.size, 0)
  return { walk, plain, seen, inOrder, size }
}

it('yields every block in depth-first order, whatever the runs return and whenever memory is taken away', async () => {
  const size = fc.constantFrom(0, 100, 4 * KIB, 256 * KIB, 2 * MIB)
  const { tree } = fc.letrec<{ tree: Tree }>((tie) => ({
    tree: fc.oneof(
      { maxDepth: 4 },
      size.map(leaf),
      fc.record({ size, below: fc.array(tie('tree'), { maxLength: 8 }) }),
    ),
  }))
  const allowed = fc.constantFrom(0, MIB, Number.POSITIVE_INFINITY)
  const property = fc.property(tree, allowed, fc.nat(5), fc.nat(9), async (tree, allowed, lacking, releasing) => {
    const { walk, plain, seen, inOrder } = sourceOf(tree, { allowed, lacksInRuns: (number) => number % lacking === 0 })
    const numbers: number[] = []
    for await (const number of walk()) if (numbers.push(number) % releasing === 0) seen.buffer?.release()
    expect(numbers).toEqual(inOrder)
    expect(seen.buffer?.bytes).toBe(0)
    expect(await Array.fromAsync(walk(plain))).toEqual(inOrder)
  })
  await fc.assert(property)
})

it('takes a round trip for each level of many small directories', async () => {
  const { walk, seen } = sourceOf(parent(times(10, parent(times(20, parent(times(5, leaf(4 * KIB))))))))
  await Array.fromAsync(walk())
  expect(seen).toMatchObject({ singles: 0, trips: expect.toSatisfy((trips) => trips <= 8) })
})

it('reads a large file at full speed although many small ones follow it, and within its memory', async () => {
  const file = parent(times(4, parent(times(174, leaf(256 * KIB)))))
  const { walk, seen, size } = sourceOf(parent([file, ...times(500, leaf(200 * KIB))]))
  await Array.fromAsync(walk())
  expect(size / seen.trips).toBeGreaterThan(3.5 * MIB)
  expect(seen.sentBytes / size).toBeLessThan(1.1)
  expect(seen.heldMax).toBeLessThanOrEqual(7 * MIB)
})

it('reads little ahead of a consumer that pauses, and less after it had to release that', async () => {
  const { walk, seen } = sourceOf(parent(times(174, leaf(256 * KIB))))
  const values = walk()
  const take = async () => {
    const before = seen.sentBytes
    await values.next()
    await values.next()
    for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate)
    return seen.sentBytes - before
  }
  expect(await take()).toBeLessThanOrEqual(7 * MIB)
  seen.buffer?.release()
  expect(await take()).toBeLessThanOrEqual(MIB)
})

it('reads a block again in its turn if reading it ahead has failed', async () => {
  const { walk, plain, inOrder } = sourceOf(parent(times(3, leaf(1))))
  let calls = 0
  const values = walk((cid) => (++calls === 4 ? Promise.reject(new Error('down')) : plain(cid)))
  expect([await Array.fromAsync(values), calls]).toEqual([inOrder, 5])
})

it('names the next blocks to a getter that prefetches, and reads one at a time', async () => {
  const { walk, plain, seen } = sourceOf(parent(times(40, leaf(1))))
  const named: number[] = []
  await Array.fromAsync(
    walk(Object.assign(plain, { prefetch: (cids: readonly CID[]) => void named.push(cids.length) })),
  )
  expect([Math.max(...named), seen.trips]).toEqual([15, 41])
})

const cidOf = (number: number): CID => CID.createV1(0x55, create(0, Uint8Array.of(number)))
const storedCidOf = (number: number): CID => CID.createV1(0x55, create(0x12, Buffer.alloc(32, number)))
const numberOf = (cid: CID) => cid.multihash.digest[0] ?? 0

/** Each block is filled with its number. The blocks of a run share one buffer, as neighbors in a pack do. */
function packOf(releasesRuns: boolean) {
  const size = 256 * KIB
  const seen = { runs: [] as Uint8Array[], buffer: undefined as ReadAheadBuffer | undefined }
  const readAhead: BlockGetter['readAhead'] = {
    async pull(cids, { bytesMax }) {
      const some = cids.slice(0, Math.max(bytesMax / size, 1))
      const run = allocateBuffer(some.length * size)
      seen.runs.push(run)
      return some.map((cid, i) => run.subarray(i * size, (i + 1) * size).fill(numberOf(cid)))
    },
    allow(buffer) {
      seen.buffer = buffer
      return Number.POSITIVE_INFINITY
    },
  }
  const get = Object.assign(async () => new Uint8Array(), { readAhead, releasesRuns })
  const links = Array.from({ length: 60 }, (_, i) => ({ cid: storedCidOf(i + 1) }))
  const values = walkInOrder(get, {
    root: { cid: cidOf(0) },
    open: ({ cid }, data) => ({ value: data, links: numberOf(cid) === 0 ? links : [] }),
  })
  const isBlock = (data: Uint8Array, number: number) => Buffer.alloc(number && size, number).equals(data)
  return { get, values, seen, isBlock }
}

it.each([60, 21])('frees its runs, but no block before the next is asked for, up to block %i', async (last) => {
  const { values, seen, isBlock } = packOf(true)
  let number = 0
  for await (const data of values) {
    if (number % 7 === 0) seen.buffer?.release()
    await new Promise(setImmediate)
    expect(isBlock(data, number)).toBe(true)
    if (number++ === last) break
  }
  expect(number).toBe(last + 1)
  expect(seen.runs.filter(({ length }) => length > 0)).toHaveLength(0)
})

it('frees nothing unless its getter asks for that', async () => {
  const { values, isBlock } = packOf(false)
  expect((await Array.fromAsync(values)).every(isBlock)).toBe(true)
})

it('follows the links of a block that was dropped while it was being opened', async () => {
  const { get, seen } = packOf(true)
  const opening = Promise.withResolvers<void>()
  const unlisted = new Map([
    [0, [1, 2]],
    [2, [3]],
  ])
  const values = walkInOrder(get, {
    root: { cid: cidOf(0) },
    open({ cid }) {
      const value = numberOf(cid)
      const opened = { value, links: (unlisted.get(value) ?? []).map((link) => ({ cid: storedCidOf(link) })) }
      unlisted.delete(value)
      return value === 2 ? opening.promise.then(() => opened) : opened
    },
  })
  const numbers: number[] = []
  for await (const number of values) {
    if (numbers.push(number) !== 2) continue
    seen.buffer?.release()
    opening.resolve()
  }
  expect(numbers).toEqual([0, 1, 2, 3])
})
