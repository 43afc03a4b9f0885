import { fchmodSync, fstatSync } from 'node:fs'
import { UsageError } from './usage-error.ts'

/**
 * Call this before a secret is printed. If standard output is a file, which the shell has created with the user's umask,
 * this leaves access to its owner alone. Throws UsageError if only another user could do that, as under sudo.
 */
export function narrowStdout(): void {
  // In a worker thread, stdout has no descriptor.
  if (process.stdout.fd !== 1) return
  const stats = fstatSync(1)
  if (!stats.isFile() || (stats.mode & 0o077) === 0) return
  try {
    fchmodSync(1, stats.mode & 0o700)
  } catch (cause) {
    // The file is this user's, so its disk has no permissions, like exFAT.
    if (stats.uid === process.geteuid?.()) return
    throw new UsageError(
      `the output has secrets, and goes to a file of the user ${stats.uid} that others can access (mode ${(stats.mode & 0o777).toString(8)}). ` +
        'Fix: run "chmod 600" on that file, or create it after "umask 077"',
      { cause },
    )
  }
}
