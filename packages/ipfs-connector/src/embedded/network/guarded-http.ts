import { isIP, type LookupFunction } from 'node:net'
import type { Clock } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { type GetResponse, get, HttpClient, retryAfterOf } from '@cluster/runtime/http'
import { lru } from '@cluster/runtime/lru'
import { LRUCache } from 'lru-cache'
import type { AddressGuard } from './address-guard.ts'

const POOL = { keepAlive: true, maxFreeSockets: 8, timeout: 4_000 }
/** The statuses that concern the whole server. The `Retry-After` of a 504 is about one block. */
const OVERLOADED: ReadonlySet<number> = new Set([429, 503])
const PAUSES_MAX = 1_024

export class HttpStatusError extends Error {
  readonly status: number

  constructor({ status, via }: GetResponse) {
    super(`HTTP status ${status}${via}`)
    this.status = status
  }
}

/**
 * HTTP requests to routers and providers. Every host passes the guard, also after a redirect. An origin that has sent
 * `Retry-After` gets no request until then, from any pin.
 */
export class GuardedHttp {
  readonly #guard: AddressGuard
  /** The idle connections of an evicted client time out. */
  readonly #clients = new LRUCache<string, HttpClient>({ max: 64, ttl: 60_000 })
  /** By origin, on the monotonic clock. */
  readonly #pausedUntil = lru<number>(PAUSES_MAX)
  readonly #clock: Clock

  constructor(guard: AddressGuard, clock: Clock) {
    this.#guard = guard
    this.#clock = clock
  }

  /** Returns undefined for 404, and throws for other failures. `exempt` is an origin that the operator configured. */
  async get(url: string, accept: string, signal: AbortSignal, exempt?: string): Promise<GetResponse | undefined> {
    const clientFor = async (next: URL) => {
      const leftMs = this.#pauseLeftMs(next.origin)
      if (leftMs > 0)
        throw new Error(`it has sent Retry-After, and is not asked for another ${Math.ceil(leftMs / 1_000)}s`)
      return next.origin === exempt ? new HttpClient(exempt) : await unlessAborted(this.#clientFor(next), signal)
    }
    const response = await get(url, { accept, signal, clientFor })
    if (response.status === 200) return response
    response[Symbol.dispose]()
    if (response.status === 404) return undefined
    if (OVERLOADED.has(response.status)) this.#pause(response)
    throw new HttpStatusError(response)
  }

  stop(): void {
    for (const client of this.#clients.values()) client.close()
  }

  #pauseLeftMs(origin: string): number {
    return Math.max((this.#pausedUntil.get(origin) ?? -Infinity) - this.#clock.monotonic(), 0)
  }

  #pause({ origin, headers }: GetResponse): void {
    const ms = retryAfterOf(headers, this.#clock.now())
    if (ms > this.#pauseLeftMs(origin)) this.#pausedUntil.set(origin, this.#clock.monotonic() + ms)
  }

  async #clientFor({ origin, hostname }: URL): Promise<HttpClient> {
    const known = this.#clients.get(origin)
    if (known !== undefined) return known
    const ips = await this.#guard.ipsOf(hostname.replace(/^\[|\]$/g, ''))
    const checked = ips.map((address) => ({ address, family: isIP(address) }))
    const lookup: LookupFunction = (_name, { all }, done) =>
      setImmediate(() => done(null, all ? checked : (ips[0] ?? ''), checked[0]?.family))
    const client = new HttpClient(origin, { pool: POOL, lookup })
    this.#clients.set(origin, client)
    return client
  }
}

export async function* atMost(maxBytes: number, body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let bytes = 0
  for await (const chunk of body) {
    bytes += chunk.length
    if (bytes > maxBytes) throw new Error(`the response is larger than ${maxBytes} bytes`)
    yield chunk
  }
}
