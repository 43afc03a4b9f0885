import type { IncomingMessage } from 'node:http'
import { type Clock, errorText, type Logger } from '@cluster/interface'
import type { IpfsProxyConfig } from './config.ts'
import type { IpfsNode } from './ipfs-node.ts'

export const ALLOW_ORIGIN = 'Access-Control-Allow-Origin'
const CORS_HEADERS = [ALLOW_ORIGIN, 'Vary', 'Access-Control-Allow-Credentials']
const EXPOSED = 'Access-Control-Expose-Headers'
/** Timeout for fetching headers from the IPFS daemon, so that the proxy still responds when the daemon hangs. */
const TIMEOUT_MS = 5_000

const pick = ({ rawHeaders }: IncomingMessage, names: readonly string[]): string[] => {
  const wanted = new Map(names.map((name) => [name.toLowerCase(), name]))
  return rawHeaders.flatMap((name, i) => {
    const canonical = i % 2 === 0 ? wanted.get(name.toLowerCase()) : undefined
    return canonical === undefined ? [] : [canonical, rawHeaders[i + 1] ?? '']
  })
}

const DRAIN_MAX = 64 * 1024

/** Drains a body so that its connection can be reused. Closes the connection instead if the body is too long. */
const discard = (response: IncomingMessage): void => {
  let left = DRAIN_MAX
  response.on('error', () => undefined)
  response.on('data', (chunk: Buffer) => {
    left -= chunk.length
    if (left < 0) response.destroy()
  })
}

/**
 * Copies headers, such as the CORS headers, from the IPFS daemon's responses to the responses that the proxy generates
 * itself. Browsers then treat both kinds of response alike (docs/internals/go/ipfs-proxy.md#headers).
 */
export class ExtractedHeaders {
  readonly #node: IpfsNode
  readonly #config: IpfsProxyConfig
  readonly #clock: Clock
  readonly #logger: Logger
  #cached: readonly string[] = []
  #cachedUntil = Number.NEGATIVE_INFINITY
  #refreshing: Promise<void> | undefined

  constructor(node: IpfsNode, config: IpfsProxyConfig, { clock, logger }: { clock: Clock; logger: Logger }) {
    this.#node = node
    this.#config = config
    this.#clock = clock
    this.#logger = logger
  }

  /** Returns a flat list of names and values, omitting headers that the daemon does not send. Never rejects. */
  async for(req: IncomingMessage, path: string): Promise<readonly string[]> {
    const [cors] = await Promise.all([this.#cors(req, path), this.#refresh()])
    return [...cors, ...this.#cached]
  }

  /** Whether the daemon's settings name this origin. If they allow all origins, it answers with `*`. */
  async listsOrigin(origin: string): Promise<boolean> {
    const headers = ['Origin', origin, 'Access-Control-Request-Method', 'POST']
    const found = await this.#request('OPTIONS', this.#config.extract_headers_path, headers, [ALLOW_ORIGIN])
    return found?.[1] === origin
  }

  /**
   * Fetches the daemon's CORS headers for this request. They are not cached, because they depend on the origin and the
   * method.
   */
  async #cors({ method = '', headers: { origin } }: IncomingMessage, path: string): Promise<string[]> {
    const headers = [...(origin === undefined ? [] : ['Origin', origin]), 'Access-Control-Request-Method', method]
    return (await this.#request('OPTIONS', path, headers, CORS_HEADERS)) ?? []
  }

  #refresh(): Promise<void> {
    if (this.#clock.monotonic() < this.#cachedUntil) return Promise.resolve()
    this.#refreshing ??= this.#fetch().finally(() => {
      this.#refreshing = undefined
    })
    return this.#refreshing
  }

  async #fetch(): Promise<void> {
    const { extract_headers_path: path, extract_headers_extra: extra, extract_headers_ttl: ttl } = this.#config
    const found = await this.#request('POST', path, ['Content-Length', '0'], [EXPOSED, ...extra])
    if (found === undefined) return
    this.#cached = found
    this.#cachedUntil = ttl === 0 ? Number.POSITIVE_INFINITY : this.#clock.monotonic() + ttl
  }

  /** Returns the given headers of the daemon's response, or undefined if the request fails. */
  async #request(
    method: string,
    path: string,
    headers: readonly string[],
    names: readonly string[],
  ): Promise<string[] | undefined> {
    const limit = new AbortController()
    const timer = this.#clock.schedule(TIMEOUT_MS, () => limit.abort())
    try {
      const request = { method, path, headers: ['Host', 'localhost', ...headers], signal: limit.signal }
      const response = await this.#node.request(request)
      response.once('close', () => timer.cancel())
      discard(response)
      return pick(response, names)
    } catch (err) {
      timer.cancel()
      this.#logger.debug('cannot fetch headers from the IPFS daemon', { path, err: errorText(err) })
      return undefined
    }
  }
}
