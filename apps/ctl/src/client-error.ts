import { errorText } from '@cluster/interface'

/** An error that does not come from the API. It is printed as `error <doing>: <text>` on stderr. */
export class ClientError extends Error {
  override readonly name = 'ClientError'
  readonly doing: string
  readonly exitCode: number

  constructor(doing: string, text: string, exitCode: number = EXIT.client) {
    super(text)
    this.doing = doing
    this.exitCode = exitCode
  }
}

/** Goes to stderr even if its cause is an API error, which on stdout would be taken for content. */
export class DownloadError extends ClientError {
  constructor(doing: string, cause: unknown) {
    super(doing, errorText(cause))
    this.cause = cause
  }
}

/** Thrown to end a command with an exit code when the command has already printed its error message. */
export class SilentExit extends Error {
  override readonly name = 'SilentExit'
  readonly exitCode: number

  constructor(exitCode: number) {
    super('')
    this.exitCode = exitCode
  }
}

/**
 * The exit codes of Go's ipfs-cluster-ctl (docs/internals/go/cli.md#exit-codes-of-ipfs-cluster-ctl), plus the verdicts of
 * `peers check` (`unsafe`) and of `health` (`warning`, `critical`), and that of a backup or a download that lacks files,
 * or of an upload that has a single copy.
 */
export const EXIT = {
  ok: 0,
  client: 1,
  api: 2,
  unknownCommand: 3,
  unsafe: 4,
  warning: 4,
  critical: 5,
  incomplete: 6,
  waitTimeout: 62,
} as const
