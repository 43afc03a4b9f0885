import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Clock } from '@cluster/interface'
import { resetConnection } from './list-format.ts'

/** How often credentials are checked again, to notice that a session or a token has expired. */
const CHECK_INTERVAL_MS = 1_000

/** Closes streamed responses and uploads whose credentials are no longer valid. */
export class OpenStreams {
  readonly #clock: Clock
  readonly #isAllowed: (request: IncomingMessage) => boolean
  readonly #open = new Set<ServerResponse>()
  readonly #anonymous = new Set<ServerResponse>()
  #timer: ReturnType<Clock['schedule']> | undefined

  constructor(clock: Clock, isAllowed: (request: IncomingMessage) => boolean) {
    this.#clock = clock
    this.#isAllowed = isAllowed
  }

  add(res: ServerResponse, isAnonymous: boolean): void {
    if (res.destroyed) return
    this.#open.add(res)
    if (isAnonymous) this.#anonymous.add(res)
    res.once('close', () => {
      this.#open.delete(res)
      this.#anonymous.delete(res)
      if (this.#open.size > 0) return
      this.#timer?.cancel()
      this.#timer = undefined
    })
    this.#schedule()
  }

  /** Also closes the anonymous requests that only await their response, which could show the data of accounts. */
  closeAnonymous(): void {
    for (const res of this.#anonymous) res.destroy()
    this.#anonymous.clear()
  }

  check(): void {
    for (const res of this.#open) {
      // Spare a request that only awaits its response, such as the reload that changes the caller's own password.
      // Its credentials are still checked, which cancels the pending writes of a suspended token.
      const isStreaming = !res.writableEnded && (res.headersSent || res.req.complete === false)
      if (this.#isAllowed(res.req) || !isStreaming) continue
      this.#open.delete(res)
      // Without chunks, as in HTTP/1.0, a normal close would mark the response as complete.
      if (res.headersSent && !res.chunkedEncoding) resetConnection(res)
      res.destroy()
    }
  }

  #schedule(): void {
    this.#timer ??= this.#clock.schedule(CHECK_INTERVAL_MS, () => {
      this.#timer = undefined
      this.check()
      if (this.#open.size > 0) this.#schedule()
    })
  }
}
