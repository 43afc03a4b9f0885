/** The command line is wrong. The text says why. */
export class UsageError extends Error {
  override readonly name: string = 'UsageError'
}

/** A flag is unknown, or its value is missing or wrong. The text is that of Go. */
export class FlagError extends UsageError {
  override readonly name = 'FlagError'
}

/** There is no such command. */
export class UnknownCommand extends UsageError {
  override readonly name = 'UnknownCommand'
  /** The first wrong word. */
  readonly word: string
  /** All words up to the wrong one. */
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

/** Thrown when `--help` is among the words of a command, so that the program shows the help. */
export class HelpRequested extends Error {
  override readonly name = 'HelpRequested'
}

/** A command or a hook of a plugin has ended the program. There may be no text. */
export class PluginExit extends Error {
  override readonly name = 'PluginExit'
  readonly exitCode: number

  constructor(exitCode: number, text: string, options?: ErrorOptions) {
    super(text, options)
    this.exitCode = exitCode
  }
}
