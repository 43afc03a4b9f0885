import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'

// Building and packing take minutes and are tested separately.
vi.mock('node:child_process', () => ({ execFileSync: () => '' }))
vi.mock('./platforms.ts', () => ({ PLATFORMS: { 'linux-x64': {} }, isPlatform: () => true, installNodes: () => {} }))
vi.mock('./packages.ts', () => ({ packPackages: (_: string, to: string) => writeFile(join(to, 'package.tgz'), 'new') }))
vi.mock('./archive.ts', () => ({ makeArchive: (_: string, to: string) => writeFile(join(to, 'new.tar.gz'), 'new') }))

it('a release replaces only its own files in --folder, and lists only their checksums', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'release-folder-'))
  const { argv } = process
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  onTestFinished(async () => {
    process.argv = argv
    log.mockRestore()
    await rm(folder, { recursive: true })
  })
  for (const name of ['notes.md', 'old.tar.gz', 'package.tgz']) await writeFile(join(folder, name), 'old')
  process.argv = [...argv.slice(0, 2), '--folder', folder]
  await import('./main.ts')
  const names = await readdir(folder)
  const texts = await Promise.all(names.map(async (name) => [name, await readFile(join(folder, name), 'utf8')]))
  expect(Object.fromEntries(texts)).toEqual({
    'notes.md': 'old',
    'old.tar.gz': 'old',
    'package.tgz': 'new',
    'new.tar.gz': 'new',
    SHA256SUMS: expect.stringMatching(/^\w{64} {2}new\.tar\.gz\n\w{64} {2}package\.tgz\n$/),
  })
})
