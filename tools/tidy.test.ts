import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { describe, expect, it } from 'vitest'
import { brokenReferences } from './references.ts'
import { REPOSITORY_FILES } from './repository.ts'

/** Conventions that neither the compiler nor the linter can check. Each failure names the file and what to do instead. */

const ROOT = join(import.meta.dirname, '..')

const sources = REPOSITORY_FILES.filter((file) => /^(packages|apps)\/[^/]+\/src\/.*\.tsx?$/.test(file))
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')
const code = (file: string): string => read(file).replace(/\/\*[\s\S]*?\*\/|(^|\s)\/\/.*$/gm, '')
const importsOf = (file: string): string[] =>
  [...code(file).matchAll(/(?:from|import)\s*\(?\s*'([^']+)'/g)].map((match) => match[1] ?? '')

/** Files that may use `Reflect` to access properties by a computed name, because they only do so on our own objects. */
const REFLECTING = [
  // Exposes our modules to plugins under a symbol that we define.
  'packages/cli/src/plugins.ts',
  // Overrides some methods of an object that implements one of our own interfaces.
  'packages/runtime/src/with-methods.ts',
  // Looks up a user-supplied key path in parsed JSON.
  'packages/connector-kit/src/config-value.ts',
  // Looks up an RPC handler by its name in our method table.
  'packages/rpc/src/functions.ts',
]

const OFFERED = 'use the public API of the library, or implement the feature here'
/**
 * Forbidden patterns: code that changes V8 flags at run time, or that uses or patches internals of Node or a library.
 */
const TRICKS: readonly [pattern: RegExp, instead: string, except?: readonly string[]][] = [
  [/\bsetFlagsFromString\b|expose[-_]gc/, 'set V8 flags at process start, with `flags` in apps/*/bin'],
  [/\bReflect\.(get|set)\([^,]+,\s*'[a-z_]|\.prototype\.\w+ = /, OFFERED],
  // Capitalized property names are allowed, because they are fields of Go's JSON.
  [/\bReflect\.(get|set|defineProperty|deleteProperty)\b(?!\(\w+, '[A-Z]\w*'\))/, OFFERED, REFLECTING],
  // Our own private members start with #, so a member that starts with an underscore is a library's internal. `_udp` is
  // allowed, because it is part of a DNS name, and so is `_readHostObject`, a documented method of `node:v8`.
  [/(?<!\.)\._(?!udp\.|readHostObject\b)\w|[\w)\].]\['_\w+'\]|\b(const|let) \{[^}]*(?<=[{,]\s+)_\w/, OFFERED],
]
const tricksIn = (file: string, text: string): string[] =>
  TRICKS.filter(([pattern, , except]) => pattern.test(text) && !except?.includes(file)).map(
    ([pattern, instead]) => `${file}: ${pattern}: ${instead}`,
  )

/** The files that a file imports by relative path, including type-only and dynamic imports. */
const localImportsOf = (file: string): string[] =>
  importsOf(file)
    .filter((name) => name.startsWith('.'))
    .map((name) => posix.join(posix.dirname(file), name))

/** Returns one cycle for each edge that closes one, as 'a -> b -> a'. */
function cyclesIn(graph: ReadonlyMap<string, readonly string[]>): string[] {
  const cycles: string[] = []
  const done = new Set<string>()
  const visit = (node: string, path: readonly string[]): void => {
    if (path.includes(node)) cycles.push([...path.slice(path.indexOf(node)), node].join(' -> '))
    else if (!done.has(node)) {
      for (const next of graph.get(node) ?? []) visit(next, [...path, node])
      done.add(node)
    }
  }
  for (const node of graph.keys()) visit(node, [])
  return cycles
}

/** The directories of a package in the order of the table in its README, and the imports from one into another. */
function directoriesOf(name: string) {
  const src = `packages/${name}/src/`
  const groupOf = (file: string): string => file.slice(src.length).split('/')[0] ?? ''
  /** The group, or one of the two directories of `membership`. */
  const directoryOf = (file: string): string => /membership\/\w+/.exec(file)?.[0] ?? groupOf(file)
  const files = sources.filter((file) => file.startsWith(src) && !/\.ts$|^testing$/.test(groupOf(file)))
  const crossings = files
    .filter((file) => groupOf(file) !== 'node')
    .flatMap((file) => localImportsOf(file).map((target) => ({ file, target })))
    .filter(({ file, target }) => directoryOf(file) !== directoryOf(target))
  const groups = [...read(`packages/${name}/README.md`).matchAll(/^\| `(\w+)\/` \|/gm)].map(([, group]) => group)
  return { src, groupOf, directoryOf, files, crossings, groups }
}

describe.each(['core', 'publishing', 'replica'])('the directories of %s', (name) => {
  const { groupOf, files, crossings, groups } = directoriesOf(name)

  it('belong to the groups in the table in its README', () => {
    expect(new Set(files.map(groupOf))).toEqual(new Set(groups))
  })

  it('import only from their own group and those below it in that table', () => {
    const rank = (file: string) => groups.indexOf(groupOf(file))
    const isShared = (file: string) => /^(?!index\.ts).*\.ts$/.test(groupOf(file))
    expect(crossings.filter(({ file, target }) => !isShared(target) && rank(target) < rank(file))).toEqual([])
  })
})

describe('the directories of core', () => {
  const { src, groupOf, directoryOf, files, crossings } = directoriesOf('core')

  it('form no cycle within a group', () => {
    const imports = [...Map.groupBy(crossings, ({ file }) => directoryOf(file))]
    const graph = new Map(imports.map(([from, all]) => [from, all.map(({ target }) => directoryOf(target))]))
    expect(cyclesIn(graph)).toEqual([])
  })

  it('use a capability only through its index.ts, except for the wiring in node', () => {
    const wrong = crossings.filter(({ target }) => {
      const index = `${src}${directoryOf(target)}/index.ts`
      return sources.includes(index) && target !== index
    })
    expect(wrong).toEqual([])
  })

  it('do not import raft, except for node', () => {
    const importsRaft = (file: string) => importsOf(file).some((name) => /^@cluster\/(consensus-)?raft\b/.test(name))
    expect(files.filter((file) => groupOf(file) !== 'node' && importsRaft(file))).toEqual([])
  })
})

describe('imports', () => {
  it('between packages form no cycle, not even through devDependencies', () => {
    const manifests = REPOSITORY_FILES.filter((file) =>
      /^((packages|apps|tests)\/[^/]+|tools)\/package\.json$/.test(file),
    )
    const graph = manifests.map((file): [string, string[]] => {
      const { name, dependencies, devDependencies } = JSON.parse(read(file))
      return [name, Object.keys({ ...dependencies, ...devDependencies })]
    })
    expect(cyclesIn(new Map(graph))).toEqual([])
  })

  it('would be reported if they formed a cycle', () => {
    expect(cyclesIn(new Map(Object.entries({ a: ['b', 'c'], b: ['c'], c: ['d'], d: ['b'] })))).toEqual([
      'b -> c -> d -> b',
    ])
  })

  it('in rest-api follow the layer order in its README, so that clients load no server code', () => {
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
})

describe('sources', () => {
  // The linter forbids `Date.now` and the global timers, but does not see these forms.
  it('get the date and timers from the Clock port', () => {
    const libraries = sources.filter(
      (file) => !/^apps\/|^packages\/(testkit|runtime)|\/src\/(testing|page)\//.test(file),
    )
    const AMBIENT =
      /new Date\(\)|\bglobalThis\.(set(Timeout|Interval)|Date)\b|\bset(Timeout|Interval)\b[^}]*\} from 'node:timers/
    expect(libraries.filter((file) => AMBIENT.test(code(file)))).toEqual([])
  })

  it('change no V8 flags at run time, and use no internals of Node or libraries', () => {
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
  ])('may not contain %s', (text) => {
    expect(tricksIn('any.ts', text)).not.toEqual([])
  })

  it('encode 64-bit protobuf fields only with writeVarint64, since the libraries corrupt some values', () => {
    const FAULTY = /\.[us]?int64(String)?\([^)]|\.marshal\(|\bUnixTime\b/
    const users = sources.filter((file) => importsOf(file).some((name) => /^(protons|ipfs-unixfs)/.test(name)))
    expect(users).toContain('packages/importer/src/unixfs.ts')
    expect(users.filter((file) => FAULTY.test(code(file)))).toEqual([])
  })

  // The linter forbids the global `fetch`, and imports of Node's HTTP clients.
  it('make HTTP requests only with @cluster/runtime/http, which knows the proxies and authorities', () => {
    const INDIRECT = /\b(globalThis|window)\.fetch\b|(require|getBuiltinModule)\('(node:)?(https?|http2|tls)'\)/
    expect(sources.filter((file) => INDIRECT.test(code(file)))).toEqual([
      'packages/runtime/src/http/authorities.ts',
      'packages/runtime/src/http/client.ts',
    ])
  })

  it('are exempt from the Reflect rule only while they still use Reflect', () => {
    expect(REFLECTING.filter((file) => tricksIn('any.ts', code(file)).length === 0)).toEqual([])
  })
})

describe('documents', () => {
  it('and comments refer only to files and headings that exist', () => {
    const others = /^tools\/references\./
    const texts = REPOSITORY_FILES.filter((file) => /\.(md|tsx?)$/.test(file) && !others.test(file))
    expect(brokenReferences(new Map(texts.map((file) => [file, read(file)])), REPOSITORY_FILES)).toEqual([])
  })

  it('are all listed in docs/README.md', () => {
    const list = read('docs/README.md')
    const pages = REPOSITORY_FILES.filter((file) => /^docs\/(?!README).*\.md$/.test(file))
    expect(pages.filter((file) => !list.includes(`](${file.slice('docs/'.length)})`))).toEqual([])
  })

  it('list every public package in packages/README.md', () => {
    const list = read('packages/README.md')
    const names = REPOSITORY_FILES.flatMap((file) => /^packages\/([^/]+)\/package\.json$/.exec(file)?.[1] ?? [])
    expect(names.filter((name) => !list.includes(`](${name})`))).toEqual(['testkit-base', 'testkit'])
  })

  it('call scripts with `pnpm run` if pnpm has a built-in command of the same name', () => {
    const taken = /\bpnpm (audit|config|deploy|docs|licenses|pack|publish|version)\b/
    expect(REPOSITORY_FILES.filter((file) => file.endsWith('.md') && taken.test(read(file)))).toEqual([])
  })
})

it('both programs bundle the same Node version, and have the version of the root package', () => {
  const about = (file: string): Record<string, unknown> => JSON.parse(read(file))
  const { version, optionalDependencies } = about('apps/ctl/package.json')
  expect(about('apps/service/package.json')).toMatchObject({ version, optionalDependencies })
  expect(about('package.json')).toMatchObject({ version })
})

describe('the lockfile', () => {
  it('lists every optional dependency, because pnpm skips a nonexistent one and then resolves all others again', () => {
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
