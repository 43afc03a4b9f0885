import { type FileHandle, mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { expect, it, onTestFinished, vi } from 'vitest'
import { CrdtStore } from '../src/store.ts'

it.each([
  ['darwin', 1],
  ['linux', 0],
] as const)("on %s, a write takes %i of Node's syncs besides that of LevelDB", async (platform, count) => {
  const folder = await mkdtemp(join(tmpdir(), 'drive-cache-'))
  const level = new ClassicLevel<string, Uint8Array>(folder, { valueEncoding: 'view' })
  const store = await CrdtStore.open(level)
  await using handle = await open(folder)
  const prototype: FileHandle = Object.getPrototypeOf(handle)
  const sync = vi.spyOn(prototype, 'sync')
  const spy = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform)
  onTestFinished(async () => {
    spy.mockRestore()
    sync.mockRestore()
    await level.close()
    await rm(folder, { recursive: true })
  })
  await store.markDirty()
  expect(sync).toHaveBeenCalledTimes(count)
})
