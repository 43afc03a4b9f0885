import { buffer } from 'node:stream/consumers'
import { isDataOf } from '@cluster/connector-kit'
import type { Clock } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { atMost, type GuardedHttp } from './guarded-http.ts'

/** The limit of the trustless gateway specification. */
const MAX_BLOCK_BYTES = 2 * 1024 * 1024
const BLOCK_TIMEOUT_MS = 30_000
const MAX_GATEWAYS = 16
/** The requests in flight above which a gateway gets only one. */
const MAX_REQUESTS = 8
const HTTP_ADDRESS = /^\/(?:ip[46]|dns[46]?)\/([\w.:-]+)\/tcp\/(\d+)\/(http|https|tls\/http)(?:\/p2p\/\w+)?$/

/** The URL of an HTTP multiaddress. */
export function gatewayOf(address: string): string | undefined {
  const [, host, port, protocol] = HTTP_ADDRESS.exec(address) ?? []
  if (host === undefined) return undefined
  return URL.parse(`${protocol === 'http' ? 'http' : 'https'}://${host.includes(':') ? `[${host}]` : host}:${port}`)
    ?.origin
}

/** The blocks that one pin is waiting for. */
export interface Wanted {
  readonly blocks: ReadonlySet<CID>
  /** Fires when the pin ends. */
  readonly signal: AbortSignal
  deliver(cid: CID, data: Uint8Array): void
}

interface Gateway {
  readonly url: string
  readonly asked: WeakSet<CID>
  readonly onFailure: (err: unknown) => void
  requests: number
  hasDelivered: boolean
}

/**
 * Fetches the blocks of one pin from trustless gateways. An idle gateway is also asked for a block that another one is
 * working on, so a silent gateway delays nothing. One that fails is dropped until a search finds it again.
 */
export class Gateways {
  readonly #wanted: Wanted
  readonly #http: GuardedHttp
  readonly #clock: Clock
  readonly #gateways = new Map<string, Gateway>()
  readonly #requested = new WeakSet<CID>()
  readonly #delivered = new WeakSet<CID>()
  #requests = 0

  constructor(wanted: Wanted, http: GuardedHttp, clock: Clock) {
    this.#wanted = wanted
    this.#http = http
    this.#clock = clock
  }

  add(url: string, onFailure: (err: unknown) => void): void {
    // An idle gateway has none of the blocks that are missing, and gives up its place.
    const all = [...this.#gateways.values()]
    const idle = all.find((one) => one.requests === 0 && (one.url === url || all.length === MAX_GATEWAYS))
    if (idle !== undefined) this.#gateways.delete(idle.url)
    if (this.#gateways.has(url) || this.#gateways.size === MAX_GATEWAYS) return
    this.#gateways.set(url, { url, onFailure, asked: new WeakSet(), requests: 0, hasDelivered: false })
    this.dispatch()
  }

  /** Starts as many requests as the limits allow. */
  dispatch(): void {
    if (this.#wanted.signal.aborted) return
    for (const gateway of this.#gateways.values())
      for (let cid = this.#nextFor(gateway); cid !== undefined; cid = this.#nextFor(gateway))
        void this.#ask(gateway, cid)
  }

  #nextFor({ requests, hasDelivered, asked }: Gateway): CID | undefined {
    if (requests > 0 && (!hasDelivered || this.#requests >= MAX_REQUESTS)) return undefined
    const open = [...this.#wanted.blocks].filter((cid) => !asked.has(cid) && !this.#delivered.has(cid))
    // Bitswap starts with the oldest wants.
    return open.findLast((cid) => !this.#requested.has(cid)) ?? (requests === 0 ? open[0] : undefined)
  }

  async #ask(gateway: Gateway, cid: CID): Promise<void> {
    gateway.asked.add(cid)
    this.#requested.add(cid)
    gateway.requests++
    this.#requests++
    try {
      const data = await within(this.#clock, BLOCK_TIMEOUT_MS, this.#wanted, ({ signal }) =>
        this.#fetch(gateway.url, cid, signal),
      )
      gateway.hasDelivered = data !== undefined
      if (data === undefined) return
      this.#delivered.add(cid)
      this.#wanted.deliver(cid, data)
    } catch (err) {
      if (this.#gateways.get(gateway.url) === gateway) this.#gateways.delete(gateway.url)
      gateway.onFailure(err)
    } finally {
      this.#requested.delete(cid)
      gateway.requests--
      this.#requests--
      this.dispatch()
    }
  }

  async #fetch(url: string, cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    using response = await this.#http.get(`${url}/ipfs/${cid.toV1()}?format=raw`, 'application/vnd.ipld.raw', signal)
    if (response === undefined) return undefined
    const data = await buffer(atMost(MAX_BLOCK_BYTES, response.body))
    if (!isDataOf(cid, data)) throw new Error(`it sent data that does not match ${cid}`)
    return data
  }
}
