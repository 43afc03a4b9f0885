/** The format is detected from this many bytes at the start of the input. */
export const SAMPLE = 64 * 1024

/** Records how a file was understood: its format, and which of its columns (or JSON keys) were read. */
export class Layout {
  readonly formats = new Set<string>()
  readonly columns = new Set<string>()
  /** Set if the file may be one page of a longer listing. */
  whyPartial: string | undefined
  /** Whether the latest row of a list or table has fewer cells than the titles or an earlier row. */
  isRowShort = false
  #width = 0
  readonly #warned = new Set<string>()
  readonly #warn: (text: string) => void

  constructor(warn: (text: string) => void) {
    this.#warn = warn
  }

  get format(): string {
    return [...this.formats].join(' and ')
  }

  noteRow(cells: number, titles = 0): void {
    this.#width = Math.max(this.#width, titles, cells)
    this.isRowShort = cells < this.#width
  }

  /** Prints each distinct warning once. */
  warn(text: string): void {
    if (!this.#warned.has(text)) this.#warn(text)
    this.#warned.add(text)
  }

  ignore(columns: readonly string[]): void {
    const fresh = columns.filter((column) => !this.#warned.has(column))
    if (fresh.length > 0) this.#warn(`ignoring unknown columns: ${fresh.join(', ')}`)
    for (const column of fresh) this.#warned.add(column)
  }
}
