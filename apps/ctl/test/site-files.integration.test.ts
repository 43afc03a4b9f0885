import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { needs } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ignoreRulesOf } from '../src/ignore-rules.ts'
import { type SiteFiles, siteFiles } from '../src/publish/site-files.ts'

const PLAIN = { hidden: false, ignores: ignoreRulesOf([], []).ignores }

function folderWith(...files: string[]): string {
  const root = mkdtempSync(join(tmpdir(), 'ctl-site-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), file)
  }
  return root
}

function linked(root: string, links: Record<string, string>): string {
  for (const [path, target] of Object.entries(links)) symlinkSync(target, join(root, path))
  return root
}

const ignoring = (...rules: string[]) => ({
  ...PLAIN,
  ignores: ignoreRulesOf(
    rules.map((text) => ({ text })),
    [],
  ).ignores,
})

async function contentsOf(site: SiteFiles) {
  const contents: Record<string, string> = {}
  for await (const source of site.sources())
    if (source.type === 'file')
      contents[source.path.replace(/^.*?\//, '')] = Buffer.concat(await Array.fromAsync(source.content)).toString()
  return contents
}

async function published(given: string, options = PLAIN) {
  const site = siteFiles(given, options)
  return { files: Object.keys(await contentsOf(site)), notes: site.notes }
}

const FILES = ['.git/config', '.env', 'a/.env.local', 'a/.ENV', '.htaccess', '.well-known/security.txt', 'index.html']

it('of the hidden entries, only .well-known is published by default', async () => {
  expect(await published(folderWith(...FILES))).toEqual({
    files: ['.well-known/security.txt', 'index.html'],
    notes: [
      expect.stringContaining('--hidden to publish ".htaccess"'),
      expect.stringContaining('secrets: ".env", ".git", "a/.ENV", "a/.env.local"'),
    ],
  })
})

it('.git and .env are never published', async () => {
  const root = folderWith(...FILES)
  const { files } = await published(root, { ...PLAIN, hidden: true })
  expect(files).toEqual(['.htaccess', '.well-known/security.txt', 'index.html'])
  for (const name of ['.git/', '.git/config', '.env'])
    expect(() => siteFiles(join(root, name), { ...PLAIN, hidden: true })).toThrow('never published')
})

it.each(['.output', '.output/', '.output/.', 'link', 'link/'])('%s stands for the directory', async (given) => {
  const root = folderWith('.output/index.html')
  symlinkSync('.output', join(root, 'link'))
  expect((await published(`${root}/${given}`)).files).toEqual(['index.html'])
})

it.each(['.ssh', '.ssh/id', '.npmrc', '.config/gh', 'link', 'link/id'])('%s needs --hidden', async (given) => {
  const root = linked(folderWith('.ssh/id', '.npmrc', '.config/gh/hosts.yml'), { link: '.ssh' })
  expect(() => siteFiles(join(root, given), PLAIN)).toThrow('publish it with --hidden')
  expect((await published(join(root, given), { ...PLAIN, hidden: true })).files).toHaveLength(1)
})

it.each([
  ['.output/public', 'index.html'],
  ['docs/.vitepress/dist', '404.html'],
  ['.well-known', 'security.txt'],
])('%s with %s needs no consent', async (directory, file) => {
  const root = folderWith(`${directory}/${file}`, `${directory}/.npmrc`)
  expect((await published(join(root, directory))).files).toEqual([file])
})

it('a hidden directory counts unless it is above the working directory', () => {
  const root = realpathSync(folderWith('.ci/job/a.pdf'))
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(join(root, '.ci/job'))
  onTestFinished(() => cwd.mockRestore())
  expect(siteFiles(join(root, '.ci/job/a.pdf'), PLAIN).bytes).toBe(13)
  expect(() => siteFiles(join(root, '.ci'), PLAIN)).toThrow('--hidden')
  cwd.mockReturnValue(join(root, '.ci'))
  expect(() => siteFiles(join(root, '.ci/job/a.pdf'), PLAIN)).toThrow('--hidden')
})

it('only a directory can lack an index.html, also because of a rule', () => {
  const root = folderWith('site/index.html', 'site/a.css', 'a.pdf')
  const lacks = (path: string, ...rules: string[]) =>
    siteFiles(join(root, path), ignoring(...rules))
      .notes.join()
      .includes('no index.html')
  expect([lacks('site'), lacks('a.pdf'), lacks('.'), lacks('site', '*.html')]).toEqual([false, false, true, true])
})

it('a _redirects file that the gateway would reject is refused, unless it is ignored', () => {
  const root = folderWith('index.html')
  writeFileSync(join(root, '_redirects'), '/* /index.html 200\n')
  expect(() => siteFiles(root, PLAIN)).not.toThrow()
  truncateSync(join(root, '_redirects'), 1_000_000)
  expect(() => siteFiles(root, PLAIN)).toThrow('"_redirects" is invalid')
  expect(() =>
    siteFiles(root, { ...PLAIN, ignores: ignoreRulesOf([{ text: '/_redirects' }], []).ignores }),
  ).not.toThrow()
})

it('unsupported rules are named, also behind a link', () => {
  const root = linked(folderWith('index.html'), { _redirects: 'rules' })
  writeFileSync(join(root, 'rules'), '/a /b\n/api/* https://example.org/:splat 200\n')
  writeFileSync(join(root, '_headers'), '/*\n  Content-Length: 1\n')
  expect(siteFiles(root, PLAIN).notes.join()).toMatch(/_redirects: line 2.*_headers: line 2/)
})

it.each(['/*', 'misspelled/*'])('a password for %s is refused, unless it is in a comment', (path) => {
  const root = folderWith('index.html')
  writeFileSync(join(root, '_headers'), `${path}\n  Basic-Auth: user:secret\n`)
  expect(() => siteFiles(root, PLAIN)).toThrow('without a password')
  writeFileSync(join(root, '_headers'), `${path}\n  # Basic-Auth: user:secret\n`)
  expect(() => siteFiles(root, PLAIN)).not.toThrow()
})

it.each([
  ['/old https://example.org 200!', 'old.html'],
  ['/old/ /new 3001!', 'old/index.html'],
  ['https://example.org/ /login 302 Role=admin', 'index.html'],
  ['/admin/* 200 Role=admin', 'admin/a.pdf'],
])('the rule %s is refused while %s would be served instead', (rule, file) => {
  const root = folderWith('a.css', file)
  writeFileSync(join(root, '_redirects'), `/new /other 301\n${rule}\n`)
  expect(() => siteFiles(root, PLAIN)).toThrow(`"${file}" would be served despite line 2`)
  expect(siteFiles(root, ignoring(`/${file}`)).notes.join()).toContain('_redirects: line 2')
})

function siteWith(files: Record<string, string | Uint8Array>): SiteFiles {
  const root = folderWith(...Object.keys(files))
  for (const [path, content] of Object.entries(files)) writeFileSync(join(root, path), content)
  return siteFiles(root, PLAIN)
}

it('rules that work on a site get no warning, except for the URL of a CID', () => {
  const _redirects = '# note\rhttps://a.example/* https://b.example/:splat 301!\r/draft 404!\r/* /200.html 200 # app'
  const { notes, siteOnly, hiddenByRules } = siteWith({
    '200.html': 'app',
    'draft.html': 'draft',
    'a.js.gz': gzipSync('a'),
    _redirects: Buffer.from(`\ufeff${_redirects}`, 'utf16le'),
    _headers: '/*.gz\n Content-Encoding: gzip',
  })
  expect(notes).toEqual([])
  expect(siteOnly.join()).toMatch(/no rule applies.*line 2/)
  expect(hiddenByRules).toEqual(['draft.html'])
})

it.each<[string, string | Uint8Array, string]>([
  ['_redirects', '../_redirects', 'line 1: '],
  ['_headers', '[[headers]]', 'line 1: a line must be a path'],
  ['_headers', gzipSync('/*'), 'compressed'],
  ['_redirects', Buffer.of(0xff, 0xfe, 0, 0, 47, 0, 0, 0), 'the text is not UTF-8'],
  ['_redirects', Buffer.from('/café /b', 'latin1'), 'line 1: the text is not UTF-8'],
  ['_redirects/rules', '/a /b', '_redirects is a directory'],
  ['_headers.txt', '/*', 'the rules in "_headers.txt" do not apply'],
  ['public/_redirects', '/a /b', 'the rules in "public/_redirects" do not apply'],
  ['netlify.toml', '[build]\n[[headers]]', 'Fix: write them in _headers'],
  ['_worker.js/index.js', 'code', '_worker.js does not run'],
  ['_redirects', '/ /en 302', 'line 1: the file "index.html" is served instead'],
  ['_redirects', '/* / 200\n/a /b', 'line 2: the rule never applies'],
  ['_redirects', '/* /app.html 200', 'the site has no such file'],
  ['_redirects', '/a/* /.netlify/functions/:splat 200', 'a function or a service of Netlify'],
  ['_redirects', '/a /nz 302 Country=nz', 'does not locate visitors'],
  ['_redirects', '/a/* /b/*', 'write :splat'],
  ['_redirects', '/a#b /c', 'has a fragment'],
  ['_headers', '/*\n Content-Encoding: br', 'not stored as br, such as "index.html"'],
  ['_headers', '/*\n Content-Security-Policy: a\n/*.html\n Content-Security-Policy: b', 'browsers enforce them all'],
])('%s with %j is named once', (path, content, warning) => {
  expect(siteWith({ 'index.html': 'home', [path]: content }).notes).toEqual([expect.stringContaining(warning)])
})

it('a redirect with a wildcard is named if files go before it, unlike a fallback', () => {
  const _redirects = '/members/* /login 302\n/de/* /de/404.html 404'
  const { notes } = siteWith({ 'index.html': 'home', 'members/a.html': 'a', 'de/404.html': 'weg', _redirects })
  expect(notes).toEqual([expect.stringContaining('line 1: the file "members/a.html" is served instead')])
})

it('the rules in a netlify.toml next to the directory are named', () => {
  const root = folderWith('dist/index.html')
  writeFileSync(join(root, 'netlify.toml'), '[[redirects]]')
  expect(siteFiles(join(root, 'dist'), PLAIN).notes).toEqual([expect.stringContaining('write them in _redirects')])
})

it('links inside the directory become copies of their targets', async () => {
  const root = folderWith('v2/a.html')
  linked(root, { latest: 'v2', stable: 'latest', 'index.html': 'stable/a.html', absolute: join(root, 'v2/a.html') })
  const site = siteFiles(root, PLAIN)
  const paths = ['absolute', 'index.html', 'latest/a.html', 'stable/a.html', 'v2/a.html']
  expect(Object.entries(await contentsOf(site))).toEqual(paths.map((path) => [path, 'v2/a.html']))
  expect(site).toMatchObject({ bytes: 45, notes: [] })
})

it('a linked directory omits what is left out under either of its names', async () => {
  const root = linked(folderWith('v2/a', 'v2/b', 'v2/draft', 'v2/.env', 'v2/.notes'), { latest: 'v2' })
  expect((await published(root, ignoring('/v2/draft', '/latest/b'))).files).toEqual(['latest/a', 'v2/a', 'v2/b'])
})

it.each([
  ['../site-2/secret', 'outside the directory'],
  ['..', 'outside the directory'],
  ['.env', 'not published'],
  ['.git/config', 'not published'],
  ['.htaccess', 'not published'],
  ['drafts/a', 'not published'],
  ['missing', 'does not exist'],
  ['link', 'it loops'],
  ['.', 'leads back'],
])('a link to %s is refused by name, unless it is ignored', (target, why) => {
  const parent = folderWith('site-2/secret', 'site/drafts/a', ...FILES.map((file) => `site/${file}`))
  const root = linked(join(parent, 'site'), { link: target })
  expect(() => siteFiles(root, ignoring('drafts/'))).toThrow(new RegExp(`"link" .*${why}`))
  expect(() => siteFiles(root, ignoring('/link'))).not.toThrow()
})

it('one error names all entries that cannot be published', () => {
  const root = linked(folderWith('a/file', 'b/file'), { 'a/next': '../b', 'b/next': '../a' })
  execFileSync('mkfifo', [join(root, 'pipe')])
  expect(() => siteFiles(root, PLAIN)).toThrow(/"pipe" is a pipe.*"b\/next" links.*"a\/next" links/)
})

it.each([
  [30, 1],
  [8, 2 ** 24],
])('links that double %i times a file of %i bytes are refused', (levels, size) => {
  const root = folderWith('0/file')
  truncateSync(join(root, '0/file'), size)
  for (let level = 1; level <= levels; level++) {
    mkdirSync(join(root, `${level}`))
    linked(join(root, `${level}`), { a: `../${level - 1}`, b: `../${level - 1}` })
  }
  expect(() => siteFiles(root, PLAIN)).toThrow('times as large')
})

it('a path that is too deep for the gateway is refused', () => {
  expect(() => siteFiles(folderWith(`${'a/'.repeat(255)}file`), PLAIN)).not.toThrow()
  expect(() => siteFiles(folderWith(`${'a/'.repeat(256)}file`), PLAIN)).toThrow('256 levels')
})

it('a name that is not UTF-8 gets a warning', needs('Linux', process.platform === 'linux'), async () => {
  const root = folderWith('index.html')
  writeFileSync(Buffer.from(`${root}/caf\xe9`, 'latin1'), 'menu')
  expect((await published(root)).notes).toEqual([expect.stringMatching(/not UTF-8.*"caf/)])
})

it('a link that appears after the check is not followed', async () => {
  const root = folderWith('a/config', '.git/config')
  const site = siteFiles(root, PLAIN)
  rmSync(join(root, 'a'), { recursive: true })
  linked(root, { a: '.git' })
  await expect(contentsOf(site)).rejects.toThrow('was replaced')
})
