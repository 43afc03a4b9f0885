import { createHash } from 'node:crypto'
import {
  BACKUP_FORMAT,
  type BackupTrailer,
  backupTrailerOf,
  ClusterError,
  errorText,
  Utf8Stream,
} from '@cluster/interface'

/** Bytes. No pin is this large. */
const LINE_MAX = 16 * 1024 * 1024
/** Bytes. The last line is much shorter. */
const FACTS_MAX = 64 * 1024
/** Line ends and empty lines that `sealed` does not write. JSON has no raw CR or LF within a value. */
const FOREIGN_LINE_ENDS = /\r[\r\n]*|\n[\r\n]+/g
const BYTE_ORDER_MARK = /^\xef\xbb\xbf/

/** Passes whole lines with pins on, and puts one at their end that says what they are. */
export async function* sealed(
  lines: AsyncIterable<string>,
  facts: Omit<BackupTrailer, 'format' | 'pins' | 'sha256'>,
): AsyncGenerator<string> {
  const hash = createHash('sha256')
  let pins = 0
  for await (const text of lines) {
    hash.update(text)
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) pins++
    yield text
  }
  const backup: BackupTrailer = { format: BACKUP_FORMAT, ...facts, pins, sha256: hash.digest('hex') }
  yield `${JSON.stringify({ backup })}\n`
}

/**
 * Passes the bytes of a backup on, and gives what it says about itself. At its end it throws BACKUP_DAMAGED if bytes are
 * missing, or are not those that were written. `file` names it in that error. Other line ends, empty lines, a byte order
 * mark and UTF-16 are no damage: editors, git and terminals introduce them.
 */
export async function* checked(
  backup: AsyncIterable<Uint8Array>,
  file: string,
): AsyncGenerator<Uint8Array, BackupTrailer> {
  const utf8 = new Utf8Stream()
  const sum = new LineSum()
  const add = (read: () => Uint8Array): void => {
    try {
      sum.add(read())
    } catch (err) {
      throw new ClusterError('BACKUP_DAMAGED', { file, why: errorText(err) }, { cause: err })
    }
  }
  for await (const chunk of backup) {
    if (chunk.length === 0) continue
    add(() => utf8.push(chunk))
    yield chunk
  }
  add(() => utf8.end())
  const facts = factsIn(sum.lastLine, file)
  if (facts.sha256 === sum.beforeLastLine()) return facts
  throw new ClusterError('BACKUP_DAMAGED', { file, why: 'its content is not what its checksum says' })
}

/** Hashes lines as `sealed` wrote them, in constant memory. Its strings are Latin-1, so a character is a byte. */
class LineSum {
  readonly #hash = createHash('sha256')
  #beforeLast = this.#hash.copy()
  /** The start of the latest line. */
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

  /** The first call with bytes must have a byte order mark in one piece. */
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
    if (this.#lastLength < FACTS_MAX) this.#last += text.slice(start, start + FACTS_MAX)
    this.#lastLength += text.length - start
    if (this.#lastLength > LINE_MAX) throw new RangeError('a line of it has no end')
    this.#isAtLineStart = text.endsWith('\n')
  }
}

function factsIn(line: string, file: string): BackupTrailer {
  let value: unknown
  try {
    value = JSON.parse(line)
  } catch {
    // It is cut off within a line.
  }
  try {
    const facts = backupTrailerOf(value)
    if (facts !== undefined) return facts
  } catch (err) {
    throw new ClusterError('BACKUP_DAMAGED', { file, why: errorText(err) }, { cause: err })
  }
  throw new ClusterError('BACKUP_DAMAGED', { file, why: 'its last line is missing, which has the checksum' })
}

/** Reads a whole backup. Throws BACKUP_DAMAGED. */
export async function checkBackup(backup: AsyncIterable<Uint8Array>, file: string): Promise<BackupTrailer> {
  const reading = checked(backup, file)
  for (;;) {
    const { done, value } = await reading.next()
    if (done) return value
  }
}
