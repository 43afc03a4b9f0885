import { fill, type Row, table, WIDTH, wrap } from './layout.ts'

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
  /**
   * The description of each topic, such as `pin` for `pin:add` and `pin:ls`. A topic can also be a command, which then
   * takes no arguments.
   */
  topics: Readonly<Record<string, string>>
  /**
   * The headings of the list of commands, each with its commands and topics, `help` included. All others are taken to
   * come from plugins. By default the list has no headings.
   */
  groups?: Readonly<Record<string, readonly string[]>>
  commands: Readonly<Record<string, CommandHelp>>
  globals: Readonly<Record<string, FlagHelp>>
}

function flagRow([name, flag]: readonly [string, FlagHelp]): Row {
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

const flagTable = (flags: Readonly<Record<string, FlagHelp>>, width: number, ...more: readonly Row[]): string => {
  const shown = Object.entries(flags).filter(([, flag]) => !flag.hidden)
  return table([...shown.map(flagRow), ['--help, -h', 'show help'], ...more], width)
}

const head = (name: string, usage: string, width: number): string =>
  section('NAME', wrap('   ', name, width, 5)) + section('USAGE', wrap('   ', usage, width, 5))

/** The visible commands below a topic, or all if it is empty, each with the words that follow the topic. */
function commandsOf({ commands }: ProgramHelp, topic: string) {
  const start = topic === '' ? '' : `${topic}:`
  return Object.entries(commands)
    .filter(([id, { hidden }]) => !hidden && id.startsWith(start))
    .map(([id, { summary = '' }]) => ({ words: id.slice(start.length).split(':'), summary }))
}

/** The words that can follow a topic, or the program's name if it is empty, with their descriptions. */
export function wordsAfter(program: ProgramHelp, topic: string): Map<string, string> {
  const found = new Map<string, string>()
  for (const { words, summary } of commandsOf(program, topic)) {
    const [word = '', ...rest] = words
    const ofTopic = rest.length === 0 ? undefined : program.topics[topic === '' ? word : `${topic}:${word}`]
    found.set(word, ofTopic ?? (found.get(word) || (rest.length === 0 ? summary : '')))
  }
  return found
}

function commandList(program: ProgramHelp, width: number): string {
  const texts = wordsAfter(program, '').set('help', 'Shows a list of commands or help for one command')
  const rowsOf = (names: readonly string[]) =>
    names
      .filter((name) => texts.has(name))
      .map((name): Row => [name === 'help' ? 'help, h' : name, texts.get(name) ?? ''])
  const all = [...texts.keys()]
  if (program.groups === undefined) return table(rowsOf(all), width)
  const grouped = Object.values(program.groups).flat()
  return Object.entries({ ...program.groups, 'From plugins': all.filter((name) => !grouped.includes(name)) })
    .filter(([, names]) => rowsOf(names).length > 0)
    .map(([title, names]) => `   ${title}:\n${table(rowsOf(names), width, { indent: 5, aligned: rowsOf(all) })}`)
    .join('\n\n')
}

function rootHelp(program: ProgramHelp, width: number): string {
  const { name, title, version, about, examples, globals } = program
  const { usage = '[global options] command [command options] [arguments...]' } = program
  return (
    head(`${name} - ${title}`, `${name} ${usage}`, width) +
    section('VERSION', `   ${version}`) +
    section('DESCRIPTION', fill(about, width)) +
    (examples === undefined ? '' : section('EXAMPLES', fill(examples, width))) +
    section('COMMANDS', commandList(program, width)) +
    `GLOBAL OPTIONS:\n${flagTable(globals, width, ['--version, -v', 'print the version'])}\n`
  )
}

function argumentsOf({ argsUsage, args = {} }: CommandHelp): readonly string[] {
  return argsUsage === undefined ? Object.entries(args).map(([key, arg]) => `[${arg.name ?? key}]`) : [argsUsage]
}

/** Formats help in Go's layout, within `width` columns. `topic` is a command id or the name of a topic. */
export function helpText(program: ProgramHelp, topic: string | undefined, width = WIDTH): string {
  if (topic === undefined) return rootHelp(program, width)
  const command = program.commands[topic]
  const rows = commandsOf(program, topic).map(({ words, summary }): Row => [words.join(' '), summary])
  if (command === undefined && rows.length === 0) return rootHelp(program, width)
  const { subject, description, summary = program.topics[topic] ?? '', flags = {} } = command ?? {}
  const path = [program.name, ...(subject === undefined ? [] : [subject]), ...topic.split(':')].join(' ')
  const usage =
    command === undefined
      ? ['command [command options] [arguments...]']
      : [...(rows.length === 0 ? [] : ['[command]']), '[command options]', ...argumentsOf(command)]
  return (
    head(`${path} - ${summary}`, [path, ...usage].join(' '), width) +
    (description === undefined ? '' : section('DESCRIPTION', fill(description.trim(), width))) +
    (rows.length === 0 ? '' : section('COMMANDS', table(rows, width))) +
    `OPTIONS:\n${flagTable(flags, width)}\n`
  )
}
