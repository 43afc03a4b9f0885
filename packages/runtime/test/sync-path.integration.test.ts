import { type FileHandle, mkdtemp, open, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { diskFailed, syncPath, writeDurably } from '@cluster/runtime/files'
import { expect, it, onTestFinished, vi } from 'vitest'

/** Returns the path of a file on a disk where the fsync of a directory, or of anything, fails. */
async function fileWhereSyncFails(code: string, of: 'directories' | 'all' = 'directories'): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'sync-'))
  await using handle = await open(folder)
  const spy = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'sync')
  spy.mockImplementation(async function (this: FileHandle) {
    if (of === 'all' || (await this.stat()).isDirectory()) throw Object.assign(new Error(code), { code })
  })
  onTestFinished(() => {
    spy.mockRestore()
    return rm(folder, { recursive: true })
  })
  return join(folder, 'file')
}

it.each(['EINVAL', 'ENOTSUP'])('writes a file where directories cannot be synced: %s', async (code) => {
  const file = await fileWhereSyncFails(code)
  await writeDurably(file, 'text')
  expect(await readFile(file, 'utf8')).toBe('text')
})

it('reports a directory whose sync has failed', async () => {
  await expect(writeDurably(await fileWhereSyncFails('EIO'), 'text')).rejects.toThrow('EIO')
})

it('reports a file that cannot be synced', async () => {
  await fileWhereSyncFails('EINVAL', 'all')
  await expect(syncPath(import.meta.filename)).rejects.toThrow('EINVAL')
})

it.each(['Invalid argument', 'Operation not supported'])("names the cause of LevelDB's %j", (text) => {
  expect(diskFailed('/state', new Error(`IO error: /state: ${text}`)).fix).toContain('sync directories')
})
