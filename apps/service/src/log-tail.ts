import { stripVTControlCharacters } from 'node:util'

const LINES_MAX = 300
/** Maximum length of a stored log line. Longer lines, such as those with a stack trace, are truncated. */
const LENGTH_MAX = 2_000

/** Keeps the most recent log lines for the REST API. */
export class LogTail {
  #lines: string[] = []

  get lines(): readonly string[] {
    return this.#lines
  }

  /** `line` ends with a newline and may contain color codes. */
  add(line: string): void {
    this.#lines.push(stripVTControlCharacters(line.slice(0, LENGTH_MAX)).trimEnd())
    if (this.#lines.length >= 2 * LINES_MAX) this.#lines = this.#lines.slice(-LINES_MAX)
  }
}
