import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import {
  BACKUP_FORMAT,
  BACKUP_FORMAT_WITH_ACCOUNTS,
  type BackupTrailer,
  ClusterError,
  errorText,
} from '@cluster/interface'
import { backupTrailerOf } from './backup-format.ts'
import { writeStream } from './files.ts'
import { Utf8Stream } from './text/decode.ts'

export { isBackupText } from './backup-text.ts'

/** Maximum line length in bytes, far more than any pin needs. */
const LINE_MAX = 16 * 1024 * 1024
/** Maximum bytes buffered for the trailer, the last line of a backup. Real trailers are much shorter. */
const TRAILER_MAX = 64 * 1024
/**
 * Matches the line endings and blank lines that an editor may introduce, but that `withTrailer` never writes. They
 * cannot be part of a value, because JSON escapes CR and LF.
 */
const FOREIGN_LINE_ENDS = /\r[\r\n]*|\n[\r\n]+/g
const BYTE_ORDER_MARK = /^\xef\xbb\xbf/

/** Whether a chunk of lines holds accounts. It holds either those or pins. */
export const isAccountText = (text: string): boolean => /^\{"(account|token|request)":/.test(text)

/**
 * Passes the lines of a backup through, one pin per line, and then appends the trailer: a last line with the backup's
 * metadata and checksum.
 */
export async function* withTrailer(
  lines: AsyncIterable<string>,
  { admissions, ...trailer }: Omit<BackupTrailer, 'format' | 'pins' | 'sha256'>,
): AsyncGenerator<string> {
  const hash = createHash('sha256')
  let pins = 0
  let format: BackupTrailer['format'] = BACKUP_FORMAT
  for await (const text of lines) {
    hash.update(text)
    if (isAccountText(text)) format = BACKUP_FORMAT_WITH_ACCOUNTS
    else for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) pins++
    yield text
  }
  // `isBackupText` looks for the other keys at the start of the line.
  const backup: BackupTrailer = { format, ...trailer, pins, sha256: hash.digest('hex'), admissions }
  yield `${JSON.stringify({ backup })}\n`
}

/**
 * Yields the bytes of a backup unchanged, and returns the backup's trailer. If the backup is truncated or modified,
 * throws BACKUP_DAMAGED at the end, with `file` in the message. Different line endings, blank lines, a byte order mark
 * and UTF-16 are tolerated, because editors, git and terminals introduce them.
 */
export async function* checked(
  backup: AsyncIterable<Uint8Array>,
  file: string,
): AsyncGenerator<Uint8Array, BackupTrailer> {
  const utf8 = new Utf8Stream()
  const sum = new LineSum()
  const add = (bytes: Uint8Array): void => {
    try {
      sum.add(bytes)
    } catch (err) {
      throw new ClusterError('BACKUP_DAMAGED', { file, why: errorText(err) }, { cause: err })
    }
  }
  for await (const chunk of backup) {
    if (chunk.length === 0) continue
    add(utf8.push(chunk))
    yield chunk
  }
  add(utf8.end())
  const trailer = trailerIn(sum.lastLine, file)
  if (trailer.sha256 === sum.beforeLastLine()) return trailer
  throw new ClusterError('BACKUP_DAMAGED', { file, why: 'checksum mismatch' })
}

/**
 * Computes the checksum of a backup in constant memory, after restoring the line endings that `withTrailer` wrote. Text
 * is handled as Latin-1, so that one character is one byte.
 */
class LineSum {
  readonly #hash = createHash('sha256')
  #beforeLast = this.#hash.copy()
  /** The leading part of the most recent line. */
  #last = ''
  #lastLength = 0
  #isFirst = true
  #isAtLineStart = true

  get lastLine(): string {
    return Buffer.from(this.#last, 'latin1').toString()
  }

  beforeLastLine(): string {
    return this.#beforeLast.digest('hex')
  }

  /** Hashes the next chunk. If the input has a byte order mark, the first non-empty chunk must contain all of it. */
  add(bytes: Uint8Array): void {
    if (bytes.length === 0) return
    let text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
    if (this.#isFirst) text = text.replace(BYTE_ORDER_MARK, '')
    this.#isFirst = false
    text = text.replace(FOREIGN_LINE_ENDS, '\n')
    if (this.#isAtLineStart && text.startsWith('\n')) text = text.slice(1)
    if (text === '') return
    const start = text.slice(0, -1).lastIndexOf('\n') + 1
    if (start > 0 || this.#isAtLineStart) {
      this.#beforeLast = this.#hash.update(text.slice(0, start), 'latin1').copy()
      this.#last = ''
      this.#lastLength = 0
    }
    this.#hash.update(text.slice(start), 'latin1')
    if (this.#lastLength < TRAILER_MAX) this.#last += text.slice(start, start + TRAILER_MAX)
    this.#lastLength += text.length - start
    if (this.#lastLength > LINE_MAX) throw new RangeError('a line exceeds the maximum length')
    this.#isAtLineStart = text.endsWith('\n')
  }
}

function trailerIn(line: string, file: string): BackupTrailer {
  let value: unknown
  try {
    value = JSON.parse(line)
  } catch {
    // Invalid JSON means that the backup is truncated mid-line. That is reported below as a missing last line.
  }
  try {
    const trailer = backupTrailerOf(value)
    if (trailer !== undefined) return trailer
  } catch (err) {
    throw new ClusterError('BACKUP_DAMAGED', { file, why: errorText(err) }, { cause: err })
  }
  const why = 'the last line, which holds the checksum, is missing, or the file is compressed or not UTF-8'
  throw new ClusterError('BACKUP_DAMAGED', { file, why })
}

/** Reads and verifies an entire backup. Throws BACKUP_DAMAGED. */
export async function checkBackup(backup: AsyncIterable<Uint8Array>, file: string): Promise<BackupTrailer> {
  const reading = checked(backup, file)
  for (;;) {
    const { done, value } = await reading.next()
    if (done) return value
  }
}

/** Writes a backup durably, and verifies the file by reading it back. Throws DISK_FAILED, BACKUP_DAMAGED. */
export async function saveBackup(backup: AsyncIterable<string>, file: string): Promise<BackupTrailer> {
  await writeStream(backup, file)
  return checkBackup(createReadStream(file), file)
}
