import measure from 'fast-string-truncated-width'
import { escapeForTerminal } from './format/escape.ts'

/** A line on a terminal that is updated in place. If the output is not a terminal, `show` writes nothing. */
export class StatusLine {
  readonly #terminal: Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'>
  #isShown = false

  constructor(terminal: Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'> = process.stderr) {
    this.#terminal = terminal
  }

  get isVisible(): boolean {
    return this.#terminal.isTTY
  }

  /** The last column stays free, because writing to it starts a new line in some terminals. */
  get width(): number {
    return (this.#terminal.columns || 80) - 1
  }

  show(text: string): void {
    if (!this.isVisible) return
    const line = escapeForTerminal(text)
    this.#terminal.write(`\r${line.slice(0, measure(line, { limit: this.width }).index)}\x1b[K`)
    this.#isShown = true
  }

  /** Replaces the line with one that stays, which is written even if the output is not a terminal. */
  print(text: string): void {
    this.clear()
    this.#terminal.write(`${escapeForTerminal(text)}\n`)
  }

  /** Removes the line, so that something else can be printed. */
  clear(): void {
    if (this.#isShown) this.#terminal.write('\r\x1b[K')
    this.#isShown = false
  }
}
