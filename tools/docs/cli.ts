import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { nodeFlags } from '../release/node-flags.ts'

const ROOT = join(import.meta.dirname, '../..')

/** The programs' entry files, relative to the repository root. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  'ipfs-cluster-service': 'apps/service/bin/ipfs-cluster-service.cjs',
  'ipfs-cluster-ctl': 'apps/ctl/bin/ipfs-cluster-ctl.cjs',
  'ipfs-cluster-follow': 'apps/service/bin/ipfs-cluster-follow.cjs',
}

/** The Node flags of a program's launcher. With other flags, V8 rejects the program's code cache. */
export const flagsOf = (program: string): readonly string[] => (program === 'ipfs-cluster-ctl' ? [] : nodeFlags())

export interface ProgramTexts {
  readonly root: string
  /** A topic is replaced by its subcommands, unless it is a command too. */
  readonly commands: readonly { readonly words: readonly string[]; readonly text: string }[]
}

/**
 * A script that prints the help of several commands of a bundle, each followed by a NUL. Starting a program takes far
 * longer than printing a help.
 */
const PRINT_HELPS = `const [bundle, entry, commands] = JSON.parse(process.argv[1])
const { default: program } = await import(bundle)
for (const words of commands) {
  if ((await program[entry]([...words, '--help'])) !== 0) throw new Error(words.join(' ') + ' --help failed')
  process.stdout.write('\\0')
}`

/** Returns the help texts of a built program and all its commands. */
export function helpOf(program: string): ProgramTexts {
  const bin = PROGRAMS[program]
  if (bin === undefined) throw new Error(`unknown program ${program}`)
  const bundle = pathToFileURL(join(ROOT, bin, '../../dist/index.cjs'))
  const entry = program === 'ipfs-cluster-follow' ? 'follow' : 'main'
  const helps = (commands: readonly (readonly string[])[]): ProgramTexts['commands'] => {
    const args = ['--input-type=module', '--eval', PRINT_HELPS, JSON.stringify([bundle, entry, commands])]
    // With a terminal as stdout or stderr, the help would depend on its width.
    const texts = execFileSync(process.execPath, [...flagsOf(program), ...args], { encoding: 'utf8', stdio: 'pipe' })
      .split('\0')
      // The man pages read these sections as one line.
      .map((text) => text.trimEnd().replace(/^((?:NAME|USAGE):\n.*)\n {5}/gm, '$1 '))
    return commands.map((words, i) => ({ words, text: texts[i] ?? '' }))
  }
  const root = helps([[]])[0]?.text ?? ''
  const parents = helps(commandsOf(root).map((command) => [command]))
  const children = helps(
    parents.flatMap(({ words, text }) => commandsOf(text).map((verb) => [...words, ...verb.split(' ')])),
  )
  const commands = parents.flatMap((parent) => {
    const [command] = parent.words
    const subcommands = children.filter(({ words }) => words[0] === command)
    const isOnlyTopic = parent.text.includes(` ${command} command [command options]`)
    return isOnlyTopic ? subcommands : [parent, ...subcommands]
  })
  return { root, commands }
}

/** Extracts the command names from the COMMANDS table of a help text. */
function commandsOf(help: string): string[] {
  const [, table = ''] = help.split('\nCOMMANDS:\n')
  const [rows = ''] = table.split(/^\S/m)
  return [...rows.matchAll(/^ {3,5}([a-z-]+(?: [a-z-]+)*) {2}/gm)]
    .map((match) => match[1] ?? '')
    .filter((name) => name !== 'help')
}
