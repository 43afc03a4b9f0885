import { join } from 'node:path'
import { keyOf } from '@cluster/connector-kit'
import { rawBlock } from '@cluster/ipfs-connector/testing'
import { ClassicLevel } from 'classic-level'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished, vi } from 'vitest'
import { GarbageCollector } from '../src/embedded/garbage-collector.ts'
import { Repo } from '../src/embedded/repo.ts'
import { tempFolder } from './nodes.ts'

it.each(['while marking', 'while sweeping'])(
  'a collection that ends %s releases its repository snapshot',
  async (when) => {
    const repo = await Repo.open(join(await tempFolder(), 'repo'), Number.MAX_SAFE_INTEGER)
    onTestFinished(() => repo.close())
    await repo.put(['a', 'b'].map(rawBlock).map(({ cid, data }) => ({ key: keyOf(CID.parse(cid)), data })))
    const keys = repo.keys()
    const closed = vi.spyOn(keys, 'return')
    vi.spyOn(repo, 'keys').mockReturnValue(keys)
    if (when === 'while marking') vi.spyOn(repo, 'pins').mockThrow(new Error('damaged'))
    const collecting = new GarbageCollector(repo).collect(new AbortController().signal)
    if (when === 'while marking') await expect(collecting.next()).rejects.toThrow('damaged')
    else for await (const _ of collecting) break
    expect(closed).toHaveBeenCalledOnce()
  },
)

it('a collection loads only a few of the removed blocks into memory at a time', async () => {
  const repo = await Repo.open(join(await tempFolder(), 'repo'), Number.MAX_SAFE_INTEGER)
  onTestFinished(() => repo.close())
  const blocks = Array.from({ length: 300 }, (_, i) => rawBlock(`${i}`))
  await repo.put(blocks.map(({ cid, data }) => ({ key: keyOf(CID.parse(cid)), data })))
  const read = vi.spyOn(ClassicLevel.prototype, 'getMany')
  onTestFinished(() => read.mockRestore())
  const removed = await Array.fromAsync(new GarbageCollector(repo).collect(new AbortController().signal))
  expect(removed).toHaveLength(300)
  expect(repo.size).toBe(0)
  expect(Math.max(...read.mock.calls.map(([keys]) => keys.length))).toBeLessThanOrEqual(8)
})
