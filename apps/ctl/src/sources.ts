import { existsSync, realpathSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import {
  type ReadOptions,
  readLarge,
  sourceOf,
  statOf,
  type WalkOptions,
  walk,
  withoutSlash,
} from '@cluster/importer/disk'
import { type AddSource, errorText } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { get } from '@cluster/runtime/http'
import { publicUrl } from '@cluster/runtime/text'
import { ClientError } from './client-error.ts'
import { escapeForTerminal } from './format/escape.ts'
import { checkStandardInput } from './standard-input.ts'

export interface SourceOptions extends WalkOptions, ReadOptions {
  recursive: boolean
}

export const isUrl = (path: string): boolean => /^https?:\/\//.test(path)

export const isStdin = (path: string): boolean => ['-', '/dev/stdin', '/dev/fd/0', '/proc/self/fd/0'].includes(path)

/**
 * Whether an argument names a stream: the standard input, a named pipe, or a file descriptor, as the shell passes for
 * `<(command)`. The path of a descriptor is a symbolic link, but the user means the data behind it.
 */
export const isStream = (path: string): boolean =>
  isStdin(path) || /^\/(dev|proc\/self)\/fd\/\d+$/.test(path) || statOf(withoutSlash(path)).isFIFO()

/**
 * Validates the paths before anything is sent. Throws for a missing path, a directory without
 * `--recursive`, or two paths that would get the same name.
 */
export async function checkSources(paths: readonly string[], { recursive }: Pick<SourceOptions, 'recursive'>) {
  const stdins = paths.filter(isStdin)
  if (stdins.length > 1) throw new ClientError('', `the standard input can be added only once: ${stdins.join(', ')}`)
  if (stdins.length > 0) checkStandardInput('pass its path, with --recursive')
  for (const path of paths.filter((each) => !isUrl(each) && !isStdin(each))) {
    const found = statOf(withoutSlash(path))
    if (found.isDirectory() && !recursive)
      throw new ClientError('', `${path} is a directory, but Recursive option is not set`)
  }
  for (const [name, same] of Map.groupBy(paths, nameOf))
    if (same.length > 1)
      throw new ClientError(
        '',
        escapeForTerminal(
          `${same.map(publicUrl).join(' and ')} would both be stored as "${name}". Fix: add each by itself, or a directory that holds both`,
        ),
      )
}

/** A user who names a symbolic link probably means its target, but as in Go, only the link is added. */
export const linkWarnings = (paths: readonly string[]): readonly string[] =>
  paths
    .filter((path) => isLocal(path) && statOf(withoutSlash(path)).isSymbolicLink())
    .map((path) => {
      const fix = existsSync(path) ? `. To store the content, add ${realpathSync(path)}` : ''
      return escapeForTerminal(`warning: ${path} is a symbolic link, and only the link is stored${fix}`)
    })

export const isLocal = (path: string): boolean => !isUrl(path) && !isStream(path)

/** Yields the files at the given paths and URLs. */
export async function* sourcesOf(paths: readonly string[], options: SourceOptions): AsyncIterable<AddSource> {
  for (const path of paths) {
    if (isLocal(path)) for (const entry of walk(path, options)) yield sourceOf(entry, options)
    else yield { type: 'file', path: nameOf(path), content: contentOf(path) }
  }
}

/** Reads a file, a stream or a URL. */
export function contentOf(path: string): AsyncIterable<Uint8Array> {
  // Opening `/dev/stdin` fails if the standard input is a socket, as under ssh.
  if (isStdin(path)) return process.stdin
  return isUrl(path) ? download(path) : readLarge(path)
}

/** Returns the file name under which a path or a URL is added. `-` has none, as in `ipfs add`. */
export const nameOf = (path: string): string => {
  if (path === '-') return ''
  if (!isUrl(path)) return basename(resolve(path))
  const { pathname, hostname } = new URL(path)
  return decodeURIComponent(basename(pathname)) || hostname
}

async function* download(url: string): AsyncIterable<Uint8Array> {
  try {
    using response = await get(url)
    // 204 and 205 have no content, not even an empty one, and 206 has only a part.
    if (response.status >= 204) throw new Error(`HTTP status ${response.status}${response.via}`)
    yield* response.body
  } catch (err) {
    throw new RestError(
      0,
      `Get "${url}": ${errorText(err)}`.replaceAll(url, () => publicUrl(url)),
    )
  }
}
