import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ignoresOf } from '../src/ignore-rules.ts'
import { sizeHintOf, totalSizeOf } from '../src/upload-size.ts'

it('the size hint and the total of an add count the files that are uploaded', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'upload-size-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await mkdir(join(folder, 'sub'))
  const files = { large: 1_000_000, 'sub/small': 7, '.hidden': 100, 'ignored.log': 1_000 }
  for (const [name, bytes] of Object.entries(files)) await writeFile(join(folder, name), Buffer.alloc(bytes))
  await symlink('large', join(folder, 'link'))
  const options = { recursive: true, hidden: false, ignores: ignoresOf(undefined, ['*.log']) }
  expect(await sizeHintOf([`${folder}/`, 'http://127.0.0.1:1/file'], options)).toBe(1_000_007)
  expect(await sizeHintOf([join(folder, 'sub')], options)).toBeUndefined()
  const { signal } = new AbortController()
  expect(await totalSizeOf([folder, join(folder, '.hidden')], options, signal)).toBe(1_000_107)
  expect(await totalSizeOf([folder, 'http://127.0.0.1:1/file'], options, signal)).toBeUndefined()
  expect(await totalSizeOf([folder], options, AbortSignal.abort())).toBeUndefined()
})
