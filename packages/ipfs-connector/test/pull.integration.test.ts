import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, type BlockRun, IpfsPinStatus, type PullRequest, pinOf, type ReadAhead } from '@cluster/interface'
import { node, rawBlock, stream, tree } from '@cluster/ipfs-connector/testing'
import { allocateBuffer } from '@cluster/runtime/buffers'
import { describe, expect, it, vi } from 'vitest'
import { startNode, tempFolder } from './nodes.ts'

/** Members that answer at most 50 blocks of a run. */
function membersWith(blocks: readonly Block[]) {
  const held = new Map(blocks.map(({ cid, data }) => [cid, data]))
  const sent: string[] = []
  const members: ReadAhead = {
    async pull(cids) {
      await new Promise(setImmediate)
      const run = held.has(cids[0] ?? '') ? cids.slice(0, 50) : []
      sent.push(...run.filter((cid) => held.has(cid)))
      return run.map((cid) => held.get(cid))
    },
    allow: () => Number.POSITIVE_INFINITY,
  }
  return { members, sent }
}

describe('a pin of an embedded node', () => {
  it('pulls what the node lacks from the members, and stores each run in one piece', async () => {
    const folder = await tempFolder()
    const ipfs = await startNode(folder)
    const { root, blocks, leaves } = tree('file', 200)
    await ipfs.blockPut(stream(leaves.slice(0, 20)))
    const { members, sent } = membersWith(blocks)
    const pull = vi.spyOn(members, 'pull')
    let progress = {}
    await ipfs.pin(pinOf(root), { members, onProgress: (now) => (progress = now) })
    expect(sent.toSorted()).toEqual([root, ...leaves.slice(20).map(({ cid }) => cid)].sort())
    expect(progress).toEqual({ blocks: 201, bytes: blocks.reduce((sum, { data }) => sum + data.length, 0) })
    expect(await ipfs.readBack(pinOf(root), { isWhole: true })).toMatchObject({ blocks: 201, bad: 0 })
    const pack = await readFile(join(folder, 'repo/packs/00000001.pack'), 'latin1')
    const stored = [...pack.matchAll(/file leaf (\d+)/g)].map(([, number]) => Number(number))
    expect(stored).toHaveLength(leaves.length)
    const pieces = stored.filter((number, i) => stored[i - 1] !== number - 1)
    expect(pieces.length).toBeLessThanOrEqual(pull.mock.calls.length)
  })

  it('frees each pulled block once it is stored', async () => {
    const ipfs = await startNode(await tempFolder())
    const { root, blocks } = tree('freed'.padEnd(40_000), 20)
    const { members } = membersWith(blocks)
    const buffers: Buffer[] = []
    const pull: ReadAhead['pull'] = async (...args) =>
      (await members.pull(...args)).map((data) => {
        if (data === undefined || data.length < 40_000) return data
        const buffer = allocateBuffer(data.length).fill(data)
        buffers.push(buffer)
        return buffer
      })
    await ipfs.pin(pinOf(root), { members: { ...members, pull } })
    expect(buffers.map(({ length }) => length)).toEqual(Array(20).fill(0))
    expect(await ipfs.readBack(pinOf(root), { isWhole: true })).toMatchObject({ blocks: 21, bad: 0 })
  })

  it('stores no run that arrives after the pin has ended', async () => {
    const ipfs = await startNode(await tempFolder())
    const late = rawBlock('late')
    const [ended, arrival] = [new AbortController(), Promise.withResolvers<BlockRun>()]
    const pull = () => {
      ended.abort()
      setImmediate(arrival.resolve, [late.data])
      return arrival.promise
    }
    const members = { pull, allow: () => 0 }
    await expect(ipfs.pin(pinOf(late.cid), { members, signal: ended.signal })).rejects.toThrow()
    await ipfs.blockPut(stream([rawBlock('later')]))
    expect(await ipfs.blockSizes([late.cid])).toEqual([undefined])
  })

  it('pulls the leaves again whose pack has been deleted', async () => {
    const folder = await tempFolder()
    const { root, blocks, leaves } = tree('lost', 20)
    const before = await startNode(folder)
    await before.blockPut(stream(leaves))
    await before.stop()
    const ipfs = await startNode(folder)
    await ipfs.blockPut(stream(blocks.slice(-1)))
    ipfs.onBadBlock(() => {})
    await rm(join(folder, 'repo/packs/00000001.pack'))
    await ipfs.pin(pinOf(root), { members: membersWith(blocks).members })
    expect(await ipfs.readBack(pinOf(root), { isWhole: true })).toMatchObject({ blocks: 21, bad: 0 })
  })

  it('pulls the blocks of seven versions once, if they are pinned at the same time', async () => {
    const ipfs = await startNode(await tempFolder())
    const shared = tree('shared', 300)
    const changes = Array.from({ length: 7 }, (_, i) => rawBlock(`night ${i}`))
    const versions = changes.map((change) => node({ change, rest: shared.blocks.at(-1) ?? change }))
    const blocks = [...shared.blocks, ...changes, ...versions]
    const { members, sent } = membersWith(blocks)
    await Promise.all(versions.map(({ cid }) => ipfs.pin(pinOf(cid), { members })))
    expect(sent.toSorted()).toEqual(blocks.map(({ cid }) => cid).sort())
  })

  it('makes a pull urgent that another version waits for', async () => {
    const ipfs = await startNode(await tempFolder())
    // After so large a block, each of the others is pulled alone.
    const [large, next, shared] = [rawBlock('large'.padEnd(1 << 20)), rawBlock('next'), rawBlock('shared')]
    const root = node({ large, next, shared })
    const { members } = membersWith([root, large, next, shared])
    const stalled = new Map<string, PullRequest>()
    const thawed = Promise.withResolvers<void>()
    const pull: ReadAhead['pull'] = async ([cid = ''], request) => {
      if (cid === next.cid || cid === shared.cid) {
        stalled.set(cid, request)
        await thawed.promise
      }
      return members.pull([cid], request)
    }
    const pin = (cid: string) => ipfs.pin(pinOf(cid), { members: { ...members, pull } })
    const pins = [pin(root.cid)]
    const ahead = await vi.waitUntil(() => stalled.get(shared.cid), { timeout: 20_000 })
    expect(ahead.isNeeded).toBe(false)
    pins.push(pin(shared.cid))
    await vi.waitUntil(() => ahead.isNeeded, { timeout: 20_000 })
    thawed.resolve()
    await Promise.all(pins)
  })

  it('fetches from other nodes what no member supplies', async () => {
    const [ipfs, other] = [await startNode(await tempFolder()), await startNode(await tempFolder())]
    const { root, blocks } = tree('partly held', 100)
    // Only the members have the first leaves.
    await other.blockPut(stream(blocks.slice(60)))
    await ipfs.connectSwarms((await other.id()).addresses)
    await ipfs.pin(pinOf(root), { members: membersWith(blocks.toSpliced(60, 1)).members })
    expect(await ipfs.readBack(pinOf(root), { isWhole: true })).toMatchObject({ blocks: 101, bad: 0 })
  })

  it('asks only the members if it is offline', async () => {
    const ipfs = await startNode(await tempFolder())
    const { root, blocks } = tree('offline')
    const pin = (held: readonly Block[]) =>
      ipfs.pin(pinOf(root), { isOffline: true, members: membersWith(held).members })
    await expect(pin(blocks.slice(1))).rejects.toMatchObject({ code: 'CONTENT_NOT_HERE' })
    await pin(blocks)
    expect(await ipfs.readBack(pinOf(root), { isWhole: true })).toMatchObject({ blocks: 4, bad: 0 })
  })

  it('is not made if the pulled blocks do not fit', async () => {
    const ipfs = await startNode(await tempFolder(), { storage_max: '6kB' })
    const { root, blocks } = tree('too large'.padEnd(100), 80)
    const pinning = ipfs.pin(pinOf(root), { members: membersWith(blocks).members })
    await expect(pinning).rejects.toMatchObject({ code: 'IPFS_NO_SPACE' })
    expect(await ipfs.pinLsCid(pinOf(root))).toBe(IpfsPinStatus.unpinned)
  })
})
