import { errorText } from '@cluster/interface'
import type { Interfaces } from '@oclif/core'
import { boolean } from '@oclif/core/flags'
import { flagNames, type GivenFlag, readWords } from './go-flags.ts'
import { FlagError } from './usage-error.ts'

type Flags = Interfaces.FlagInput
type Flag = Flags[string]

/** The declarations of a command that decide how its command line is read. */
interface Declarations {
  readonly flags?: Flags | undefined
  readonly baseFlags?: Flags | undefined
  readonly enableJsonFlag?: boolean | undefined
  readonly args?: Interfaces.ArgInput | undefined
  readonly strict?: boolean | undefined
}

/** A command line in oclif's syntax, with the declarations to parse it with. */
export interface Translation {
  readonly argv: string[]
  readonly flags: Flags
  readonly args: Interfaces.ArgInput
  /** Arguments beyond the declared ones. They bypass oclif, which reorders duplicates and takes quadratic time. */
  readonly extra: readonly string[]
}

/** Marks a value that oclif would mistake for a flag. No real argument can contain this character. */
const ESCAPE = '\0'

const commonFlags = ({ baseFlags, enableJsonFlag }: Declarations): Flags => ({
  ...(enableJsonFlag === true && { json: boolean() }),
  ...baseFlags,
})

/** Reads a command line in Go's syntax. Throws FlagError, HelpRequested. */
export const readGoSyntax = (words: readonly string[], command: Declarations): ReturnType<typeof readWords> =>
  readWords(words, flagNames(command.flags ?? {}, commonFlags(command)))

/**
 * Translates a command line from Go's syntax (docs/internals/go/cli.md#flags) to oclif's. Values, defaults and constraints are
 * left to oclif's parser. Throws FlagError, HelpRequested.
 */
export function translate(words: readonly string[], command: Declarations): Translation {
  const { given, args } = readGoSyntax(words, command)
  const argv: string[] = []
  const flags: Flags = {}
  for (const [name, flag] of Object.entries({ ...commonFlags(command), ...command.flags })) {
    const all = given.filter((each) => each.name === name)
    const last = all.at(-1)
    flags[name] = last === undefined ? flag : asGiven(flag, last)
    // A later global flag overrides that of an alias. With a command's own, a user may expect both values to apply.
    const other = all.find(({ value }) => value !== last?.value)
    if (other !== undefined && flag.type === 'option' && !flag.multiple && command.flags?.[name] !== undefined)
      throw new FlagError(`flag -${other.written} takes one value, but is given ${all.length} times`)
    for (const { value } of flag.type === 'option' && flag.multiple ? all : all.slice(-1)) {
      if (typeof value === 'boolean') argv.push(`--${name}`)
      else argv.push(`--${name}=${flag.type === 'option' && !flag.options && /^-./.test(value) ? ESCAPE : ''}${value}`)
    }
  }
  const declared = Object.entries(command.args ?? {})
  const count = command.strict === false && !declared.some(([, arg]) => arg.multiple) ? declared.length : args.length
  return {
    argv: [...argv, '--', ...args.slice(0, count)],
    flags,
    // By default oclif reads a missing argument from stdin, and would consume the input of commands such as `restore`.
    args: Object.fromEntries(declared.map(([name, arg]) => [name, { ignoreStdin: true, ...arg }])),
    extra: args.slice(count),
  }
}

/** Adapts a flag to the values that oclif's syntax cannot express: `=false`, and text that starts with a dash. */
function asGiven(flag: Flag, { written, value }: GivenFlag): Flag {
  if (flag.type === 'boolean') {
    const parse: typeof flag.parse = (_, ...rest) => flag.parse(value === true, ...rest)
    return { ...flag, parse }
  }
  const parse: typeof flag.parse = async (escaped, ...rest) => {
    const text = escaped.replace(ESCAPE, '')
    try {
      return await flag.parse(text, ...rest)
    } catch (err) {
      const reason = errorText(err).replace(/^Expected an integer but received.*/s, 'parse error')
      const cause = new FlagError(`invalid value ${JSON.stringify(text)} for flag -${written}: ${reason}`)
      // oclif rewrites the message of the error that is thrown here, so Go's message travels as its cause.
      throw new Error(reason, { cause })
    }
  }
  return { ...flag, parse }
}

/** Converts an error of oclif's parser to a FlagError. Returns any other error unchanged. */
export function asFlagError(err: unknown): unknown {
  if (!(err instanceof Error)) return err
  if (err.cause instanceof FlagError) return err.cause
  if (!('parse' in err)) return err
  return new FlagError(err.message.replace('\nSee more help with --help', ''), { cause: err })
}
