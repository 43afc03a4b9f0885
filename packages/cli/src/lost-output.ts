import { fstatSync, writeFileSync } from 'node:fs'
import { Writable } from 'node:stream'

/** The exit code of a process killed by SIGPIPE. Node ignores that signal. */
const SIGPIPE_EXIT_CODE = 141

let isWatched = false

/**
 * Handles write errors on the output streams, which would otherwise crash Node with a stack trace.
 *
 * - stderr carries the log: the program continues, since the log's disk may be full while the peer itself works.
 * - stdout carries the results: the program exits with `exitCode`. If the reader has merely closed the pipe, as with
 *   `… | head`, it exits silently.
 */
export function watchOutput(exitCode: number): void {
  if (isWatched) return
  isWatched = true
  // In a worker thread, stdout has no descriptor.
  if (process.stdout.fd === 1 && fstatSync(1).isFile()) {
    const value = Object.assign(new Writable({ write: writeCompletely }), { fd: 1 })
    Object.defineProperty(process, 'stdout', { value })
  }
  process.stderr.on('error', () => undefined)
  // This listener must run before oclif's, which throws.
  process.stdout.prependListener('error', (err: NodeJS.ErrnoException) => {
    if (err.code === 'EPIPE') process.exit(SIGPIPE_EXIT_CODE)
    process.stderr.write(`error writing output: ${err.message}\n`)
    process.exit(exitCode)
  })
}

/** Node's own stdout ignores a short write to a file, so a disk that fills up during the last write would go unnoticed. */
function writeCompletely(chunk: Uint8Array, _: BufferEncoding, done: (err?: Error) => void): void {
  try {
    writeFileSync(1, chunk)
  } catch (err) {
    done(err instanceof Error ? err : new Error(String(err)))
    return
  }
  done()
}
