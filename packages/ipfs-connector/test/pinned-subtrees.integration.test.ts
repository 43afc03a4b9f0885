import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { keyOf } from '@cluster/connector-kit'
import { type Block, pinOf, type ReadAhead } from '@cluster/interface'
import type { EmbeddedConnector } from '@cluster/ipfs-connector/embedded'
import { node, rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { CID } from 'multiformats/cid'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { startNode, stored, tempFolder } from './nodes.ts'

/** A backup with `width` entries in each directory. Each file has a parent, and only the first differs between nights. */
function backup(night: number, { levels = 2, width = 4 } = {}) {
  const blocks: Block[] = []
  const leaves: Block[] = []
  const entry = (path: string): Block => {
    if (path.length === levels) leaves.push(rawBlock(Number(path) === 0 ? `night ${night}` : path))
    const below = path.length === levels ? leaves.slice(-1) : Array.from({ length: width }, (_, i) => entry(path + i))
    const block = node(Object.fromEntries(below.entries()), 1)
    blocks.push(block)
    return block
  }
  const root = entry('')
  return { root, pin: pinOf(root.cid), leaves, inner: blocks, blocks: [...leaves, ...blocks] }
}

function membersWith(blocks: readonly Block[]): ReadAhead {
  const held = new Map(blocks.map(({ cid, data }) => [cid, data]))
  return { pull: async (cids) => (held.has(cids[0] ?? '') ? cids.map((cid) => held.get(cid)) : []), allow: () => 1e9 }
}

const without = (blocks: readonly Block[], others: readonly Block[]) =>
  blocks.filter((block) => !others.some(({ cid }) => cid === block.cid))

async function store(ipfs: EmbeddedConnector, { blocks, pin }: ReturnType<typeof backup>, before: Block[] = []) {
  let visited = 0
  await ipfs.blockPut(stream(without(blocks, before)))
  await ipfs.pin(pin, { isOffline: true, onProgress: ({ blocks = 0 }) => (visited = blocks) })
  return visited
}

const collect = (ipfs: EmbeddedConnector, isForced = false) => Array.fromAsync(ipfs.repoGc({ isForced }))

async function expectWhole(ipfs: EmbeddedConnector, { pin, blocks }: ReturnType<typeof backup>) {
  expect(await ipfs.readBack(pin, { isWhole: true })).toMatchObject({ blocks: blocks.length, bad: 0 })
}

/** Stores the first night, and deletes a block as if the index had lost its entry. */
async function withHole(lost: Block) {
  const folder = await tempFolder()
  const before = await startNode(folder)
  await store(before, backup(0))
  await before.stop()
  const repo = await Repo.open(join(folder, 'repo'), 1e9)
  await repo.remove([stored(lost).key])
  await repo.close()
  const ipfs = await startNode(folder)
  ipfs.onBadBlock(() => {})
  return { folder, ipfs }
}

describe('the pin of a version', () => {
  // Four directories with their four entries, the root, and the changed leaf.
  const CHANGES = 4 * 4 + 2
  const large = (night: number) => backup(night, { levels: 4 })

  it('visits only the changed directories, also after a restart, and once the first version is gone', async () => {
    const folder = await tempFolder()
    for (let night = 0; night < 3; night++) {
      const ipfs = await startNode(folder)
      const visited = await store(ipfs, large(night))
      // The unchanged files beside the changed one have a leaf each.
      expect(visited).toBe(night === 0 ? large(0).blocks.length : CHANGES + 3)
      await ipfs.unpin(large(night - 1).root.cid)
      await collect(ipfs)
      await expectWhole(ipfs, large(night))
      await ipfs.stop()
    }
  })

  it('costs its changes on a node that pulls them', async () => {
    const ipfs = await startNode(await tempFolder())
    let visited = 0
    for (const { pin, blocks } of [large(0), large(1)])
      await ipfs.pin(pin, { members: membersWith(blocks), onProgress: ({ blocks = 0 }) => (visited = blocks) })
    expect(visited).toBe(CHANGES + 3)
    await expectWhole(ipfs, large(1))
  })

  it('does not rely on a version that has been unpinned, or is pinned without its subtrees', async () => {
    const ipfs = await startNode(await tempFolder())
    await store(ipfs, backup(0))
    await ipfs.unpin(backup(0).root.cid)
    await ipfs.pin(pinOf(backup(0).root.cid, { mode: 'direct' }))
    expect(await store(ipfs, backup(1))).toBe(backup(1).blocks.length)
  })

  it.each(['before', 'during'])('is whole if its predecessor is collected %s the write of the pin', async (when) => {
    const ipfs = await startNode(await tempFolder())
    await store(ipfs, large(0))
    const { putPin } = Repo.prototype
    let collected: Promise<unknown> | undefined
    const spy = vi.spyOn(Repo.prototype, 'putPin').mockImplementation(async function (this: Repo, ...args) {
      await ipfs.unpin(large(0).root.cid)
      const [listed, written] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
      async function* spare() {
        listed.resolve()
        if (when === 'during') await written.promise
        yield* []
      }
      collected = Array.fromAsync(ipfs.repoGc({ spare }))
      await (when === 'before' ? collected : listed.promise)
      await putPin.apply(this, args)
      setImmediate(written.resolve)
    })
    onTestFinished(() => spy.mockRestore())
    expect(await store(ipfs, large(1))).toBe(CHANGES + 3)
    await collected
    await expectWhole(ipfs, large(1))
  })

  it('fails if a pack of its predecessor has been deleted', async () => {
    const folder = await tempFolder()
    const before = await startNode(folder)
    await before.blockPut(stream(backup(0).leaves.slice(-1)))
    await before.stop()
    const ipfs = await startNode(folder)
    ipfs.onBadBlock(() => {})
    await store(ipfs, backup(0))
    await rm(join(folder, 'repo/packs/00000001.pack'))
    await expect(store(ipfs, backup(1), backup(0).blocks)).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
  })

  it.each([
    ['a check', (ipfs: EmbeddedConnector) => ipfs.readBack(backup(0).pin, { isWhole: true })],
    ['a forced collection', (ipfs: EmbeddedConnector) => collect(ipfs, true)],
  ])('fails if %s has found a hole in its predecessor, even before a restart', async (_, find) => {
    const { folder, ipfs: before } = await withHole(backup(0).inner.at(-3) ?? rawBlock(''))
    await find(before)
    await before.stop()
    const ipfs = await startNode(folder)
    await expect(store(ipfs, backup(1), backup(0).blocks)).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
    await store(ipfs, backup(1))
    expect(await store(ipfs, backup(2))).toBeLessThan(backup(2).blocks.length / 2)
  })

  it('leaves no records behind once it is collected', async () => {
    const folder = await tempFolder()
    const ipfs = await startNode(folder)
    for (const night of [0, 1]) await store(ipfs, backup(night))
    await ipfs.unpin(backup(0).root.cid)
    await collect(ipfs)
    await ipfs.stop()
    const repo = await Repo.open(join(folder, 'repo'), 1e9)
    onTestFinished(() => repo.close())
    const changedDirectory = (night: number) => keyOf(CID.parse(backup(night).inner[4]?.cid ?? ''))
    expect(await repo.ancestorOf(changedDirectory(0))).toBeUndefined()
    expect(await repo.ancestorOf(changedDirectory(1))).toContain(backup(1).root.cid)
  })
})
