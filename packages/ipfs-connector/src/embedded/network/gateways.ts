import { isDataOf } from '@cluster/connector-kit'
import type { Clock } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import { atMost, type GuardedHttp, HttpStatusError } from './guarded-http.ts'

/** The limit of the trustless gateway specification. */
const MAX_BLOCK_BYTES = 2 * 1024 * 1024
/** A download ends after this long without new bytes, as that specification suggests. */
const SILENCE_MS = 30_000
const MAX_GATEWAYS = 16
/** The requests of a pin above which a gateway gets only one. */
const MAX_REQUESTS = 8
/** A gateway gets one more concurrent request for each block that arrives this soon, and one fewer for any other. */
const FAST_MS = 2_000
/** The statuses that concern one block. Some gateways answer 500 instead of 404. */
const REFUSALS: ReadonlySet<number> = new Set([403, 410, 451, 500])

/** The blocks that one pin is waiting for. */
export interface Wanted {
  readonly blocks: ReadonlySet<CID>
  /** Fires when the pin ends. */
  readonly signal: AbortSignal
  /** Reports how many bytes of a block one download has received so far. */
  onBytes(cid: CID, bytes: number): void
  deliver(cid: CID, data: Uint8Array): void
}

export interface GatewaysDeps {
  readonly http: Pick<GuardedHttp, 'get'>
  readonly clock: Clock
  /** The URLs of the gateways that have most recently sent a block of any pin. */
  readonly recent: { keys(): Iterable<string>; set(url: string, value: true): unknown }
}

interface Gateway {
  readonly url: string
  asked: WeakSet<CID>
  /** For a gateway that no router has named: the one block that it is asked for, until it sends that. */
  only: CID | undefined
  onFailure: ((err: unknown) => void) | undefined
  requests: number
  /** The concurrent requests that it may get. Zero after a failure. */
  window: number
}

const newGateway = (url: string): Gateway => ({
  url,
  asked: new WeakSet(),
  only: undefined,
  onFailure: undefined,
  requests: 0,
  window: 1,
})

/**
 * Fetches the blocks of one pin from trustless gateways. An idle gateway is also asked for a block that another one is
 * working on, so a silent gateway delays nothing. One that fails pauses until a search finds it again, and then goes on
 * with the blocks that it has not been asked for.
 */
export class Gateways {
  readonly #wanted: Wanted
  readonly #deps: GatewaysDeps
  readonly #gateways = new Map<string, Gateway>()
  readonly #requested = new WeakSet<CID>()
  readonly #delivered = new WeakSet<CID>()
  #requests = 0

  constructor(wanted: Wanted, deps: GatewaysDeps) {
    this.#wanted = wanted
    this.#deps = deps
  }

  /** Adds a provider of the pin, or resumes it. */
  add(url: string, onFailure: (err: unknown) => void): void {
    const gateway = this.#gateways.get(url) ?? newGateway(url)
    Object.assign(gateway, { onFailure, only: undefined, window: gateway.window || 1 })
    if (gateway.requests === 0 && this.#nextFor(gateway) === undefined) gateway.asked = new WeakSet()
    this.#admit(gateway)
  }

  /** Asks the gateways that have served earlier pins for one block. Only one that sends it learns of the others. */
  askRecent(cid: CID): void {
    for (const url of [...this.#deps.recent.keys()])
      if (!this.#gateways.has(url)) this.#admit({ ...newGateway(url), only: cid })
  }

  #admit(gateway: Gateway): void {
    this.#gateways.set(gateway.url, gateway)
    if (this.#gateways.size > MAX_GATEWAYS) {
      // An idle gateway has none of the blocks that are missing, and gives up its place.
      const idle = this.#gateways.values().find(({ requests }) => requests === 0)
      this.#gateways.delete((idle ?? gateway).url)
    }
    this.dispatch()
  }

  /** Starts as many requests as the limits allow. */
  dispatch(): void {
    if (this.#wanted.signal.aborted) return
    for (const gateway of this.#gateways.values())
      for (let cid = this.#nextFor(gateway); cid !== undefined; cid = this.#nextFor(gateway))
        void this.#ask(gateway, cid)
  }

  #nextFor({ requests, window, asked, only }: Gateway): CID | undefined {
    if (requests >= window || (requests > 0 && this.#requests >= MAX_REQUESTS)) return undefined
    const open = [...this.#wanted.blocks].filter(
      (cid) => (only ?? cid) === cid && !asked.has(cid) && !this.#delivered.has(cid),
    )
    // Bitswap starts with the oldest wants.
    return open.findLast((cid) => !this.#requested.has(cid)) ?? (requests === 0 ? open[0] : undefined)
  }

  async #ask(gateway: Gateway, cid: CID): Promise<void> {
    const { clock, recent } = this.#deps
    const started = clock.monotonic()
    gateway.asked.add(cid)
    this.#requested.add(cid)
    gateway.requests++
    this.#requests++
    let isFast = false
    try {
      const data = await this.#fetch(gateway.url, cid)
      if (data === undefined) return
      isFast = clock.monotonic() - started < FAST_MS
      this.#delivered.add(cid)
      this.#wanted.deliver(cid, data)
      gateway.only = undefined
      recent.set(gateway.url, true)
    } catch (err) {
      if (!(err instanceof HttpStatusError && REFUSALS.has(err.status))) gateway.window = 0
      gateway.onFailure?.(err)
    } finally {
      if (gateway.window > 0) gateway.window = Math.min(Math.max(gateway.window + (isFast ? 1 : -1), 1), MAX_REQUESTS)
      this.#requested.delete(cid)
      gateway.requests--
      this.#requests--
      this.dispatch()
    }
  }

  /** Undefined if the gateway lacks the block, or another source has sent it first. */
  async #fetch(url: string, cid: CID): Promise<Uint8Array | undefined> {
    const { http, clock } = this.#deps
    const silent = () => new Error(`no data for ${SILENCE_MS / 1_000}s`)
    using silence = new Deadline(clock, SILENCE_MS, { signal: this.#wanted.signal, expired: silent })
    const chunks: Uint8Array[] = []
    let bytes = 0
    try {
      const address = `${url}/ipfs/${cid.toV1()}?format=raw`
      using response = await http.get(address, 'application/vnd.ipld.raw', silence.signal)
      if (response === undefined) return undefined
      for await (const chunk of atMost(MAX_BLOCK_BYTES, response.body)) {
        if (!this.#wanted.blocks.has(cid)) return undefined
        silence.restart()
        chunks.push(chunk)
        bytes += chunk.length
        this.#wanted.onBytes(cid, bytes)
      }
    } catch (err) {
      throw silence.hasPassed ? silent() : err
    }
    const data = Buffer.concat(chunks)
    if (!isDataOf(cid, data)) throw new Error(`it sent data that does not match ${cid}`)
    return data
  }
}
