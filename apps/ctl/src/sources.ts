import { lstatSync, readFileSync, type Stats } from 'node:fs'
import { open, readdir, readlink } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { type AddSource, errorText } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { ClientError } from './client-error.ts'
import type { Ignores } from './ignore-rules.ts'

/**
 * Chunk size for reading files. A file smaller than this is read in a single call, which is ten times faster than
 * opening a stream.
 */
const READ_BYTES = 1024 * 1024

export interface SourceOptions {
  recursive: boolean
  hidden: boolean
  ignores: Ignores
}

export const isUrl = (path: string): boolean => /^https?:\/\//.test(path)

/**
 * Validates the paths before anything is sent. Throws ClientError for a missing path, or a directory without
 * `--recursive`.
 */
export async function checkSources(paths: readonly string[], { recursive }: Pick<SourceOptions, 'recursive'>) {
  for (const path of paths.filter((each) => !isUrl(each))) {
    const found = statOf(withoutSlash(path))
    if (found.isDirectory() && !recursive)
      throw new ClientError('', `${path} is a directory, but Recursive option is not set`)
  }
}

/** Yields the files at the given paths and URLs. Directory entries are sorted by name, as in `ipfs add`. */
export async function* sourcesOf(paths: readonly string[], options: SourceOptions): AsyncIterable<AddSource> {
  for (const path of paths) {
    if (isUrl(path)) yield { type: 'file', path: nameOf(path), content: download(path) }
    else yield* walk(withoutSlash(path), nameOf(path), '', options)
  }
}

/**
 * Removes a trailing slash. With the slash, the OS would follow a symbolic link, but the link itself must be added to
 * IPFS.
 */
const withoutSlash = (path: string): string => join(dirname(path), basename(path))

/**
 * Yields the file at `path`, or the directory and its contents. `below` is the same path relative to the directory
 * named on the command line; ignore rules are matched against it.
 */
async function* walk(path: string, name: string, below: string, options: SourceOptions): AsyncIterable<AddSource> {
  const found = statOf(path)
  if (found.isSymbolicLink()) yield { type: 'symlink', path: name, target: await readlink(path) }
  else if (found.isDirectory()) {
    yield { type: 'directory', path: name }
    const { hidden, ignores } = options
    const entries = (await readdir(path, { withFileTypes: true }))
      .filter((entry) => hidden || !entry.name.startsWith('.'))
      .filter((entry) => !ignores(`${below}${entry.name}${entry.isDirectory() ? '/' : ''}`))
      .map((entry) => entry.name)
    for (const entry of entries.sort()) yield* walk(join(path, entry), `${name}/${entry}`, `${below}${entry}/`, options)
  } else if (found.isFile())
    yield { type: 'file', path: name, content: found.size <= READ_BYTES ? readWhole(path) : readLarge(path) }
  else throw new ClientError('', `${path} is neither a file, a directory nor a symbolic link`)
}

/** Reads a file or a URL. */
export const contentOf = (path: string): AsyncIterable<Uint8Array> => (isUrl(path) ? download(path) : readLarge(path))

/**
 * Reads a file chunk by chunk, reusing one buffer. A stream would allocate a new buffer for each chunk, and those
 * allocations would take half the time of a large upload.
 */
async function* readLarge(path: string): AsyncIterable<Uint8Array> {
  await using file = await open(path)
  const buffer = Buffer.allocUnsafeSlow(READ_BYTES)
  for (;;) {
    const { bytesRead } = await file.read(buffer)
    if (bytesRead === 0) return
    yield buffer.subarray(0, bytesRead)
  }
}

async function* readWhole(path: string): AsyncIterable<Uint8Array> {
  yield readFileSync(path)
}

/** Returns the file name under which a path or a URL is added. */
export const nameOf = (path: string): string => {
  if (!isUrl(path)) return basename(resolve(path))
  const { pathname, hostname } = new URL(path)
  return decodeURIComponent(basename(pathname)) || hostname
}

async function* download(url: string): AsyncIterable<Uint8Array> {
  try {
    const response = await fetch(url)
    if (!response.ok || response.body === null) throw new Error(`HTTP status ${response.status}`)
    yield* response.body
  } catch (err) {
    const cause = err instanceof Error && err.cause instanceof Error ? err.cause : err
    throw new RestError(0, `Get "${url}": ${errorText(cause)}`)
  }
}

/** Stats a path synchronously, which is ten times faster than the async call for thousands of small files. */
function statOf(path: string): Stats {
  try {
    return lstatSync(path)
  } catch (err) {
    const isMissing = err instanceof Error && 'code' in err && err.code === 'ENOENT'
    const why = isMissing ? 'no such file or directory' : errorText(err)
    throw new ClientError('', `lstat ${path}: ${why}`)
  }
}
