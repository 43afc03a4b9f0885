import { closestMatch } from './closest-match.ts'
import { type FlagNames, type FlagShapes, flagNames, flagWord, isFlag, readFlag } from './go-flags.ts'
import { UnknownCommand } from './usage-error.ts'

export type Invocation =
  /** A request to show help. `asked` is false if the user did not ask for help, but just gave no command. */
  | { type: 'help'; topic: string | undefined; asked: boolean }
  | { type: 'version' }
  /**
   * A command to run. `words` holds the global flags that came before the command name, followed by everything after
   * the command name. The command parses `words` itself.
   */
  | { type: 'command'; id: string; words: readonly string[] }

/** The information needed to find the command in a command line. */
export interface Grammar {
  /** The command ids. The words of a subcommand are separated by colons. */
  readonly commands: readonly string[]
  /** The flags that are allowed before the command. */
  readonly globals: FlagShapes
  /** If one of these topics is a command too, it takes no arguments: the next word must name a subcommand. */
  readonly topics?: readonly string[]
}

const HELP = ['help', 'h']
const VERSION = { version: { type: 'boolean', char: 'v' } } as const

/**
 * Finds the command in a command line. As in Go, the global flags come first, then the command, then the command's
 * flags and arguments. Throws FlagError if a flag before the command is invalid, and UnknownCommand if there is no such
 * command.
 */
export function readCommandLine(words: readonly string[], grammar: Grammar): Invocation {
  const known = flagNames(grammar.globals, VERSION)
  const globals: string[] = []
  const names: string[] = []
  for (let index = 0; index < words.length;) {
    const word = words[index] ?? ''
    if (isFlag(word) && word !== '--') {
      const { flag, next } = readFlag(words, index, known)
      if (flag.name === 'help') return { type: 'help', topic: topicOf(names), asked: true }
      if (flag.name === 'version') return { type: 'version' }
      globals.push(flagWord(flag))
      index = next
      continue
    }
    index++
    if (word === '--') continue
    names.push(word)
    const id = names.join(':')
    const leadsOn = grammar.topics?.includes(id) && hasNextWord(words.slice(index), known)
    if (grammar.commands.includes(id) && !leadsOn) {
      const more = subcommandOf(id, words.slice(index), grammar)
      const rest = words.slice(index + more.length)
      return { type: 'command', id: [id, ...more].join(':'), words: [...globals, ...rest] }
    }
    if (HELP.includes(word)) return helpFor(names.length > 1 ? names.slice(0, -1) : words.slice(index), grammar)
    if (!isTopic(id, grammar)) throw unknownCommand(names, grammar)
  }
  return { type: 'help', topic: topicOf(names), asked: names.length > 0 }
}

/** Whether `words` start with a word, apart from global flags. Any other flag belongs to a command. */
function hasNextWord(words: readonly string[], globals: FlagNames): boolean {
  let index = 0
  try {
    while (isFlag(words[index] ?? '')) index = words[index] === '--' ? index + 1 : readFlag(words, index, globals).next
  } catch {
    return false
  }
  return index < words.length
}

/**
 * Returns the words at the start of `next` that form the name of a subcommand of `id`. If several subcommands match,
 * the longest name wins.
 */
function subcommandOf(id: string, next: readonly string[], { commands }: Grammar): readonly string[] {
  const end = next.findIndex(isFlag)
  const words = end < 0 ? next : next.slice(0, end)
  const lengths = commands.filter((command) => command.startsWith(`${id}:`)).map((command) => command.split(':').length)
  const most = Math.max(0, ...lengths) - id.split(':').length
  for (let count = Math.min(most, words.length); count > 0; count--) {
    if (commands.includes([id, ...words.slice(0, count)].join(':'))) return words.slice(0, count)
  }
  return []
}

const topicOf = (names: readonly string[]): string | undefined => (names.length === 0 ? undefined : names.join(':'))
const isTopic = (name: string, { commands }: Grammar): boolean =>
  commands.some((command) => command.startsWith(`${name}:`))

function helpFor(names: readonly string[], grammar: Grammar): Invocation {
  const topic = topicOf(names.filter((name) => !isFlag(name)))
  if (topic !== undefined && !grammar.commands.includes(topic) && !isTopic(topic, grammar))
    throw unknownCommand(topic.split(':'), grammar)
  return { type: 'help', topic, asked: true }
}

/** Builds the error for an unknown command, suggesting a similar one if there is any. */
function unknownCommand(names: readonly string[], { commands }: Grammar): UnknownCommand {
  const before = names.slice(0, -1)
  const candidates = commands
    .map((command) => command.split(':'))
    .filter((path) => before.every((name, level) => path[level] === name))
    .map((path) => path[before.length] ?? '')
  const suggestion = closestMatch(names.at(-1) ?? '', candidates)
  return new UnknownCommand(names, suggestion === undefined ? undefined : [...before, suggestion].join(' '))
}
