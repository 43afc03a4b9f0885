import { chmodSync, linkSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createImporter } from '@cluster/importer'
import type { AddSource } from '@cluster/interface'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { FileCache } from '../src/add/file-cache.ts'
import { LiveSources } from '../src/add/live-sources.ts'

const FILES = ['a/x/1', 'a/x/2', 'a/y/1', 'a/y/deep/1', 'b/1', 'b/z/1']
let home: string
const at = (path = '') => join(home, 'docs', path)

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'unchanged-'))
  for (const path of FILES) {
    mkdirSync(dirname(at(path)), { recursive: true })
    writeFileSync(at(path), path)
  }
  vi.stubEnv('XDG_CACHE_HOME', join(home, 'cache'))
  vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000)
})
afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  rmSync(home, { recursive: true })
})

interface Night {
  readonly quieter?: boolean
  readonly isIncremental?: boolean
  readonly ignored?: string
  readonly afterScan?: () => void
}

async function upload(cache: FileCache | undefined, { quieter = true, isIncremental = true, ...night }: Night) {
  const sideFiles = { isWrapped: false }
  const ignores = (path: string) => path === night.ignored
  const preserved = { 'preserve-mode': true, 'preserve-mtime': true }
  const live = new LiveSources([at()], { recursive: true, hidden: true, ignores, quieter, sideFiles, ...preserved })
  live.scan()
  if (cache) night.afterScan?.()
  const [named, read]: [string[], string[]] = [[], []]
  async function* watched(sources: AsyncIterable<AddSource>) {
    for await (const source of sources) {
      const path = source.path.slice('docs/'.length)
      if (path !== '') named.push(path)
      if (source.type === 'file' && !source.stored) read.push(path)
      yield source
    }
  }
  const sink = { async put() {}, async emit() {}, ...(isIncremental && { link() {} }) }
  const [root] = await createImporter({ preserveMode: true, preserveMtime: true })(watched(live.read(cache)), sink)
  await cache?.save(root?.cid ?? '', 0, 0)
  return { cid: root?.cid, named, read }
}

/** Returns the entries that the upload has named, and the files that it has read. It must equal one without a cache. */
async function night(options: Night = {}) {
  const { cid, ...cost } = await upload(new FileCache('test'), options)
  expect(cid).toBe((await upload(undefined, options)).cid)
  return cost
}

it('names only the entries of changed directories, and remembers the files of the others', async () => {
  await night()
  for (const _ of [1, 2]) expect(await night()).toEqual({ named: ['a', 'b'], read: [] })
  writeFileSync(at('a/x/1'), 'changed')
  expect(await night()).toEqual({ named: ['a', 'a/x', 'a/x/1', 'a/x/2', 'a/y', 'b'], read: ['a/x/1'] })
  writeFileSync(at('a/y/1'), 'changed')
  expect(await night()).toEqual({ named: ['a', 'a/x', 'a/y', 'a/y/1', 'a/y/deep', 'b'], read: ['a/y/1'] })
})

it.each<[string, () => void, Night?]>([
  ['a new file', () => writeFileSync(at('a/y/deep/2'), '')],
  ['a removed file', () => rmSync(at('a/y/deep/1'))],
  ['a renamed file', () => renameSync(at('a/x/1'), at('a/x/3'))],
  ['the mode of a directory', () => chmodSync(at('a/y/deep'), 0o700)],
  ['a new symbolic link', () => symlinkSync('1', at('b/z/link'))],
  ['a hard link into an unchanged directory', () => linkSync(at('a/y/deep/1'), at('b/z/2'))],
  ['a new rule', () => {}, { ignored: 'a/y/deep/1' }],
])('notices %s', async (_, change, options) => {
  await night()
  change()
  await night(options)
  expect((await night(options)).read.filter((path) => !path.includes('.ipfs-cluster'))).toEqual([])
  await night()
})

it('keeps a hard link whose first entry is unchanged', async () => {
  linkSync(at('a/y/deep/1'), at('b/z/2'))
  await night()
  writeFileSync(at('b/z/1'), 'changed')
  expect((await night()).named).toEqual(expect.not.arrayContaining(['a/x/1']))
})

it('remembers a directory as it was read, not as it was scanned', async () => {
  await night({ afterScan: () => writeFileSync(at('a/x/1'), 'changed') })
  expect(await night()).toEqual({ named: ['a', 'b'], read: [] })
})

it('does not remember a directory with a file that could still change unnoticed', async () => {
  vi.spyOn(Date, 'now').mockReturnValue(0)
  await night()
  expect((await night()).read).toEqual(FILES)
})

it.each<[string, Night]>([
  ['prints each of them', { quieter: false }],
  ['cannot link', { isIncremental: false }],
])('names all entries if the upload %s', async (_, options) => {
  await night()
  expect((await night(options)).named).toEqual(expect.arrayContaining(FILES))
})
