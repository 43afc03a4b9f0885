import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { lockFolder } from '../src/lock.ts'

// This is not a unit test, because those share their modules, and the mock would miss one that is already loaded.
vi.mock(import('node:fs'), async (original) => ({
  ...(await original()),
  accessSync: () => {
    throw Object.assign(new Error('read-only file system'), { code: 'EROFS' })
  },
}))

it('the directory lock names a read-only file system, on which no change of permissions helps', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lock-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  await expect(lockFolder(folder)).rejects.toMatchObject({ fix: expect.stringContaining('remount') })
})
