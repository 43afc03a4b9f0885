import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ignoreRulesOf, readRules, withoutIgnored } from '../src/ignore-rules.ts'
import { sourcesOf } from '../src/sources.ts'

function ignoredBy(content: Buffer): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), 'rules-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'rules'), content)
  const { ignores } = ignoreRulesOf(readRules({ ignore: [], 'ignore-rules-path': [join(folder, 'rules')] }), [])
  return ['secret', 'a.log', 'page'].filter((path) => ignores(path))
}

it.each([
  ['UTF-16', Buffer.from('\ufeffsecret\r\n*.log\r\n', 'utf16le')],
  ['CR line ends', Buffer.from('secret\r*.log\r')],
  ['a CR inside a rule', Buffer.from('secre[\rt]\n*.log\n')],
  ['a comment in Latin-1', Buffer.from('# privé\nsecret\n*.log\n', 'latin1')],
])('reads ignore rules with %s', (_, content) => {
  expect(ignoredBy(content)).toEqual(['secret', 'a.log'])
})

it.each([
  ['Latin-1', Buffer.from('privé\n', 'latin1')],
  ['appended UTF-16', Buffer.from('secret\r\n', 'utf16le')],
])('refuses a rule in %s, which would match nothing', (_, rule) => {
  expect(() => ignoredBy(Buffer.concat([Buffer.from('*.log\n'), rule]))).toThrow('line 2 is not UTF-8')
})

const FILES = ['a/drafts/x', 'a/page', 'a/[old] *.txt', 'a/sub/drafts', 'b/drafts/x']

/** Adds two folders, with rules in which `DIR` is their parent. Returns the files that are left out, and the warnings. */
async function add(rules: readonly string[], spell = (path: string) => path, isInFiles = false) {
  const folder = mkdtempSync(join(tmpdir(), 'rules-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const file of FILES) {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), '')
  }
  symlinkSync('.', join(folder, 'alias'))
  const roots = ['a', 'b'].map((name) => join(folder, name))
  const given = rules.map((rule) => rule.replace('DIR', spell(folder)))
  const files = (isInFiles ? given : []).map((rule, i) => {
    writeFileSync(join(folder, `rules${i}`), `# a comment\n\n${rule}\n`)
    return join(folder, `rules${i}`)
  })
  const flags = { ignore: isInFiles ? [] : given, 'ignore-rules-path': files }
  const { ignores, warnings } = ignoreRulesOf(readRules(flags), roots)
  const sources = await Array.fromAsync(sourcesOf(roots, { recursive: true, hidden: false, ignores }))
  return { omitted: FILES.filter((file) => !sources.some(({ path }) => path === file)), warnings: warnings() }
}

describe('a rule on the command line', () => {
  it.each([
    ['absolute', (path: string) => path],
    ['relative', (path: string) => relative('.', path)],
    ['relative with a dot', (path: string) => `./${relative('.', path)}`],
    ['through a link', (path: string) => join(path, 'alias')],
  ])('may be a path, %s, and then leaves out only that entry', async (_, spell) => {
    for (const rule of ['DIR/a/drafts', 'DIR/a/drafts/'])
      expect(await add([rule], spell)).toEqual({ omitted: ['a/drafts/x'], warnings: [] })
  })

  it.each([
    ['a name with the characters of patterns', ['DIR/a/[old] *.txt'], ['a/[old] *.txt']],
    ['a pattern below a path', ['DIR/a/p*'], ['a/page']],
    ['an exception', ['drafts', '!DIR/a/drafts'], ['a/sub/drafts', 'b/drafts/x']],
    ['a .gitignore rule', ['/drafts'], ['a/drafts/x', 'b/drafts/x']],
  ])('may be %s', async (_, rules, omitted) => {
    expect(await add(rules)).toEqual({ omitted, warnings: [] })
  })

  it('may start with a tilde that the shell has left', async () => {
    onTestFinished(() => void vi.unstubAllEnvs())
    const atHome = (folder: string) => vi.stubEnv('HOME', folder) && '~'
    expect(await add(['DIR/a/drafts'], atHome)).toEqual({ omitted: ['a/drafts/x'], warnings: [] })
  })

  it('is reported if it is a path, and also matches other entries of that name', () => {
    const { ignores, warnings } = ignoreRulesOf([{ text: 'package.json' }], ['.'])
    expect([ignores('package.json'), warnings()]).toEqual([true, []])
    expect([ignores('sub/package.json'), warnings()]).toEqual([true, [expect.stringContaining('"./package.json"')]])
  })

  it('leaves out the argument whose path it is, unless it is a bare name', () => {
    expect(withoutIgnored(['P/a', 'P/secret', 'b'], [{ text: './P/secret/' }, { text: 'b' }])).toEqual({
      paths: ['P/a', 'b'],
      rules: [{ text: 'b' }],
    })
    expect(() => withoutIgnored(['P/a'], [{ text: 'P/a' }])).toThrow('every argument')
  })

  it('is reported if it matches nothing', async () => {
    expect(await add(['page', 'draft'])).toEqual({
      omitted: ['a/page'],
      warnings: ['warning: --ignore "draft" matches nothing'],
    })
  })
})

describe('a line of an ignore file', () => {
  const addWithFiles = (rules: readonly string[], spell?: (path: string) => string) => add(rules, spell, true)

  it.each([
    ['absolute', (path: string) => path],
    ['relative with a dot', (path: string) => `./${relative('.', path)}`],
    ['in the home directory', (path: string) => vi.stubEnv('HOME', path) && '~'],
  ])('may be a path, %s, in any of several files', async (_, spell) => {
    onTestFinished(() => void vi.unstubAllEnvs())
    expect(await addWithFiles(['DIR/a/drafts', 'DIR/a/page'], spell)).toEqual({
      omitted: ['a/drafts/x', 'a/page'],
      warnings: [],
    })
  })

  it.each([
    'DIR/a/draft',
    'DIR/c/drafts',
    '~/drafts',
    './drafts',
    '$HOME/drafts',
    'a\\drafts',
    ' page',
    '"page"',
    'page # old',
  ])('is reported with its place if %j matches nothing', async (rule) => {
    expect(await addWithFiles([rule])).toEqual({
      omitted: [],
      warnings: [expect.stringMatching(/^warning: .*rules0:3: ".*" matches nothing$/)],
    })
  })

  it('is not reported if it is an ordinary rule that matches nothing', async () => {
    const rules = ['*.log', '/build/', '/tmp', 'cache/pages', '!keep', '**/out', '\\#notes', '~$*', '*~', '~*.tmp']
    expect(await addWithFiles(rules)).toEqual({ omitted: [], warnings: [] })
  })

  it('leaves out the argument whose path it is', () => {
    const rules = [{ text: './P/secret', place: 'rules:1' }]
    expect(withoutIgnored(['P/a', 'P/secret'], rules)).toEqual({ paths: ['P/a'], rules: [] })
  })
})
