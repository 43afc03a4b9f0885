import type { Readable, Writable } from 'node:stream'
import { UsageError } from '@cluster/cli'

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

  /**
   * Asks up to three times, as Go does. Throws UsageError if the answer is neither y nor n, since a script would
   * otherwise take the skipped command for a success.
   */
  async confirm(question: string): Promise<boolean> {
    for (let attempt = 0; attempt < 3; attempt++) {
      const answer = (await this.ask(`${question} `))?.trim().toLowerCase() ?? ''
      if (answer === 'y' || answer === 'n') return answer === 'y'
      if (answer === '') break
      this.#output.write("Please press either 'y' or 'n'\n")
    }
    throw new UsageError('the prompt was not answered, so nothing was changed. Fix: answer y or n, or add --force')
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

/** Asks one question, for a command that reads nothing else. Throws like `Prompt.confirm`. */
export async function confirm(input: Readable, output: Pick<Writable, 'write'>, question: string): Promise<boolean> {
  const prompt = new Prompt(input, output)
  return prompt.confirm(question).finally(() => prompt.close())
}
