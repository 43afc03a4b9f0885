import { bool, MsgpackError } from '@cluster/msgpack'
import type { StreamReader } from '@cluster/msgpack/stream'
import type { StreamingMethod } from './methods.ts'

const hasMoreCodec = bool()

/** The arguments of a streaming call. `failure` records a decode error, even if the handler swallows it. */
export class Arguments {
  readonly #reader: StreamReader
  readonly #method: StreamingMethod<unknown, unknown>
  readonly #isDelimited: boolean
  /** The handler's latest read, which may still be pending when the handler returns. */
  #reading: Promise<unknown> | undefined
  #isDiscarded = false
  isEnded = false
  failure: string | undefined

  /** If `isDelimited`, the arguments are marked as `keptStreamingProtocol` describes. Otherwise they end with the stream. */
  constructor(reader: StreamReader, method: StreamingMethod<unknown, unknown>, isDelimited: boolean) {
    this.#reader = reader
    this.#method = method
    this.#isDelimited = isDelimited
  }

  async *read(): AsyncGenerator<unknown> {
    try {
      for (;;) {
        if (this.#isDiscarded) throw new Error('the arguments were read after the call had ended')
        this.#reading = this.#next()
        const arg = await this.#reading
        if (this.isEnded) return
        yield arg
      }
    } catch (err) {
      if (err instanceof MsgpackError) this.failure = `msgpack decode error: ${err.message}`
      throw err
    }
  }

  /** Reads past the last argument, so that the next call on the stream can be read. */
  async discardRest(): Promise<void> {
    this.#isDiscarded = true
    await this.#reading
    while (!this.isEnded) await this.#next()
  }

  async #next(): Promise<unknown> {
    const reader = this.#reader
    this.isEnded = this.#isDelimited ? !(await reader.read(hasMoreCodec)) : await reader.ended()
    return this.isEnded ? undefined : reader.read(this.#method.arg, this.#method.argBytesMax)
  }
}
