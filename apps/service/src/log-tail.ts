import { stripVTControlCharacters } from 'node:util'

const LINES_MAX = 300
/** A line may have a whole stack. */
const LENGTH_MAX = 2_000

/** Remembers the latest lines of the log, so that the REST API can show them. */
export class LogTail {
  #lines: string[] = []

  get lines(): readonly string[] {
    return this.#lines
  }

  /** `line` ends with a line break, and may have colours. */
  add(line: string): void {
    this.#lines.push(stripVTControlCharacters(line.slice(0, LENGTH_MAX)).trimEnd())
    if (this.#lines.length >= 2 * LINES_MAX) this.#lines = this.#lines.slice(-LINES_MAX)
  }
}
