import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { temporaryFolder } from './temporary-folder.ts'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
  vi.resetModules()
})

test.each([
  ['linux', 0],
  ['darwin', 1],
])('a durable write on %s needs %i extra syncs', async (platform, syncs) => {
  vi.spyOn(process, 'platform', 'get').mockReturnValue(platform as NodeJS.Platform)
  const datasync = vi.spyOn(fs, 'fdatasync')
  syncBuiltinESMExports()
  vi.resetModules()
  const { nodeFileSystem } = await import('../../src/storage/file-system.ts')
  const path = join(await temporaryFolder(), 'file')
  fs.writeFileSync(path, '')
  const file = await nodeFileSystem.open(path, 'durable')
  await file.write(Buffer.from('text'), 0)
  await file.close()
  expect(fs.readFileSync(path, 'utf8')).toBe('text')
  expect(datasync).toHaveBeenCalledTimes(syncs)
})
