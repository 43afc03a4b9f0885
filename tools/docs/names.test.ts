import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { VARIABLES } from '@cluster/service/harness'
import { describe, expect, it } from 'vitest'
import { exportsOf, sourceOf } from '../exports/exports.ts'
import { REPOSITORY_FILES } from '../repository.ts'

/** Checks the commands, flags, settings, directories and exports that the docs name. `tidy.test.ts` checks their links. */

const ROOT = join(import.meta.dirname, '../..')
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

/** These pages also name what only Go has, and aliases that the help leaves out. */
const EXEMPT = /internals\/go\/|reference\/(cli|compatibility)/
const pages = REPOSITORY_FILES.filter((file) => /^((packages\/)?README|docs\/.*)\.md$/.test(file) && !EXEMPT.test(file))

const helps = new Map(
  read('docs/reference/cli.md')
    .split(/^##+ (?=ipfs)/m)
    .map((text) => [text.slice(0, text.indexOf('\n')), text]),
)
const commands = [...helps.keys()]
const settings = [...VARIABLES.values()].map(({ path }) => `${path.join('.')}.`)
const sources = REPOSITORY_FILES.filter((file) => /^apps\/[^/]+\/src\/|^charts\/|^tools\/container\//.test(file))
const variables = new Set([...VARIABLES.keys(), ...sources.flatMap((file) => read(file).match(/\bCLUSTER_\w+/g) ?? [])])

/** The lines of a page's code blocks, and its inline code. */
const codeOf = (page: string): string[] =>
  page
    .split(/^ *```.*$/m)
    .flatMap((part, at) =>
      at % 2 === 1 ? part.replaceAll('\\\n', '').split('\n') : part.split('`').filter((_, span) => span % 2 === 1),
    )

/** Returns the words of a command line that are neither a command nor one of its flags. */
function unknownArguments(program: string, line: string): string[] {
  const words = line.replace(/"[^"]*"|'[^']*'/g, 'VALUE').match(/\S+/g) ?? []
  let command = program
  return words.filter((word, at) => {
    const flag = /^--[a-z][\w-]*/.exec(word)?.[0]
    if (flag !== undefined) return !`${helps.get(program)} ${helps.get(command)}`.split(/[^\w-]/).includes(flag)
    const longer = `${command} ${word}`
    if (commands.some((known) => `${known} `.startsWith(`${longer} `))) command = longer
    const isComplete = command !== program && helps.has(command)
    return command !== longer && !isComplete && /^[a-z]+$/.test(word) && !words[at - 1]?.startsWith('-')
  })
}

const CALL = /(?<!\/)(ipfs-cluster-(?:ctl|service)) (?!help)([^|;&#>()]*)/g
const VARIABLE = /\bCLUSTER_[A-Z_]*[A-Z]\b/g
const SETTING = /^(cluster|consensus|api|ipfs_connector|pin_tracker|informer|observations)(\.[a-z_]+)+\b(?!\()/g
const PATH = /^((apps|packages|tools|tests|charts|docs)|[\w-]+\/src)(\/[\w.-]+)+$/g
/** File names, host names and a pin status that look like settings or variables. */
const LOOKALIKE = /\.(ts|pem|key|org|lock)$|^CLUSTER_ERROR$/

function unknownNames(code: string): string[] {
  const all = (pattern: RegExp): string[] => code.match(pattern)?.filter((name) => !LOOKALIKE.test(name)) ?? []
  return [
    ...[...code.matchAll(CALL)].flatMap(([, program = '', line = '']) => unknownArguments(program, line)),
    ...all(VARIABLE).filter((name) => !variables.has(name.replace(/_FILE$/, ''))),
    ...all(SETTING).filter((key) => !settings.some((known) => known.startsWith(`${key}.`) || key.startsWith(known))),
    ...all(PATH).filter((path) => !REPOSITORY_FILES.some((file) => `/${file}/`.includes(`/${path}/`))),
  ]
}

const IMPORT = /import (?:type )?\{([^}]*)\} from '(@cluster\/[^']+)'/g
const TABLE_OF_EXPORTS = /^\| export \|.*\n((?:\|.*\n)+)/gm

/** Returns the names that a page imports, or lists in a table of exports, and that their package does not export. */
function unknownExports(file: string, page: string): string[] {
  const imported = [...page.matchAll(IMPORT)].flatMap(([, list = '', specifier = '']) => {
    const known = exportsOf(sourceOf(ROOT, specifier))
    return (list.match(/(?<!as )\b(?!(?:type|as) )\w+/g) ?? []).filter((name) => !known.has(name))
  })
  const listed = [...page.matchAll(TABLE_OF_EXPORTS)].flatMap(([, rows = '']) => {
    const { name, exports } = JSON.parse(read(join(file, '../package.json')))
    const known = Object.keys(exports)
      .filter((path) => !path.startsWith('./harness'))
      .map((path) => exportsOf(sourceOf(ROOT, name + path.slice(1))))
    const cells = rows.match(/^\|[^|]*/gm)?.join() ?? ''
    return (cells.match(/(?<=[ ,]`(?:new )?)\w+(?=[(<]|`(?! of))/g) ?? []).filter(
      (word) => !known.some((names) => names.has(word)),
    )
  })
  return [...imported, ...listed]
}

describe('the docs', () => {
  it('name only exports that exist', () => {
    const readmes = REPOSITORY_FILES.filter((file) => /^(packages|apps|examples)\/[^/]+\/README\.md$/.test(file))
    const unknown = [...pages, ...readmes].flatMap((file) =>
      unknownExports(file, read(file)).map((name) => `${file}: ${name}`),
    )
    expect(unknown).toEqual([])
  })

  it('would be reported for an unknown export', () => {
    const page =
      "import { type Peer, composePeer } from '@cluster/core'\n| export | |\n| `createPeer`, `wire(parts)` | |\n"
    expect(unknownExports('packages/core/README.md', page)).toEqual(['composePeer', 'wire'])
  })

  it('name only commands, flags, settings and paths that exist', () => {
    const unknown = pages.flatMap((file) =>
      codeOf(read(file)).flatMap((code) => unknownNames(code).map((name) => `${file}: ${name} in ${code}`)),
    )
    expect(unknown).toEqual([])
  })

  it.each([
    ['ipfs-cluster-ctl peers evict ID', 'evict'],
    ['cid=$(ipfs-cluster-ctl --host attic add --sync FILE)', '--sync'],
    ['CLUSTER_RAFT_LEADER=1', 'CLUSTER_RAFT_LEADER'],
    ['cluster.max_voters', 'cluster.max_voters'],
    ['core/src/bitswap', 'core/src/bitswap'],
  ])('would be reported for %s', (code, name) => {
    expect(unknownNames(code)).toEqual([name])
  })
})
