import { hash } from 'node:crypto'
import { systemClock } from '@cluster/runtime'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { identity } from 'multiformats/hashes/identity'
import { describe, expect, it } from 'vitest'
import type { BlockDisk } from '../src/block-disk.ts'
import { keyOf } from '../src/block-key.ts'
import { readBack } from '../src/read-back.ts'
import { type Walk, walkDag } from '../src/walk.ts'

const blocks = new Map<string, Uint8Array>()
const signal = new AbortController().signal

function stored(...value: unknown[]): CID {
  const data = dagCbor.encode(value)
  const cid = CID.createV1(dagCbor.code, Digest.create(0x12, hash('sha256', data, 'buffer')))
  blocks.set(keyOf(cid), data)
  return cid
}
const inline = (...value: unknown[]): CID => CID.createV1(dagCbor.code, identity.digest(dagCbor.encode(value)))
const dataOf = (cid: CID) => (cid.multihash.code === identity.code ? cid.multihash.digest : blocks.get(keyOf(cid)))

function chainOf(length: number, blockAt: (index: number) => typeof stored): CID {
  let cid = blockAt(0)()
  for (let index = 1; index < length; index++) cid = blockAt(index)(cid)
  return cid
}

async function countBlocks(root: CID): Promise<number> {
  let count = 0
  const visit = async (cid: CID) => {
    count++
    return dataOf(cid)
  }
  await walkDag({ root, depth: -1, signal, visit })
  return count
}

describe('a chain of 100,000 blocks, of which every other one is inline', () => {
  const root = chainOf(100_000, (index) => (index % 2 === 0 ? inline : stored))

  it('is walked', async () => {
    expect(await countBlocks(root)).toBe(100_000)
  })

  it.each([
    { how: 'whole', options: { isWhole: true } },
    { how: 'as a sample', options: {} },
    { how: 'resumably', options: { isWhole: true, resumable: { from: [0, 0], onBlock: async () => {} } } },
  ])('is read back $how, each block once', async ({ options }) => {
    let reads = 0
    const disk: BlockDisk = {
      clock: systemClock,
      async read(cid) {
        reads++
        return dataOf(cid) ?? 'missing'
      },
      replace: async () => undefined,
      fetch: async () => undefined,
    }
    const result = await readBack(disk, { cid: root.toString(), maxDepth: -1 }, options)
    expect({ ...result, reads }).toMatchObject({ blocks: 50_000, bad: 0, reads: 50_000 })
  })
})

it('follows inline blocks that are nested 32 levels deep, and refuses deeper ones', async () => {
  expect(await countBlocks(stored(chainOf(32, () => inline)))).toBe(33)
  await expect(countBlocks(stored(chainOf(33, () => inline)))).rejects.toMatchObject({ code: 'IPFS_REJECTED' })
})

describe('concurrent visits', () => {
  const children = Array.from({ length: 10 }, (_, index) => stored(index))
  const root = stored(...children)
  const walk = (visitChild: (index: number, signal: AbortSignal) => Promise<void>, options: Partial<Walk> = {}) => {
    let started = 0
    const visit: Walk['visit'] = async (cid, _key, _isLeaf, signal) => {
      if (cid !== root) await visitChild(started++, signal)
      return dataOf(cid)
    }
    return walkDag({ root, depth: -1, signal, visit, ...options })
  }

  it.each([0, 1, 2, 3, 4, 5])(
    'fail the walk if one throws %i microtasks after the others have ended',
    async (delay) => {
      const visitChild = async (index: number) => {
        if (index < children.length - 1) return
        for (let i = 0; i < delay; i++) await undefined
        throw new Error('the block is missing')
      }
      await expect(walk(visitChild)).rejects.toThrow('the block is missing')
    },
  )

  it('are aborted and awaited when one throws, and no more start', async () => {
    const ended: number[] = []
    const visitChild = async (index: number, signal: AbortSignal) => {
      if (index === 2) throw new Error('the first error')
      await new Promise((resolve) => signal.addEventListener('abort', () => setImmediate(resolve)))
      ended.push(index)
      throw new Error('aborted')
    }
    await expect(walk(visitChild, { concurrency: 3 })).rejects.toThrow('the first error')
    expect(ended).toEqual([0, 1])
  })

  it('end with the reason of the signal', async () => {
    const caller = new AbortController()
    const visitChild = async () => caller.abort(new Error('cancelled'))
    await expect(walk(visitChild, { signal: caller.signal })).rejects.toThrow('cancelled')
  })
})
