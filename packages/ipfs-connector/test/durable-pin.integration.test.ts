import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { keyOf } from '@cluster/connector-kit'
import { pinOf } from '@cluster/interface'
import { rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { eventually } from '@cluster/testkit'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Repo, type RepoOptions } from '../src/embedded/repo.ts'
import { Database } from '../src/embedded/store/database.ts'
import { headerBytesOf } from '../src/embedded/store/pack-format.ts'
import { packBytes, sizesIn, spyOnFiles, startNode, stored, tempFolder } from './nodes.ts'

const open = async (options?: RepoOptions) => {
  const folder = join(await tempFolder(), 'repo')
  const damages: string[] = []
  const repo = await Repo.open(folder, Number.MAX_SAFE_INTEGER, (why) => damages.push(why), options)
  onTestFinished(() => repo.close())
  return { folder, repo, damages, sync: await spyOnFiles('datasync') }
}

const [A, B, C] = [stored(rawBlock('a')), stored(rawBlock('bb')), stored(rawBlock('cccc'))]
const EIO = Object.assign(new Error('i/o error'), { code: 'EIO' })

/** Holds up the next call of a spied method until `resume`, which can make it fail instead. */
function holdNext(spy: Awaited<ReturnType<typeof spyOnFiles>>) {
  const [reached, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<Error | undefined>()]
  spy.mockImplementationOnce(async function (this: unknown, ...args: unknown[]) {
    reached.resolve()
    const err = await resumed.promise
    if (err !== undefined) throw err
    return Reflect.apply(spy, this, args)
  })
  onTestFinished(() => resumed.resolve(undefined))
  return { reached: reached.promise, resume: (err?: Error) => resumed.resolve(err) }
}

it('writes a pin only after fsyncing the pack that holds its blocks', async () => {
  const { repo, sync } = await open()
  const pinnedAtSync: boolean[] = []
  for (const { cid, data } of ['a', 'b'].map(rawBlock)) {
    sync.mockImplementation(async () => pinnedAtSync.push((await repo.pin(cid)) !== undefined))
    await repo.put([{ key: keyOf(CID.parse(cid)), data }])
    await repo.putPin(cid, -1)
    // Pinning again must not fsync the pack, since no block was stored in between.
    await repo.putPin(cid, -1)
  }
  expect(pinnedAtSync).toEqual([false, false])
})

it('makes blocks durable when they are accepted, not only when they are pinned', async () => {
  const { sync } = await open()
  const node = await startNode(await tempFolder())
  const block = rawBlock('a')
  await node.blockPut(stream([block]))
  expect(sync).toHaveBeenCalledOnce()
  await node.pin(pinOf(block.cid))
  expect(sync).toHaveBeenCalledOnce()
})

it('does not write a pin that is aborted during the fsync', async () => {
  const { repo, sync } = await open()
  await repo.put([stored(rawBlock('a'))])
  const controller = new AbortController()
  sync.mockImplementation(async () => controller.abort(new RangeError('unpinned')))
  await expect(repo.putPin('a', -1, controller.signal)).rejects.toThrow('unpinned')
  expect(await repo.pin('a')).toBeUndefined()
})

it('acknowledges no block and no pin whose data a failed fsync has lost, although the next fsync succeeds', async () => {
  const { repo, sync } = await open()
  const [kept, lost] = [stored(rawBlock('kept')), stored(rawBlock('lost block'))]
  await repo.put([kept])
  await repo.sync()
  const { outset } = repo
  await repo.put([lost])
  sync.mockRejectedValueOnce(Object.assign(new Error('i/o error'), { code: 'EIO' }))
  for (const call of [() => repo.sync(), () => repo.sync(outset), () => repo.putPin('a', -1, undefined, outset)]) {
    await expect(call()).rejects.toMatchObject({ code: 'IPFS_READ_ONLY' })
  }
  expect([await sizesIn(repo, [kept.key, lost.key]), repo.size, await repo.pin('a')]).toEqual([
    [4, undefined],
    4,
    undefined,
  ])
  await repo.put([lost])
  await repo.putPin('a', -1)
  expect(await repo.get(lost.key)).toBeDefined()
})

it('appends during an fsync, and acknowledges those blocks only after the next one', async () => {
  const { repo, sync } = await open()
  await repo.put([A])
  const first = holdNext(sync)
  const pinned = repo.putPin('a', -1)
  await first.reached
  await repo.put([B])
  expect([await sizesIn(repo, [A.key, B.key]), repo.size]).toEqual([[1, 2], 3])
  const fsyncs: number[] = []
  sync.mockImplementation(async () => fsyncs.push(repo.size))
  const synced = repo.sync().then(() => [...fsyncs])
  first.resume()
  await pinned
  expect(await synced).toEqual([3, 3])
})

it('appends during a write of the index, and lets the waiting pins share an fsync and a write', async () => {
  const { repo, sync } = await open()
  await repo.put([A])
  const database: { write(...args: unknown[]): unknown } = Database.prototype
  using write = vi.spyOn(database, 'write')
  const held = holdNext(write)
  const pins = [repo.putPin('a', -1)]
  await held.reached
  for (const block of [B, C]) {
    await repo.put([block])
    pins.push(repo.putPin(block.key, -1))
  }
  held.resume()
  sync.mockClear()
  await Promise.all(pins)
  // The spy also counts the call that was held up.
  expect([sync.mock.calls.length, write.mock.calls.length - 1]).toEqual([1, 2])
})

it.each(['has ended', 'is writing', 'is comparing'])('a failed fsync also loses a put that %s', async (state) => {
  const { folder, repo, damages, sync } = await open()
  await repo.put([A])
  await repo.sync()
  const { outset } = repo
  await repo.put([B])
  const fsync = holdNext(sync)
  const synced = Promise.allSettled([repo.sync()])
  await fsync.reached
  const step = holdNext(await spyOnFiles(state === 'is comparing' ? 'read' : 'writev'))
  const put = repo.put([B, C].slice(state === 'is comparing' ? 0 : 1))
  const stored = Promise.allSettled([put])
  await step.reached
  if (state === 'has ended') {
    step.resume()
    await put
  }
  fsync.resume(EIO)
  await eventually(() => repo.outset.lastLoss !== undefined)
  if (state === 'is comparing') await synced
  step.resume()
  const statuses = [...(await synced), ...(await stored)].map(({ status }) => status)
  expect(statuses).toEqual(['rejected', state === 'has ended' ? 'fulfilled' : 'rejected'])
  await expect(repo.sync(outset)).rejects.toMatchObject({ code: 'IPFS_READ_ONLY' })
  expect([await sizesIn(repo, [A.key, B.key, C.key]), repo.size]).toEqual([[1, undefined, undefined], 1])
  expect([await packBytes(folder), damages]).toEqual([headerBytesOf(A.key) + 1, []])
  await repo.put([B, C])
  await repo.sync()
  expect([await repo.getRun([A.key, B.key, C.key], Infinity), repo.size]).toEqual([
    [A, B, C].map(({ data }) => Buffer.from(data)),
    7,
  ])
})

it('keeps the copy that replaces a corrupt block during its fsync', async () => {
  const { folder, repo, sync } = await open()
  await repo.put([C])
  const pack = join(folder, 'packs/00000001.pack')
  sync.mockImplementationOnce(async () => {
    await writeFile(pack, (await readFile(pack)).fill(0, headerBytesOf(C.key)), { flag: 'r+' })
    await repo.put([C])
  })
  for (const cid of ['a', 'b']) {
    await repo.putPin(cid, -1)
    expect([(await repo.get(C.key))?.length, repo.size]).toEqual([4, 4])
  }
})

it('neither seals a pack nor removes a block during an fsync', async () => {
  const { repo, sync } = await open({ packBytes: 1 })
  await repo.put([A])
  const fsync = holdNext(sync)
  const calls = [repo.sync()]
  await fsync.reached
  calls.push(repo.put([B]), repo.remove([A.key]), repo.put([C]))
  expect(await sizesIn(repo, [A.key, B.key])).toEqual([1, undefined])
  fsync.resume()
  await Promise.all(calls)
  expect([await sizesIn(repo, [A.key, B.key, C.key]), repo.size]).toEqual([[undefined, 2, 4], 6])
})
