import { hash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterEach, expect, it, vi } from 'vitest'
import { cacheFolder, FileCache } from '../src/add/file-cache.ts'

afterEach(() => void vi.unstubAllEnvs())

it.each([
  ['1.3.0 has cached, which may be malformed', 1],
  ['2.0.0 has cached, whose modes may be the masks of ACLs', 2],
])('does not reuse the DAGs that %s', async (_, format) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'file-cache-'))
  vi.stubEnv('XDG_CACHE_HOME', folder.path)
  mkdirSync(cacheFolder(), { recursive: true })
  const name = hash('sha256', JSON.stringify([format, 'photos'])).slice(0, 32)
  writeFileSync(join(cacheFolder(), name), gzipSync(`QmRoot\n${'0'.repeat(32)} QmFile 2200524532\n`))
  expect(new FileCache('photos')).toMatchObject({ root: undefined, isEmpty: true })
})
