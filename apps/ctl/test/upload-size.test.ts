import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ignoresOf } from '../src/ignore-rules.ts'
import { sizeHintOf } from '../src/upload-size.ts'

it('the size hint of an add counts the files that are uploaded, unless they are small', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'upload-size-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await mkdir(join(folder, 'sub'))
  const files = { large: 1_000_000, 'sub/small': 7, '.hidden': 100, 'ignored.log': 1_000 }
  for (const [name, bytes] of Object.entries(files)) await writeFile(join(folder, name), Buffer.alloc(bytes))
  await symlink('large', join(folder, 'link'))
  const options = { recursive: true, hidden: false, ignores: ignoresOf(undefined, ['*.log']) }
  expect(await sizeHintOf([`${folder}/`, 'http://127.0.0.1:1/file'], options)).toBe(1_000_007)
  expect(await sizeHintOf([join(folder, 'sub')], options)).toBeUndefined()
})
