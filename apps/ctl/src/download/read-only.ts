// Moves and removes downloaded content, whose directories may be read-only. Names need not be UTF-8.
import { chmodSync, closeSync, fchmodSync, lstatSync, openSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { sep } from 'node:path'

const childOf = (parent: Buffer, name: Buffer): Buffer => Buffer.concat([parent, Buffer.from(sep), name])

/** If `path` is a directory to which its owner lacks full access, grants that and returns the former mode. */
export function unlock(path: Buffer | string): number | undefined {
  const found = lstatSync(path)
  if (!found.isDirectory() || (found.mode & 0o700) === 0o700) return undefined
  const mode = found.mode & 0o7777
  chmodSync(path, mode | 0o700)
  return mode
}

/** A directory has to be writable while it gets another parent, because its entry `..` changes. */
export function move(from: Buffer | string, to: Buffer | string): void {
  const mode = unlock(from)
  if (mode === undefined) return void renameSync(from, to)
  // Unlike the new path, a descriptor cannot be replaced by another user.
  const directory = openSync(from, 'r')
  try {
    renameSync(from, to)
    fchmodSync(directory, mode)
  } finally {
    closeSync(directory)
  }
}

function unlockAll(directory: Buffer): void {
  unlock(directory)
  for (const entry of readdirSync(directory, { withFileTypes: true, encoding: 'buffer' }))
    if (entry.isDirectory()) unlockAll(childOf(directory, entry.name))
}

export function discard(path: Buffer | string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) unlockAll(Buffer.from(path))
  // The retries are for a write that is still running in the thread pool when a signal arrives.
  rmSync(path, { recursive: true, force: true, maxRetries: 3 })
}

/** Lets `change` add or remove entries of a directory, which keeps its mode. */
export function changing(directory: Buffer, change: () => void): void {
  const mode = unlock(directory)
  try {
    change()
  } finally {
    if (mode !== undefined) chmodSync(directory, mode)
  }
}
