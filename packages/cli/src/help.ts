const WIDTH = 110

interface FlagHelp {
  char?: string | undefined
  type: 'boolean' | 'option'
  hidden?: boolean | undefined
  /** The name of the value in the help, or a list of values for completion. Unlike `options`, a list is not enforced. */
  helpValue?: string | readonly string[] | undefined
  options?: readonly string[] | undefined
  aliases?: readonly string[] | undefined
  description?: string | undefined
  default?: unknown
  env?: string | undefined
}

export interface CommandHelp {
  summary?: string | undefined
  description?: string | undefined
  hidden?: boolean
  /** How the help text shows the command's arguments, such as `<CID|path>`. By default it shows the argument names. */
  argsUsage?: string
  /** An argument that comes before the command's name, such as `<clusterName>`. */
  subject?: string
  /** The values that completion offers for the arguments, instead of file names. */
  argValues?: readonly string[]
  args?: Readonly<Record<string, { name?: string }>>
  flags?: Readonly<Record<string, FlagHelp>>
}

/** The input for a program's help text. */
export interface ProgramHelp {
  name: string
  /** A one-line description of the program. */
  title: string
  version: string
  /** What follows the program's name in the usage line, if it is not a command with options. */
  usage?: string
  about: string
  examples?: string
  /** The description of each command group. The key is the first word of the commands in that group. */
  topics: Readonly<Record<string, string>>
  commands: Readonly<Record<string, CommandHelp>>
  globals: Readonly<Record<string, FlagHelp>>
}

function table(rows: ReadonlyArray<readonly [string, string]>): string {
  const width = Math.max(...rows.map(([name]) => name.length))
  return rows
    .map(([name, text]) => {
      const lines = wrap(text, WIDTH - width - 5)
      return lines.map((line, index) => `   ${(index === 0 ? name : '').padEnd(width)}  ${line}`.trimEnd()).join('\n')
    })
    .join('\n')
}

function wrap(text: string, width: number): readonly string[] {
  const lines: string[] = ['']
  for (const word of text.split(' ')) {
    const line = lines.at(-1) ?? ''
    if (line !== '' && line.length + 1 + word.length > width) lines.push(word)
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`
  }
  return lines
}

function flagRow([name, flag]: readonly [string, FlagHelp]): readonly [string, string] {
  const value = flag.type === 'boolean' ? '' : ` ${typeof flag.helpValue === 'string' ? flag.helpValue : 'value'}`
  const all = [name, ...(flag.char === undefined ? [] : [flag.char]), ...(flag.aliases ?? [])]
  const names = all.map((each) => `${each.length === 1 ? '-' : '--'}${each}${value}`)
  const fallback = defaultOf(flag)
  const variable = flag.env === undefined ? '' : ` [$${flag.env}]`
  return [names.join(', '), `${flag.description ?? ''}${fallback}${variable}`]
}

function defaultOf({ default: value }: FlagHelp): string {
  if (typeof value === 'number') return ` (default: ${value})`
  return typeof value === 'string' && value !== '' ? ` (default: ${JSON.stringify(value)})` : ''
}

const section = (title: string, body: string): string => `${title}:\n${body}\n\n`

const flagTable = (
  flags: Readonly<Record<string, FlagHelp>>,
  ...more: ReadonlyArray<readonly [string, string]>
): string =>
  table([
    ...Object.entries(flags)
      .filter(([, flag]) => !flag.hidden)
      .map(flagRow),
    ['--help, -h', 'show help'],
    ...more,
  ])

const commandsOf = ({ commands }: ProgramHelp, topic: string): ReadonlyArray<readonly [string, CommandHelp]> =>
  Object.entries(commands).filter(([id, { hidden }]) => !hidden && (topic === '' || id.startsWith(`${topic}:`)))

function rootHelp(program: ProgramHelp): string {
  const { name, title, version, about, examples, topics, globals } = program
  const { usage = '[global options] command [command options] [arguments...]' } = program
  const rows = new Map<string, string>()
  for (const [id, command] of commandsOf(program, '')) {
    const [first = '', ...rest] = id.split(':')
    rows.set(first, rest.length === 0 ? (command.summary ?? '') : (topics[first] ?? ''))
  }
  rows.set('help, h', 'Shows a list of commands or help for one command')
  return (
    section('NAME', `   ${name} - ${title}`) +
    section('USAGE', `   ${name} ${usage}`) +
    section('VERSION', `   ${version}`) +
    section('DESCRIPTION', about) +
    (examples === undefined ? '' : section('EXAMPLES', examples)) +
    section('COMMANDS', table([...rows])) +
    `GLOBAL OPTIONS:\n${flagTable(globals, ['--version, -v', 'print the version'])}\n`
  )
}

function topicHelp(program: ProgramHelp, topic: string): string {
  const words = topic.replaceAll(':', ' ')
  const { name, topics } = program
  const rows = commandsOf(program, topic).map(
    ([id, command]) => [id.slice(topic.length + 1).replaceAll(':', ' '), command.summary ?? ''] as const,
  )
  return (
    section('NAME', `   ${name} ${words} - ${topics[topic] ?? ''}`) +
    section('USAGE', `   ${name} ${words} command [command options] [arguments...]`) +
    section('COMMANDS', table(rows)) +
    `OPTIONS:\n${flagTable({})}\n`
  )
}

function commandHelp(name: string, id: string, command: CommandHelp): string {
  const words = [...(command.subject === undefined ? [] : [command.subject]), ...id.split(':')].join(' ')
  const named = Object.entries(command.args ?? {}).map(([key, arg]) => ` [${arg.name ?? key}]`)
  const args = command.argsUsage === undefined ? named.join('') : ` ${command.argsUsage}`
  const description = command.description === undefined ? '' : section('DESCRIPTION', command.description.trim())
  return (
    section('NAME', `   ${name} ${words} - ${command.summary ?? ''}`) +
    section('USAGE', `   ${name} ${words} [command options]${args}`) +
    description +
    `OPTIONS:\n${flagTable(command.flags ?? {})}\n`
  )
}

/** Formats help in Go's layout. `topic` is a command id or the name of a group. */
export function helpText(program: ProgramHelp, topic: string | undefined): string {
  if (topic === undefined) return rootHelp(program)
  const command = program.commands[topic]
  if (command !== undefined) return commandHelp(program.name, topic, command)
  return commandsOf(program, topic).length > 0 ? topicHelp(program, topic) : rootHelp(program)
}
