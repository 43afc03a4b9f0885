import { once } from 'node:events'
import { jsonString } from '@cluster/interface'
import type { Codec } from '@cluster/interface/api'
import type { RestError } from '@cluster/rest-api/client'
import { escapeError, escapeStrings } from './format/escape.ts'
import { indentJson } from './format/json.ts'

export type Encoding = 'text' | 'json'

/** Prints results on stdout, either as text or as JSON in the same format as the Go program. */
export class Output {
  readonly #encoding: Encoding
  /** Set while stdout applies backpressure. All callers await the same promise. */
  #drained: Promise<unknown> | undefined

  constructor(encoding: Encoding) {
    this.#encoding = encoding
  }

  get isJson(): boolean {
    return this.#encoding === 'json'
  }

  /** Prints a string without a trailing newline. */
  raw(text: string): void {
    process.stdout.write(text)
  }

  line(text: string): void {
    this.raw(`${text}\n`)
  }

  json(compact: string): void {
    this.line(indentJson(compact))
  }

  /** Prints a value, with its strings escaped for the terminal. Prints nothing if `text` returns an empty string. */
  value<T>(value: T, codec: Codec<T>, text: (value: T) => string): void {
    if (this.isJson) this.json(codec.encode(value))
    else {
      const shown = text(escapeStrings(value))
      if (shown !== '') this.line(shown)
    }
  }

  /** Prints one item of a stream, respecting backpressure on stdout. */
  async item<T>(value: T, codec: Codec<T>, text: (value: T) => string): Promise<void> {
    this.value(value, codec, text)
    if (!process.stdout.writableNeedDrain) return
    this.#drained ??= once(process.stdout, 'drain').finally(() => {
      this.#drained = undefined
    })
    await this.#drained
  }

  /** Prints values as they arrive. */
  async stream<T>(values: AsyncIterable<T>, codec: Codec<T>, text: (value: T) => string): Promise<void> {
    for await (const value of values) await this.item(value, codec, text)
  }

  /** Prints an API error. It goes to stdout, where scripts expect it. */
  apiError({ status, message }: Pick<RestError, 'status' | 'message'>): void {
    if (this.isJson) this.json(`{"code":${status},"message":${jsonString(message)}}`)
    else this.line(`An error occurred:\n  Code: ${status}\n  Message: ${escapeError(message)}`)
  }
}
