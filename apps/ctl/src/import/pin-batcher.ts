import type { Pin } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { uploadWithinRate } from '../rate-limit.ts'

interface Waiting extends PromiseWithResolvers<Pin> {
  readonly pin: Pin
}

/**
 * Sends pins in bulk, one request at a time. The pins that become ready during a request form the next one. A single
 * long request would not do: an import waits for results before it reads on, and proxies may buffer a whole request.
 */
export class PinBatcher {
  readonly #client: Pick<RestClient, 'bulk'>
  readonly #waiting: Waiting[] = []
  #isSending = false

  constructor(client: Pick<RestClient, 'bulk'>) {
    this.#client = client
  }

  /** Resolves when the pin is committed. Throws RestError. */
  pin(pin: Pin): Promise<Pin> {
    const waiting = { pin, ...Promise.withResolvers<Pin>() }
    this.#waiting.push(waiting)
    if (!this.#isSending) void this.#sendAll()
    return waiting.promise
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true
    while (this.#waiting.length > 0) await this.#send(this.#waiting.splice(0))
    this.#isSending = false
  }

  async #send(batch: readonly Waiting[]): Promise<void> {
    const changes = batch.map(({ pin }) => ({ type: 'pin' as const, pin }))
    const unanswered = batch.values()
    const steps = uploadWithinRate(() => this.#client.bulk(changes, { command: 'import' }))
    try {
      for await (const { error, code, status = 500 } of steps) {
        const { value: waiting } = unanswered.next()
        if (error === '') waiting?.resolve(waiting.pin)
        else waiting?.reject(new RestError(status, error, code))
      }
    } catch (err) {
      for (const { reject } of unanswered) reject(err)
    }
  }
}
