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
  process.stderr.on('error', () => undefined)
  // This listener must run before oclif's, which throws.
  process.stdout.prependListener('error', (err: NodeJS.ErrnoException) => {
    if (err.code === 'EPIPE') process.exit(SIGPIPE_EXIT_CODE)
    process.stderr.write(`error writing output: ${err.message}\n`)
    process.exit(exitCode)
  })
}
