import { Flags } from '@cluster/cli'
import type { ErrorCode } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { ClientError, EXIT } from '../client-error.ts'
import { pinByCidFlags } from '../flags.ts'
import { escapeError } from '../format/escape.ts'
import type { StatusLine } from '../status-line.ts'
import type { UploadProgress } from '../upload-progress.ts'
import { BaseCommand } from './base-command.ts'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const
const RESUME_HINT =
  'To resume the upload, run the same command again. The peers keep its blocks for 24 hours, unless they run out of space.\n'

/** The codes that mean that a peer or its IPFS node went away during the upload. */
const OUTAGES: readonly ErrorCode[] = [
  'STOPPED',
  'NO_LEADER',
  'UNKNOWN_OUTCOME',
  'PEER_UNREACHABLE',
  'RPC_LOST',
  'IPFS_UNREACHABLE',
]
/** The statuses of a broken connection: no response, or that of a reverse proxy. */
const DISCONNECTED = [0, 502, 503, 504]

/** Whether an upload was cut off. After any other failure, another attempt may well fail in the same way. */
export const isInterruption = (err: unknown): boolean =>
  err instanceof RestError && (err.code === undefined ? DISCONNECTED.includes(err.status) : OUTAGES.includes(err.code))

/** Ends a command whose upload is pinned, but falls short in the given ways. */
export function failIfIncomplete(...shortfalls: readonly (string | undefined)[]): void {
  const text = shortfalls.flatMap((shortfall) => (shortfall ? escapeError(shortfall) : [])).join('\n')
  if (text !== '') throw new ClientError('', text, EXIT.incomplete)
}

/** Without the short name that it has in `pin add`: for an upload, -r means --recursive. */
export const replicationFlag = {
  replication: Flags.integer({ default: 0, description: pinByCidFlags.replication.description ?? '' }),
}

export const ignoreFlags = {
  ignore: Flags.string({
    multiple: true,
    default: [],
    description: 'Skip this path, or the files in added directories that match this .gitignore rule. Can be repeated',
  }),
  'ignore-rules-path': Flags.string({
    multiple: true,
    default: [],
    description: 'File with one .gitignore rule or path per line. Can be repeated',
  }),
}

export const skippedText = (count: number): string =>
  `skipped ${count} hidden ${count === 1 ? 'entry' : 'entries'}; use --hidden`

/** A command that uploads content. */
export abstract class UploadCommand extends BaseCommand {
  #isInterrupted = false

  /** Waits for the upload. If a signal or a failure of the peer interrupts it, tells the user how to resume it. */
  protected async resumable<T>(progress: UploadProgress, line: StatusLine, upload: Promise<T>): Promise<T> {
    const onSignal = (signal: NodeJS.Signals) => {
      line.clear()
      if (progress.isResumable) process.stderr.write(RESUME_HINT)
      // This listener is gone, so the signal now ends the process as usual.
      process.kill(process.pid, signal)
    }
    for (const signal of SIGNALS) process.once(signal, onSignal)
    try {
      return await upload
    } catch (err) {
      this.#isInterrupted = progress.isResumable && isInterruption(err)
      throw err
    } finally {
      for (const signal of SIGNALS) process.off(signal, onSignal)
    }
  }

  /** Prints the hint after the error. */
  protected override async finally(err: Error | undefined): Promise<void> {
    if (this.#isInterrupted) process.stderr.write(RESUME_HINT)
    await super.finally(err)
  }
}
