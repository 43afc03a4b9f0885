import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { measureDisk } from '@cluster/runtime/files'
import { expect, it, onTestFinished, vi } from 'vitest'

it('measures a disk in units of frsize, which on virtiofs is not bsize', async () => {
  const counts = { ...(await fs.statfs(tmpdir())), blocks: 100, bfree: 20, bavail: 10 }
  const spy = vi.spyOn(fs, 'statfs').mockResolvedValue({ ...counts, bsize: 2 ** 20, frsize: 4_096 })
  syncBuiltinESMExports()
  onTestFinished(() => {
    spy.mockRestore()
    syncBuiltinESMExports()
  })
  expect(await measureDisk(tmpdir())).toEqual({ total: 409_600, free: 40_960 })
})
