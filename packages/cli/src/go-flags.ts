import { closestMatch } from './closest-match.ts'
import { parseGoBool } from './go-bool.ts'
import { FlagError, HelpRequested } from './usage-error.ts'

/** The properties of a flag that the parser needs. */
export interface FlagShape {
  readonly type: 'boolean' | 'option'
  readonly char?: string | undefined
  readonly aliases?: readonly string[] | undefined
  readonly charAliases?: readonly string[] | undefined
  /** Whether `--no-NAME` turns the flag off. */
  readonly allowNo?: boolean | undefined
  readonly hidden?: boolean | undefined
}
export type FlagShapes = Readonly<Record<string, FlagShape>>

interface KnownFlag {
  /** The long name. */
  readonly name: string
  /** Whether the flag takes no value. */
  readonly isSwitch: boolean
  /** Whether this is the `no-` form of the flag. */
  readonly isNegated?: boolean
  readonly isHidden?: boolean
}

/** Maps every flag name, including short names and aliases, to its flag. */
export type FlagNames = ReadonlyMap<string, KnownFlag>

export interface GivenFlag {
  /** The long name. */
  readonly name: string
  /** The name as written on the command line, without dashes. */
  readonly written: string
  readonly value: string | boolean
}

const HELP = { name: 'help', isSwitch: true }

/**
 * Builds the map from every name of a flag to its long name. If two flags share a name, the first definition wins.
 * `help` and `h` are always included.
 */
export function flagNames(...all: readonly FlagShapes[]): FlagNames {
  const names = new Map<string, KnownFlag>()
  const add = (written: string | undefined, flag: KnownFlag) => {
    if (written !== undefined && !names.has(written)) names.set(written, flag)
  }
  for (const [name, { type, char, aliases = [], charAliases = [], allowNo, hidden = false }] of all.flatMap((each) =>
    Object.entries(each),
  )) {
    const flag = { name, isSwitch: type === 'boolean', isHidden: hidden }
    for (const each of [name, char, ...aliases, ...charAliases]) add(each, flag)
    if (allowNo) for (const each of [name, ...aliases]) add(`no-${each}`, { ...flag, isNegated: true })
  }
  for (const each of ['help', 'h']) add(each, HELP)
  return names
}

/** Whether an argument is a flag. As in Go, a flag may start with one dash or two. A lone `-` is not a flag. */
export const isFlag = (word: string): boolean => word.length > 1 && word.startsWith('-')

/**
 * Reads the flag at `words[index]` and its value. The returned `next` is the index of the first argument after them.
 * Throws FlagError.
 */
export function readFlag(words: readonly string[], index: number, names: FlagNames): { flag: GivenFlag; next: number } {
  const word = words[index] ?? ''
  const [, written = '', hasValue, inline = ''] = /^--?([^-=][^=]*)(=)?(.*)$/s.exec(word) ?? []
  if (written === '') throw new FlagError(`bad flag syntax: ${word}`)
  const known = names.get(written)
  if (known === undefined)
    throw new FlagError(`flag provided but not defined: -${written}`, { like: flagLike(written, names) })
  const { name, isSwitch, isNegated = false } = known
  const next = index + 1
  if (isSwitch) {
    const isOn = hasValue ? parseBoolFlag(inline, written) : true
    return { flag: { name, written, value: isOn !== isNegated }, next }
  }
  if (hasValue) return { flag: { name, written, value: inline }, next }
  const value = words[next]
  if (value === undefined) throw new FlagError(`flag needs an argument: -${written}`)
  return { flag: { name, written, value }, next: next + 1 }
}

/** These turn off TLS or its checks, so a guess must not lead to them. */
const UNSAFE = ['force-http', 'no-check-certificate']

/** The long flag that an unknown one abbreviates or misspells. The shorter the word, the fewer edits say anything. */
function flagLike(written: string, names: FlagNames): string | undefined {
  if (written.length < 2) return undefined
  // A user who writes --no-NAME wants the opposite of --NAME.
  const fits = (name: string) => name.length > 1 && !UNSAFE.includes(name) && written !== `no-${name}`
  const long = [...names].filter(([name, { isHidden }]) => !isHidden && fits(name)).map(([name]) => name)
  return (
    closestMatch(written, long, 1) ??
    long.find((name) => name.startsWith(written)) ??
    closestMatch(written, long, Math.min(written.length - 2, Math.max(2, Math.floor(written.length / 3))))
  )
}

function parseBoolFlag(text: string, written: string): boolean {
  const value = parseGoBool(text)
  if (value !== undefined) return value
  throw new FlagError(`invalid boolean value ${JSON.stringify(text)} for -${written}: parse error`)
}

/**
 * Separates a command's flags from its arguments. They may appear in any order, and everything after `--` is an
 * argument. Throws FlagError, HelpRequested.
 */
export function readWords(
  words: readonly string[],
  names: FlagNames,
): { given: readonly GivenFlag[]; args: readonly string[] } {
  const given: GivenFlag[] = []
  const args: string[] = []
  for (let index = 0; index < words.length;) {
    const word = words[index] ?? ''
    if (word === '--') return { given, args: [...args, ...words.slice(index + 1)] }
    if (!isFlag(word)) {
      args.push(word)
      index++
      continue
    }
    const { flag, next } = readFlag(words, index, names)
    if (flag.name === HELP.name) throw new HelpRequested()
    given.push(flag)
    index = next
  }
  return { given, args }
}

/** Formats a flag and its value as a single argument, for another parser. */
export const flagWord = ({ name, value }: GivenFlag): string => (value === true ? `--${name}` : `--${name}=${value}`)
