import { lstatSync, mkdtempSync, renameSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Throws if only a directory can have this name. */
export function checkFileName(target: string): void {
  if (target.endsWith('/') || target.endsWith(sep))
    throw new Error('the content is a file, but the name ends with a slash: give --output the name of the file')
}

function checkTarget(target: string, isForced: boolean): void {
  const parent = dirname(target)
  if (!statSync(parent, { throwIfNoEntry: false })?.isDirectory())
    throw new Error(`there is no directory ${parent}: create it, or choose another with --output`)
  // With a trailing slash, lstat would not find a file.
  const existing = lstatSync(`${parent}${sep}${basename(target)}`, { throwIfNoEntry: false })
  if (existing === undefined) return
  if (!existing.isFile()) throw new Error('it already exists: choose a new name with --output')
  if (!isForced) throw new Error('it already exists: choose a new name with --output, or replace it with --force')
}

/**
 * Lets `write` create a file or directory in a temporary directory, and moves it to `target` once it is complete. Only
 * a regular file is ever replaced, and only if `isForced`.
 */
export async function save(target: string, isForced: boolean, write: (path: string) => Promise<void>): Promise<void> {
  checkTarget(target, isForced)
  const folder = mkdtempSync(join(dirname(target), '.ipfs-cluster-partial-'))
  // The retries are for a write that is still running in the thread pool when a signal arrives.
  const discard = () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  const stop = (signal: NodeJS.Signals) => {
    discard()
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.once(signal, stop)
  try {
    const staged = join(folder, 'content')
    await write(staged)
    // Check again, because the download may have taken hours.
    checkTarget(target, isForced)
    renameSync(staged, target)
  } finally {
    for (const signal of SIGNALS) process.off(signal, stop)
    discard()
  }
}
