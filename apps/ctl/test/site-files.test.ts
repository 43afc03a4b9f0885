import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ignoresOf } from '../src/ignore-rules.ts'
import { siteFiles } from '../src/publish/site-files.ts'
import { sourcesOf } from '../src/sources.ts'

const PLAIN = { hidden: false, ignores: ignoresOf(undefined, []) }

function folderWith(...files: string[]): string {
  const root = mkdtempSync(join(tmpdir(), 'ctl-site-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), file)
  }
  return root
}

async function published(given: string, options = PLAIN) {
  const { path, options: optionsOf } = siteFiles(given, options)
  const skipped: string[] = []
  const sources = sourcesOf(
    [path],
    optionsOf((why) => skipped.push(why)),
  )
  const files = (await Array.fromAsync(sources)).filter(({ type }) => type === 'file')
  return { files: files.map((file) => file.path.replace(/^.*?\//, '')), skipped: skipped.sort() }
}

const FILES = ['.git/config', '.env', 'a/.env.local', 'a/.ENV', '.htaccess', '.well-known/security.txt', 'index.html']

it('of the hidden entries, only .well-known is published by default', async () => {
  expect(await published(folderWith(...FILES))).toEqual({
    files: ['.well-known/security.txt', 'index.html'],
    skipped: ['hidden', 'private', 'private', 'private', 'private'],
  })
})

it('.git and .env are never published', async () => {
  const root = folderWith(...FILES)
  const { files } = await published(root, { ...PLAIN, hidden: true })
  expect(files).toEqual(['.htaccess', '.well-known/security.txt', 'index.html'])
  for (const name of ['.git/', '.env']) expect(() => siteFiles(join(root, name), PLAIN)).toThrow('never published')
})

it.each(['.output', '.output/', '.output/.', 'link', 'link/'])('%s stands for the directory', async (given) => {
  const root = folderWith('.output/index.html')
  symlinkSync('.output', join(root, 'link'))
  expect((await published(`${root}/${given}`)).files).toEqual(['index.html'])
})

it('only a directory can lack an index.html, also because of a rule', () => {
  const root = folderWith('site/index.html', 'a.pdf')
  const lacks = (path: string, ...rules: string[]) =>
    siteFiles(join(root, path), { ...PLAIN, ignores: ignoresOf(undefined, rules) }).lacksIndex
  expect([lacks('site'), lacks('a.pdf'), lacks('.'), lacks('site', '*.html')]).toEqual([false, false, true, true])
})

it('a _redirects file that the gateway would reject is refused, unless it is ignored', () => {
  const root = folderWith('index.html')
  writeFileSync(join(root, '_redirects'), '/* /index.html 200\n')
  expect(() => siteFiles(root, PLAIN)).not.toThrow()
  writeFileSync(join(root, '_redirects'), '/* /index.html 200\n/api/* https://example.org/:splat 200\n')
  expect(() => siteFiles(root, PLAIN)).toThrow('is invalid: line 2')
  expect(() => siteFiles(root, { ...PLAIN, ignores: ignoresOf(undefined, ['/_redirects']) })).not.toThrow()
})
