import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')

/** The programs' entry files, relative to the repository root. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  'ipfs-cluster-service': 'apps/service/bin/ipfs-cluster-service.cjs',
  'ipfs-cluster-ctl': 'apps/ctl/bin/ipfs-cluster-ctl.cjs',
  'ipfs-cluster-follow': 'apps/service/bin/ipfs-cluster-follow.cjs',
}

export interface ProgramTexts {
  readonly root: string
  /** A topic is replaced by its subcommands, unless it is a command too. */
  readonly commands: readonly { readonly words: readonly string[]; readonly text: string }[]
}

/** Returns the help texts of a built program and all its commands. */
export function helpOf(program: string): ProgramTexts {
  const bin = PROGRAMS[program]
  if (bin === undefined) throw new Error(`unknown program ${program}`)
  // With a terminal as stdout or stderr, the help would depend on its width.
  const options = { encoding: 'utf8', stdio: 'pipe' } as const
  const help = (...words: readonly string[]): string =>
    execFileSync(process.execPath, [join(ROOT, bin), ...words, '--help'], options)
      .trimEnd()
      // The man pages read these sections as one line.
      .replace(/^((?:NAME|USAGE):\n.*)\n {5}/gm, '$1 ')
  const root = help()
  const commands = commandsOf(root).flatMap((command) => {
    const text = help(command)
    const subcommands = commandsOf(text)
      .map((verb) => [command, ...verb.split(' ')])
      .map((words) => ({ words, text: help(...words) }))
    const isOnlyTopic = text.includes(` ${command} command [command options]`)
    return isOnlyTopic ? subcommands : [{ words: [command], text }, ...subcommands]
  })
  return { root, commands }
}

/** Generates `docs/reference/cli.md` from the help of the built programs. */
export function cliPage(): string {
  const block = (text: string) => `\`\`\`text\n${text}\n\`\`\``
  const parts = Object.keys(PROGRAMS).map((name) => {
    const { root, commands } = helpOf(name)
    const sections = commands.map(({ words, text }) => `### ${name} ${words.join(' ')}\n\n${block(text)}`)
    return `## ${name}\n\n${block(root)}\n\n${sections.join('\n\n')}`
  })
  return `# Command line\n\n${parts.join('\n\n')}\n`
}

/** Extracts the command names from the COMMANDS table of a help text. */
function commandsOf(help: string): string[] {
  const [, table = ''] = help.split('\nCOMMANDS:\n')
  const [rows = ''] = table.split(/^\S/m)
  return [...rows.matchAll(/^ {3,5}([a-z-]+(?: [a-z-]+)*) {2}/gm)]
    .map((match) => match[1] ?? '')
    .filter((name) => name !== 'help')
}
