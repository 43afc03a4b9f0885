import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { syncPath } from '@cluster/runtime/files'

/**
 * Answers each line with a line: the exit code of `sync`, and its message. `-f` has to open the directory, so all file
 * systems are flushed if it is closed to this user, or if the line says `all`.
 */
const SCRIPT = `set -f
while read -r scope; do
  message=$(if [ "$scope" = one ] && [ -r "$1" ]; then sync -f "$1"; else sync; fi 2>&1)
  echo $? $message
done`

/** The directory's file system, or all of this machine. */
type Scope = 'one' | 'all'

/**
 * Flushes the file system of a directory. Node has no `syncfs`, so this runs `sync -f`. A shell that stays running
 * starts it, because each fork of a large process would block the event loop for over 10 ms.
 */
export class DiskSync {
  readonly folder: string
  #shell: ReturnType<typeof startShell> | undefined

  constructor(folder: string) {
    this.folder = folder
  }

  /** Calls must not overlap. */
  async run(scope: Scope): Promise<void> {
    if (!this.#shell?.isRunning()) this.#shell = startShell(this.folder)
    const answer = await this.#shell.ask(scope)
    if (answer !== '0') {
      this.close()
      throw new Error(answer.replace(/^\d+ /, ''))
    }
    // On macOS, only this also empties the drive's cache.
    if (process.platform === 'darwin') await syncPath(this.folder)
  }

  close(): void {
    this.#shell?.end()
    this.#shell = undefined
  }
}

function startShell(folder: string) {
  // Detached, since Ctrl-C must not end it while the peer finishes its writes. It exits when its input closes.
  const child = spawn('/bin/sh', ['-c', SCRIPT, 'sh', folder], { detached: true, stdio: ['pipe', 'pipe', 'ignore'] })
  let failure = 'the shell that runs `sync` has ended'
  for (const source of [child, child.stdin])
    source.on('error', ({ message }: Error) => {
      failure = message
    })
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return {
    async ask(scope: Scope): Promise<string> {
      child.stdin.write(`${scope}\n`)
      const { done, value } = await lines.next()
      return done ? failure : value
    },
    isRunning: () => child.exitCode === null && child.signalCode === null,
    end: () => void child.stdin.end(),
  }
}
