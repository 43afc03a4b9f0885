/** The command line is invalid. */
export class UsageError extends Error {
  override readonly name: string = 'UsageError'
}

/** A flag is unknown, or its value is missing or invalid. The message is the same as in Go. */
export class FlagError extends UsageError {
  override readonly name = 'FlagError'
  /** The line to print after the message. It names the flag that an unknown one resembles, if any. */
  readonly advice: string

  constructor(message: string, options?: ErrorOptions & { readonly like?: string | undefined }) {
    super(message, options)
    this.advice = `${options?.like === undefined ? '' : `Did you mean --${options.like}? `}See --help for all flags.`
  }
}

/** There is no such command. */
export class UnknownCommand extends UsageError {
  override readonly name = 'UnknownCommand'
  /** The first unrecognized word. */
  readonly word: string
  /** All words up to and including the unrecognized one. */
  readonly command: string
  /** A similar command, if there is one. */
  readonly like: string | undefined

  constructor(words: readonly string[], like: string | undefined) {
    super(`unknown command "${words.join(' ')}": ${like === undefined ? 'see --help' : `did you mean "${like}"?`}`)
    this.word = words.at(-1) ?? ''
    this.command = words.join(' ')
    this.like = like
  }
}

/** Thrown when a command's arguments include `--help`, so that the program shows the help. */
export class HelpRequested extends Error {
  override readonly name = 'HelpRequested'
}

/** A plugin command or hook has asked the program to exit. The message may be empty. */
export class PluginExit extends Error {
  override readonly name = 'PluginExit'
  readonly exitCode: number

  constructor(exitCode: number, text: string, options?: ErrorOptions) {
    super(text, options)
    this.exitCode = exitCode
  }
}
