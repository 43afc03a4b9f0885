import { open as openFile } from 'node:fs/promises'
import { join } from 'node:path'
import { keyOf } from '@cluster/connector-kit'
import { pinOf } from '@cluster/interface'
import { rawBlock, stream } from '@cluster/ipfs-connector/testing'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Repo } from '../src/embedded/repo.ts'
import { startNode, tempFolder } from './nodes.ts'

const open = async () => {
  const folder = await tempFolder()
  const repo = await Repo.open(join(folder, 'repo'), Number.MAX_SAFE_INTEGER)
  onTestFinished(() => repo.close())
  await using handle = await openFile(join(folder, 'any'), 'w')
  const sync = vi.spyOn(Object.getPrototypeOf(handle), 'datasync')
  onTestFinished(() => sync.mockRestore())
  return { repo, sync }
}

it('writes a pin only after fsyncing the logs that may hold its blocks', async () => {
  const { repo, sync } = await open()
  const pinnedAtSync: boolean[] = []
  for (const { cid, data } of ['a', 'b'].map(rawBlock)) {
    sync.mockImplementation(async () => pinnedAtSync.push((await repo.pin(cid)) !== undefined))
    await repo.put([{ key: keyOf(CID.parse(cid)), data }])
    await repo.putPin(cid, -1)
    // Pinning again must not fsync the logs, since no block was stored in between.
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
  const controller = new AbortController()
  sync.mockImplementation(async () => controller.abort(new RangeError('unpinned')))
  await expect(repo.putPin('a', -1, controller.signal)).rejects.toThrow('unpinned')
  expect(await repo.pin('a')).toBeUndefined()
})
