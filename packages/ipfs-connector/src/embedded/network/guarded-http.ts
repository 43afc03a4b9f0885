import { isIP, type LookupFunction } from 'node:net'
import { unlessAborted } from '@cluster/runtime'
import { type GetResponse, get, HttpClient } from '@cluster/runtime/http'
import { LRUCache } from 'lru-cache'
import type { AddressGuard } from './address-guard.ts'

const POOL = { keepAlive: true, maxFreeSockets: 8, timeout: 4_000 }

export class HttpStatusError extends Error {
  readonly status: number

  constructor({ status, via }: GetResponse) {
    super(`HTTP status ${status}${via}`)
    this.status = status
  }
}

/** HTTP requests to routers and providers. Every host passes the guard, also after a redirect. */
export class GuardedHttp {
  readonly #guard: AddressGuard
  /** The idle connections of an evicted client time out. */
  readonly #clients = new LRUCache<string, HttpClient>({ max: 64, ttl: 60_000 })

  constructor(guard: AddressGuard) {
    this.#guard = guard
  }

  /** Returns undefined for 404, and throws for other failures. `exempt` is an origin that the operator configured. */
  async get(url: string, accept: string, signal: AbortSignal, exempt?: string): Promise<GetResponse | undefined> {
    const clientFor = async (next: URL) =>
      next.origin === exempt ? new HttpClient(exempt) : await unlessAborted(this.#clientFor(next), signal)
    const response = await get(url, { accept, signal, clientFor })
    if (response.status === 200) return response
    response[Symbol.dispose]()
    if (response.status === 404) return undefined
    throw new HttpStatusError(response)
  }

  stop(): void {
    for (const client of this.#clients.values()) client.close()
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
