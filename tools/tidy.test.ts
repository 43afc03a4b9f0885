import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { brokenReferences } from './references.ts'

/** House rules that a compiler does not know. Each failure says where, and what to do instead. */

const ROOT = join(import.meta.dirname, '..')
const LINES_MAX = 400

/** Files whose job is the real world: there, clock, randomness and timers come from the platform. */
const ADAPTERS = [
  /^apps\//,
  /^packages\/(testkit|runtime)\//,
  /^packages\/dashboard\/src\/page\//,
  /^packages\/core\/src\/create-peer\.ts$/,
  /^packages\/host\/src\/(mdns|address-changes)\.ts$/,
  /^packages\/peerstore\/src\/(dial-error|connections)\.ts$/,
  /^packages\/ipfs-connector\/src\//,
  /^packages\/rest-api\/src\/(client|http|add|libp2p)\//,
  /^packages\/raft\/src\/transport\/libp2p/,
  /^packages\/rpc\/src\//,
  /^packages\/[^/]+\/src\/testing\//,
]
const AMBIENT: readonly [RegExp, string][] = [
  [/\bDate\.now\(|new Date\(\)/, 'take the Clock port'],
  [/\bMath\.random\(/, 'take the Random port'],
  [/\bset(Timeout|Interval)\(/, 'take the Clock port and its schedule()'],
  [/\bconsole\./, 'take the Logger port'],
]

const tracked = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], { cwd: ROOT, encoding: 'utf8' })
  .split('\n')
  .filter((file) => file !== '')
const sources = tracked.filter((file) => /^(packages|apps)\/[^/]+\/src\/.*\.tsx?$/.test(file))
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')
const code = (file: string): string => read(file).replace(/\/\*[\s\S]*?\*\/|(^|\s)\/\/.*$/gm, '')
const folderOf = (file: string): string => file.split('/').slice(0, 2).join('/')
const importsOf = (file: string): string[] =>
  [...code(file).matchAll(/(?:from|import)\s*\(?\s*'([^']+)'/g)].map((match) => match[1] ?? '')

/** Files that may reach members by a computed name, because the objects are our own. */
const REFLECTING = [
  // Stands in for the API of a peer until that is open.
  'apps/service/src/peer/late-api.ts',
  // Hands our modules to plugins under a symbol of our own.
  'packages/cli/src/plugins.ts',
  // Replaces some methods of one of our ports.
  'packages/core/src/with-methods.ts',
  // Follows the path that a user names through parsed JSON.
  'packages/ipfs-connector/src/config-value.ts',
  // Calls the handler that our table of methods names.
  'packages/rpc/src/functions.ts',
]

const OFFERED = 'take what a library offers, or write that part'
/** What makes V8, Node or a library do what they do not offer while they run. */
const TRICKS: readonly [pattern: RegExp, instead: string, except?: readonly string[]][] = [
  [/\bsetFlagsFromString\b|expose[-_]gc/, 'flags are set when a process starts: `flags` in apps/*/bin'],
  [/\bReflect\.(get|set)\([^,]+,\s*'[a-z_]|\.prototype\.\w+ = /, OFFERED],
  // A name with a capital is a field of Go's JSON.
  [/\bReflect\.(get|set|defineProperty|deleteProperty)\b(?!\(\w+, '[A-Z]\w*'\))/, OFFERED, REFLECTING],
  // Our own private members begin with #, so that one with an underscore is a library's. `_udp` is part of a DNS name.
  [/(?<!\.)\._(?!udp\.)\w|[\w)\].]\['_\w+'\]|\b(const|let) \{[^}]*(?<=[{,]\s+)_\w/, OFFERED],
]
const tricksIn = (file: string, text: string): string[] =>
  TRICKS.filter(([pattern, , except]) => pattern.test(text) && !except?.includes(file)).map(
    ([pattern, instead]) => `${file}: ${pattern}: ${instead}`,
  )

/** Which workspace packages the sources of each folder may import, by the table of docs/architecture.md. */
function allowedImports(): ReadonlyMap<string, readonly string[]> {
  const [, section = ''] = read('docs/architecture.md').split('## Which package may import which')
  const namesIn = (text: string) => [...text.matchAll(/`([\w/-]+)`/g)].map(([, name = '']) => name)
  const rows = [...section.matchAll(/^\| (`.*?) \| (.*?) \|$/gm)]
  return new Map(
    rows.flatMap(([, importers = '', imported = '']) =>
      namesIn(importers).map((name): [string, string[]] => [
        name.startsWith('apps/') ? name : `packages/${name}`,
        namesIn(imported.split(';')[0] ?? ''),
      ]),
    ),
  )
}

describe('the direction of imports', () => {
  it('is that of docs/architecture.md', () => {
    const mayImport = allowedImports()
    const wrong = sources.flatMap((file) =>
      importsOf(file)
        .filter((name) => name.startsWith('@cluster/'))
        .map((name) => name.split('/')[1] ?? '')
        .filter((name) => !mayImport.get(folderOf(file))?.includes(name))
        .filter((name) => !(name === 'testkit' && /\/testing\//.test(file)))
        .map((name) => `${file} imports @cluster/${name}`),
    )
    expect(wrong).toEqual([])
  })

  it('leaves the core of raft without any import but its own', () => {
    const core = sources.filter((file) => file.startsWith('packages/raft/src/core/'))
    const wrong = core.flatMap((file) =>
      importsOf(file)
        .filter((name) => !name.startsWith('./'))
        .map((name) => `${file} imports ${name}`),
    )
    expect(wrong).toEqual([])
  })

  it('of rest-api goes up in the table of its README, so that clients load no server', () => {
    const rooms = ['contract', 'client', 'http', 'add', 'rest', 'proxy', 'pinning-service', 'libp2p']
    const api = sources.filter((file) => /^packages\/rest-api\/src\/.+\//.test(file))
    const roomOf = (path: string): number => rooms.indexOf(path.split('/')[0] ?? '')
    const wrong = api.flatMap((file) =>
      importsOf(file)
        .filter((name) => name.startsWith('../') && roomOf(name.slice(3)) >= roomOf(file.split('/').slice(3).join('/')))
        .map((name) => `${file} imports ${name}`),
    )
    expect(wrong).toEqual([])
  })

  it('never reaches into another package', () => {
    const wrong = sources.filter((file) => importsOf(file).some((name) => /^(\.\.\/)+(packages|apps)\//.test(name)))
    expect(wrong).toEqual([])
  })
})

describe('sources', () => {
  it('take clock, randomness, timers and output from ports', () => {
    const wrong = sources
      .filter((file) => !ADAPTERS.some((adapter) => adapter.test(file)))
      .flatMap((file) =>
        AMBIENT.filter(([pattern]) => pattern.test(code(file))).map(
          ([pattern, instead]) => `${file}: ${pattern}: ${instead}`,
        ),
      )
    expect(wrong).toEqual([])
  })

  it('change no flags of V8 while they run, and reach for nothing private of others', () => {
    expect(sources.flatMap((file) => tricksIn(file, code(file)))).toEqual([])
  })

  it.each([
    'Reflect.get(at, key)',
    'path.reduce(Reflect.get, broker)',
    "Reflect.set(broker, 'network', own)",
    'this._run()',
    'socket?._handle',
    "socket['_handle']",
    'const { _handle } = socket',
  ])('may not have %s', (text) => {
    expect(tricksIn('any.ts', text)).not.toEqual([])
  })

  it('are allowed to reflect only as long as they need it', () => {
    expect(REFLECTING.filter((file) => tricksIn('any.ts', code(file)).length === 0)).toEqual([])
  })

  it(`have at most ${LINES_MAX} lines: split by idea`, () => {
    const long = sources
      .map((file) => ({ file, lines: read(file).split('\n').length }))
      .filter(({ file, lines }) => lines > LINES_MAX && !file.endsWith('.pb.ts'))
    expect(long).toEqual([])
  })

  it('carry no unfinished marks: file an issue', () => {
    const marked = tracked
      .filter((file) => /\.(tsx?|md|cjs|yaml)$/.test(file) && file !== 'tools/tidy.test.ts')
      .filter((file) => /\b(TODO|FIXME|XXX|HACK)\b/.test(read(file)))
    expect(marked).toEqual([])
  })
})

describe('documents', () => {
  it('and comments refer only to files and headings that exist', () => {
    const others = /^tools\/references\./
    const texts = tracked.filter((file) => /\.(md|tsx?)$/.test(file) && !others.test(file))
    expect(brokenReferences(new Map(texts.map((file) => [file, read(file)])), tracked)).toEqual([])
  })

  it('are all listed in docs/README.md', () => {
    const list = read('docs/README.md')
    const pages = tracked.filter((file) => /^docs\/(?!README).*\.md$/.test(file))
    expect(pages.filter((file) => !list.includes(`](${file.slice('docs/'.length)})`))).toEqual([])
  })

  it('call scripts with `pnpm run` where pnpm has a command of that name', () => {
    const taken = /\bpnpm (audit|config|deploy|docs|licenses|pack|publish|version)\b/
    expect(tracked.filter((file) => file.endsWith('.md') && taken.test(read(file)))).toEqual([])
  })
})

it('both programs bring the same Node, and have the version of the root', () => {
  const about = (file: string): Record<string, unknown> => JSON.parse(read(file))
  const { version, optionalDependencies } = about('apps/service/package.json')
  expect(about('apps/ctl/package.json')).toMatchObject({ version, optionalDependencies })
  expect(about('package.json')).toMatchObject({ version })
})

describe('the lockfile', () => {
  it('has every optional dependency: pnpm skips one that does not exist, and then resolves all others anew', () => {
    const { optionalDependencies }: { optionalDependencies: Record<string, string> } = JSON.parse(
      read('apps/service/package.json'),
    )
    const lockfile = read('pnpm-lock.yaml')
    const missing = Object.entries(optionalDependencies)
      .map(([name, version]) => `${name}@${version}`)
      .filter((wanted) => !lockfile.includes(`\n  ${wanted}:\n`))
    expect(missing).toEqual([])
  })
})
