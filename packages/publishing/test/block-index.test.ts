import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClusterError, pinOf } from '@cluster/interface'
import { MemoryState } from '@cluster/pinset/harness'
import { blocks, directory, leaf, node, put } from '@cluster/replica/harness'
import { Workers } from '@cluster/runtime'
import { eventually, MemoryLogger, VirtualClock } from '@cluster/testkit'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import type { CID } from 'multiformats/cid'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { BlockIndex } from '../src/blocks/block-index.ts'
import { BlockCache } from '../src/blocks/cache.ts'
import { IndexStore } from '../src/blocks/index-store.ts'
import { ServedPins } from '../src/blocks/served-pins.ts'

const a = leaf('a')
const root = directory(['a', a])

function setUp(...roots: CID[]) {
  const parent = mkdtempSync(join(tmpdir(), 'block-index-'))
  const folder = join(parent, 'index')
  const [state, clock, logger] = [new MemoryState(), new VirtualClock(), new MemoryLogger()]
  state.pin(...roots.map((cid) => pinOf(`${cid}`)))
  const ipfs = {
    isDown: false,
    reads: [] as string[],
    async blockGet(cid: string) {
      if (ipfs.isDown) throw new ClusterError('IPFS_UNREACHABLE', { address: 'fake', why: 'connection refused' })
      ipfs.reads.push(cid)
      return blocks.get(cid) ?? Promise.reject(new ClusterError('CONTENT_NOT_HERE', { cid }))
    },
  }
  let index: BlockIndex | undefined
  state.onChange((changes) => index?.apply(changes))
  onTestFinished(async () => {
    await index?.stop()
    rmSync(parent, { recursive: true })
  })
  const served = new ServedPins({ state, consensus: {}, accessClock: clock })
  return {
    folder,
    state,
    clock,
    logger,
    ipfs,
    stop: async () => index?.stop(),
    start() {
      index = new BlockIndex(
        {
          self: 'self',
          state,
          ipfs,
          isPublished: async () => false,
          indexFolder: folder,
          clock,
          workers: new Workers({ clock, logger }),
          logger,
        },
        served,
      )
      return index
    },
    /** The pins of a block, once the index is current. */
    async pinsOf(block: CID) {
      await eventually(async () => {
        await clock.advance(60_000)
        expect(index?.isCurrent).toBe(true)
      })
      return (await index?.ownersOf(block))?.map(({ pin }) => pin)
    },
  }
}

describe('the block index', () => {
  it('reads no leaf of a file, whether raw or not', async () => {
    const sizeOf = (cid: CID) => blocks.get(`${cid}`)?.length ?? 0
    const parent = (size: number, Hash: CID, Tsize: number) => {
      const Data = new UnixFS({ type: 'file', blockSizes: [BigInt(size)] }).marshal()
      return put(dagPb.code, dagPb.encode({ Data, Links: [{ Name: '', Hash, Tsize }] }))
    }
    const chunk = node({ type: 'file', data: Buffer.alloc(262_144) })
    const inner = parent(262_144, chunk, sizeOf(chunk))
    const top = parent(262_144, inner, sizeOf(inner) + sizeOf(chunk))
    const { start, pinsOf, ipfs } = setUp(top, root)
    start()
    expect([await pinsOf(chunk), await pinsOf(a)]).toEqual([[`${top}`], [`${root}`]])
    expect(ipfs.reads.sort()).toEqual([top, inner, root].map(String).sort())
  })

  it('reads a block once, however many paths lead to it', async () => {
    let top = root
    for (let level = 0; level < 40; level++) top = directory(['left', top], ['right', top])
    const { start, pinsOf, ipfs } = setUp(top)
    start()
    expect(await pinsOf(a)).toEqual([`${top}`])
    expect(ipfs.reads).toHaveLength(41)
  })

  it('reads only the new pins after a restart, or after a snapshot', async () => {
    const { start, stop, pinsOf, ipfs, state } = setUp(root)
    start()
    await pinsOf(a)
    await stop()
    const [second, third] = [directory(['b', a]), directory(['c', a])]
    state.pin(pinOf(`${second}`))
    start()
    expect(await pinsOf(a)).toHaveLength(2)
    state.replace([root, third].map((cid) => pinOf(`${cid}`)))
    expect((await pinsOf(a))?.sort()).toEqual([`${root}`, `${third}`].sort())
    expect(ipfs.reads).toEqual([root, second, third].map(String))
  })

  it('deletes the entries of a removed pin, and indexes it again when it returns', async () => {
    const leaves = Array.from({ length: 1_200 }, (_, i) => leaf(`${i}`))
    const wide = directory(...leaves.map((cid, i) => [`${i}`.padStart(4, '0'), cid] as const))
    const { start, stop, pinsOf, state, clock, folder } = setUp(root, wide)
    const sweep = IndexStore.prototype.sweep
    let sweeps = 0
    const spy = vi.spyOn(IndexStore.prototype, 'sweep').mockImplementation(async function* (
      this: IndexStore,
      isWanted,
    ) {
      yield* sweep.call(this, isWanted)
      sweeps++
    })
    onTestFinished(() => spy.mockRestore())
    start()
    await eventually(() => expect(sweeps).toBe(1))
    state.unpin(`${wide}`)
    await eventually(async () => {
      await clock.advance(3_600_000)
      expect(sweeps).toBe(2)
    })
    await stop()
    const store = new IndexStore(folder, () => {})
    const left = new Set<string>()
    for (const block of [a, wide, ...leaves]) await store.find(block, async (pin) => !left.add(pin))
    await store.close()
    expect([...left]).toEqual([`${root}`])
    state.pin(pinOf(`${wide}`))
    start()
    expect(await pinsOf(leaf('7'))).toEqual([`${wide}`])
  })

  it('is rebuilt if its files are corrupt', async () => {
    const { start, stop, pinsOf, folder } = setUp(root)
    start()
    await pinsOf(a)
    await stop()
    for (const name of readdirSync(folder)) writeFileSync(join(folder, name), 'nonsense')
    start()
    expect(await pinsOf(a)).toEqual([`${root}`])
  })

  it('waits for IPFS', async () => {
    const { start, pinsOf, ipfs } = setUp(root)
    const blockGet = vi.spyOn(ipfs, 'blockGet')
    ipfs.isDown = true
    const index = start()
    await eventually(() => expect(blockGet).toHaveBeenCalled())
    expect(index.isCurrent).toBe(false)
    ipfs.isDown = false
    expect(await pinsOf(a)).toEqual([`${root}`])
  })

  it('does not grow while the state disk is close to its reserve', async () => {
    const { start, pinsOf, logger } = setUp(root)
    // The reserve of this disk is 100 bytes.
    const space = { ...(await fs.statfs(tmpdir())), bsize: 1, frsize: 1, blocks: 4_000, bavail: 150 }
    const spy = vi.spyOn(fs, 'statfs').mockResolvedValue(space)
    syncBuiltinESMExports()
    onTestFinished(() => {
      spy.mockRestore()
      syncBuiltinESMExports()
    })
    const index = start()
    await eventually(() => expect(logger.lines.map(({ text }) => text).join()).toContain('a periodic task has to wait'))
    expect([index.isCurrent, await index.ownersOf(a)]).toEqual([false, []])
    space.bavail = 200
    expect(await pinsOf(a)).toEqual([`${root}`])
  })
})

describe('the block cache', () => {
  it('keeps small blocks without their buffers, and no large ones', async () => {
    const cache = new BlockCache()
    const chunk = new Uint8Array(1 << 20)
    await cache.load('small', async () => chunk.subarray(0, 10))
    await cache.load('large', async () => chunk)
    expect([cache.get('small')?.buffer.byteLength, cache.get('large')]).toEqual([10, undefined])
  })

  it('is bounded', async () => {
    const cache = new BlockCache()
    for (let i = 0; i < 300; i++) await cache.load(`${i}`, async () => new Uint8Array(100 << 10))
    expect([cache.get('0'), cache.get('299')?.length]).toEqual([undefined, 100 << 10])
  })
})
