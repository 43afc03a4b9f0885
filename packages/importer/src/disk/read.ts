/** Turns the entries of a walk into the sources of an upload. */

import { closeSync, openSync, readSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { type AddSource, escapeForTerminal, type FileMetadata } from '@cluster/interface'
import { aclOf, modeWithin } from './acl.ts'
import { missesAttributes } from './attributes.ts'
import { type Entry, errnoOf, nativePath, reasonOf } from './walk.ts'

/**
 * Chunk size for reading files. A file smaller than this is read synchronously, which is ten times faster than
 * opening a stream.
 */
const READ_BYTES = 1024 * 1024
const SECOND_NS = 1_000_000_000n

export interface ReadOptions {
  'preserve-mode'?: boolean
  'preserve-mtime'?: boolean
  /** Receives a line for each file whose ACL cannot be read. */
  onWarning?: (text: string) => void
}

export class FileChangedError extends Error {}

export function sourceOf(entry: Entry, options: ReadOptions): AddSource {
  const { name: path, stats, target } = entry
  const metadata = metadataOf(entry, options)
  if (target !== undefined) return { type: 'symlink', path, target, ...metadata }
  if (stats.isDirectory()) return { type: 'directory', path, ...metadata }
  return { type: 'file', path, content: fileContent(entry.path, Number(stats.size)), ...metadata }
}

let hasWarnedOfNode = false

/** The mode of an entry, less whatever its ACL denies. */
function grantedMode({ path, stats }: Entry, { onWarning }: ReadOptions): number {
  const mode = Number(stats.mode) & 0o7777
  if ((mode & 0o077) === 0 || stats.isSymbolicLink()) return mode
  if (!hasWarnedOfNode && missesAttributes()) {
    hasWarnedOfNode = true
    onWarning?.(
      `warning: Node ${process.version} lacks node:ffi, so a file with an ACL gives its group the ACL's mask. Fix: use the latest Node 26`,
    )
  }
  try {
    const acl = aclOf(path)
    return acl === undefined ? mode : modeWithin(acl, mode, Number(stats.uid))
  } catch (err) {
    if (errnoOf(err) !== 'ENOENT')
      onWarning?.(
        `warning: the ACL of ${escapeForTerminal(path)} cannot be read (${reasonOf(err)}), so only its owner's permissions are stored`,
      )
    return mode & ~0o077
  }
}

function metadataOf(entry: Entry, options: ReadOptions): FileMetadata | undefined {
  const { stats } = entry
  const granted = options['preserve-mode'] ? grantedMode(entry, options) : undefined
  // UnixFS takes a file's mode 0 for "none", which comes back as 0644.
  const mode = granted === 0 && stats.isFile() ? 0o400 : granted
  if (!options['preserve-mtime']) return mode === undefined ? undefined : { mode }
  const nsecs = ((stats.mtimeNs % SECOND_NS) + SECOND_NS) % SECOND_NS
  return { mode, mtime: { secs: Number((stats.mtimeNs - nsecs) / SECOND_NS), nsecs: Number(nsecs) } }
}

export const fileContent = (path: string, size: number): AsyncIterable<Uint8Array> =>
  size <= READ_BYTES ? readSmall(path) : readLarge(path)

/**
 * Reads a file chunk by chunk, reusing one buffer. A stream would allocate a new buffer for each chunk, and those
 * allocations would take half the time of a large upload. Throws FileChangedError if the bytes that were read have changed
 * by the end, because they may be a mixture of two versions. Appending to the file is harmless.
 */
export async function* readLarge(path: string): AsyncIterable<Uint8Array> {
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
      `${escapeForTerminal(path)} changed while it was being read. Fix: try again when nothing is writing to it`,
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
