import { join } from 'node:path'
import { keyOf } from '@cluster/connector-kit'
import { pinOf } from '@cluster/interface'
import { rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { spyOnFiles, startNode, stored, tempFolder } from './nodes.ts'

const open = async () => {
  const folder = await tempFolder()
  const repo = await Repo.open(join(folder, 'repo'), Number.MAX_SAFE_INTEGER)
  onTestFinished(() => repo.close())
  return { repo, sync: await spyOnFiles('datasync') }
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
  expect([await repo.sizes([kept.key, lost.key]), repo.size, await repo.pin('a')]).toEqual([
    [4, undefined],
    4,
    undefined,
  ])
  await repo.put([lost])
  await repo.putPin('a', -1)
  expect(await repo.get(lost.key)).toBeDefined()
})
