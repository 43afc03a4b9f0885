import { closeSync, existsSync, openSync, readSync, realpathSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import { crc32 } from 'node:zlib'
import { type AddSource, errorText, type FileMetadata, publicUrl } from '@cluster/interface'
import { RestError } from '@cluster/rest-api/client'
import { get } from '@cluster/runtime/http'
import { ClientError } from './client-error.ts'
import { escapeForTerminal } from './format/escape.ts'
import { checkStandardInput } from './standard-input.ts'
import { type Entry, nativePath, statOf, type WalkOptions, walk, withoutSlash } from './walk.ts'

/**
 * Chunk size for reading files. A file smaller than this is read synchronously, which is ten times faster than
 * opening a stream.
 */
const READ_BYTES = 1024 * 1024
const SECOND_NS = 1_000_000_000n

export interface SourceOptions extends WalkOptions {
  recursive: boolean
  'preserve-mode'?: boolean
  'preserve-mtime'?: boolean
  /** Receives a line for each file whose mode cannot be preserved. */
  onWarning?: (text: string) => void
}

export class FileChangedError extends ClientError {}

export const isUrl = (path: string): boolean => /^https?:\/\//.test(path)

export const isStdin = (path: string): boolean => ['-', '/dev/stdin', '/dev/fd/0', '/proc/self/fd/0'].includes(path)

/**
 * Whether an argument names a stream: the standard input, a named pipe, or a file descriptor, as the shell passes for
 * `<(command)`. The path of a descriptor is a symbolic link, but the user means the data behind it.
 */
export const isStream = (path: string): boolean =>
  isStdin(path) || /^\/(dev|proc\/self)\/fd\/\d+$/.test(path) || statOf(withoutSlash(path)).isFIFO()

/**
 * Validates the paths before anything is sent. Throws ClientError for a missing path, a directory without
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

export function sourceOf(entry: Entry, options: SourceOptions): AddSource {
  const { name: path, stats, target } = entry
  const metadata = metadataOf(entry, options)
  if (target !== undefined) return { type: 'symlink', path, target, ...metadata }
  if (stats.isDirectory()) return { type: 'directory', path, ...metadata }
  return { type: 'file', path, content: fileContent(entry.path, Number(stats.size)), ...metadata }
}

function metadataOf({ path, stats }: Entry, options: SourceOptions): FileMetadata | undefined {
  const mode = options['preserve-mode'] ? Number(stats.mode) & 0o7777 : undefined
  if (mode === 0 && stats.isFile())
    options.onWarning?.(
      `warning: ${escapeForTerminal(path)} has the mode 0000, which IPFS does not store: it will be restored as 0644`,
    )
  if (!options['preserve-mtime']) return mode === undefined ? undefined : { mode }
  const nsecs = ((stats.mtimeNs % SECOND_NS) + SECOND_NS) % SECOND_NS
  return { mode, mtime: { secs: Number((stats.mtimeNs - nsecs) / SECOND_NS), nsecs: Number(nsecs) } }
}

export const fileContent = (path: string, size: number): AsyncIterable<Uint8Array> =>
  size <= READ_BYTES ? readSmall(path) : readLarge(path)

/** Reads a file, a stream or a URL. */
export function contentOf(path: string): AsyncIterable<Uint8Array> {
  // Opening `/dev/stdin` fails if the standard input is a socket, as under ssh.
  if (isStdin(path)) return process.stdin
  return isUrl(path) ? download(path) : readLarge(path)
}

/**
 * Reads a file chunk by chunk, reusing one buffer. A stream would allocate a new buffer for each chunk, and those
 * allocations would take half the time of a large upload. Throws FileChangedError if the bytes that were read have changed
 * by the end, because they may be a mixture of two versions. Appending to the file is harmless.
 */
async function* readLarge(path: string): AsyncIterable<Uint8Array> {
  await using file = await open(nativePath(path))
  const buffer = Buffer.allocUnsafeSlow(READ_BYTES)
  const before = await file.stat()
  let length = 0
  let checksum = 0
  for (;;) {
    const { bytesRead } = await file.read(buffer)
    if (bytesRead === 0) break
    const chunk = buffer.subarray(0, bytesRead)
    length += bytesRead
    checksum = crc32(chunk, checksum)
    yield chunk
  }
  if (!before.isFile() || length === 0) return
  const after = await file.stat()
  if (after.mtimeMs === before.mtimeMs && after.size === before.size) return
  if (length < before.size || (await checksumOf(file, length)) !== checksum)
    throw new FileChangedError(
      '',
      `${escapeForTerminal(path)} changed while it was being read. Fix: run the command again when nothing is writing to it`,
    )
}

async function checksumOf(file: FileHandle, length: number): Promise<number> {
  let checksum = 0
  for await (const chunk of file.createReadStream({ start: 0, end: length - 1 })) checksum = crc32(chunk, checksum)
  return checksum
}

/** The buffer of the last small file, for the next one. */
let spare: Buffer | undefined

async function* readSmall(path: string): AsyncIterable<Uint8Array> {
  const file = openSync(nativePath(path), 'r')
  const buffer = spare ?? Buffer.allocUnsafeSlow(READ_BYTES + 1)
  spare = undefined
  try {
    // A file that has not grown is read to its end before the first pause, in which it could change.
    for (let filled = buffer.length; filled === buffer.length;) {
      filled = 0
      for (let read = 1; read > 0; filled += read) read = readSync(file, buffer, filled, buffer.length - filled, null)
      yield buffer.subarray(0, filled)
    }
  } finally {
    closeSync(file)
  }
  spare = buffer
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
