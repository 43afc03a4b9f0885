import { escapeForTerminal } from './format/escape.ts'

/** A line on a terminal that is updated in place. If the output is not a terminal, nothing is written. */
export class StatusLine {
  readonly #terminal: Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'>
  #isShown = false

  constructor(terminal: Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'> = process.stderr) {
    this.#terminal = terminal
  }

  get isVisible(): boolean {
    return this.#terminal.isTTY
  }

  show(text: string): void {
    if (!this.isVisible) return
    this.#terminal.write(`\r${escapeForTerminal(text).slice(0, (this.#terminal.columns || 80) - 1)}\x1b[K`)
    this.#isShown = true
  }

  /** Removes the line, so that something else can be printed. */
  clear(): void {
    if (this.#isShown) this.#terminal.write('\r\x1b[K')
    this.#isShown = false
  }
}
