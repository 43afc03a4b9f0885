import type { Readable, Writable } from 'node:stream'

/** Prompts the user on the terminal. The answers, and any data after them, may also come from a pipe. */
export class Prompt {
  readonly #chunks: AsyncIterator<string | Uint8Array>
  readonly #output: Pick<Writable, 'write'>
  #pending: Buffer = Buffer.alloc(0)

  constructor(input: Readable, output: Pick<Writable, 'write'>) {
    this.#chunks = input[Symbol.asyncIterator]()
    this.#output = output
  }

  /** Returns the answer without its newline, or undefined at the end of the input. */
  async ask(question: string): Promise<string | undefined> {
    this.#output.write(question)
    for (;;) {
      const end = this.#pending.indexOf('\n')
      if (end >= 0) return this.#take(end + 1).replace(/\r?\n$/, '')
      const chunk = await this.#next()
      if (chunk === undefined) return this.#pending.length > 0 ? this.#take(this.#pending.length) : undefined
      this.#pending = Buffer.concat([this.#pending, chunk])
    }
  }

  /** Asks up to three times, as Go does. An empty line, the end of the input or a third invalid answer means no. */
  async confirm(question: string): Promise<boolean> {
    for (let attempt = 0; attempt < 3; attempt++) {
      const answer = (await this.ask(`${question} `))?.trim().toLowerCase() ?? ''
      if (answer === 'y') return true
      if (answer === 'n' || answer === '') return false
      this.#output.write("Please press either 'y' or 'n'\n")
    }
    return false
  }

  /** Yields the remaining input. */
  async *rest(): AsyncGenerator<Uint8Array> {
    if (this.#pending.length > 0) yield this.#pending
    this.#pending = Buffer.alloc(0)
    for (let chunk = await this.#next(); chunk !== undefined; chunk = await this.#next()) yield chunk
  }

  /** Stops reading. Otherwise the open input would keep the process alive. */
  async close(): Promise<void> {
    await this.#chunks.return?.()
  }

  #take(length: number): string {
    const text = this.#pending.toString('utf8', 0, length)
    this.#pending = this.#pending.subarray(length)
    return text
  }

  async #next(): Promise<Buffer | undefined> {
    const { value, done } = await this.#chunks.next()
    return done ? undefined : Buffer.from(value)
  }
}
