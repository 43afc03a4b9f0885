import { type IncomingMessage, type OutgoingHttpHeader, type OutgoingHttpHeaders, ServerResponse } from 'node:http'

export type Headers = OutgoingHttpHeaders | OutgoingHttpHeader[]

/** A response that reports its start to the request scheduler, and counts its body bytes for the access log. */
export class TrackedResponse<Request extends IncomingMessage = IncomingMessage> extends ServerResponse<Request> {
  bodyBytes = 0
  #onStarted: (() => void) | undefined

  /** Calls `callback` once the headers have been sent, or when the response closes before they are sent. */
  onceStarted(callback: () => void): void {
    this.#onStarted = callback
    this.on('close', this.#notifyStarted)
  }

  #notifyStarted(): void {
    const callback = this.#onStarted
    this.#onStarted = undefined
    callback?.()
  }

  override writeHead(status: number, text?: string, headers?: Headers): this
  override writeHead(status: number, headers?: Headers): this
  override writeHead(status: number, ...rest: never[]): this {
    this.#notifyStarted()
    return super.writeHead(status, ...rest)
  }

  override write(chunk: unknown, ...rest: never[]): boolean {
    this.#count(chunk)
    return super.write(chunk, ...rest)
  }

  override end(...args: never[]): this {
    this.#count(args[0])
    return super.end(...args)
  }

  #count(chunk: unknown): void {
    if (typeof chunk === 'string') this.bodyBytes += Buffer.byteLength(chunk)
    else if (chunk instanceof Uint8Array) this.bodyBytes += chunk.length
  }
}

export type TrackedListener = (req: IncomingMessage, res: TrackedResponse) => void
