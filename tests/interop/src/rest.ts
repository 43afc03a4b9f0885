/** Anything that serves the REST routes used by these tests: a TypeScript peer, gopeer, or the Go service. */
export interface RestPeer {
  readonly name: string
  readonly restUrl: string
}

/** The pin fields that both implementations must agree on. Times are in seconds, the precision of snapshots. */
export interface PinFields {
  name: string
  mode: string
  depth: number
  replication: readonly [min: number, max: number]
  allocations: readonly string[]
  metadata: Readonly<Record<string, string>>
  origins: readonly string[]
  /** Unix seconds; 0 for never. */
  expires: number
  /** Unix seconds. */
  timestamp: number
}

const TIMEOUT_MS = 30_000

export async function call(server: RestPeer, method: string, path: string, body?: unknown): Promise<string> {
  const response = await fetch(`${server.restUrl}${path}`, {
    method,
    signal: AbortSignal.timeout(TIMEOUT_MS),
    // Disable keep-alive, because a Go peer may close an idle connection just as the next request is sent.
    headers: { connection: 'close' },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  if (!response.ok) throw new Error(`${method} ${path} on ${server.name}: ${response.status} ${text.trim()}`)
  return text
}

export const linesOf = (text: string) =>
  text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line))

/** Resolves when the pin is acknowledged. */
export async function pin(
  server: RestPeer,
  cid: string,
  options: Readonly<Record<string, string>> = {},
): Promise<void> {
  await call(server, 'POST', `/pins/${cid}?${new URLSearchParams(options)}`)
}

export async function unpin(server: RestPeer, cid: string): Promise<void> {
  await call(server, 'DELETE', `/pins/${cid}`)
}

/** Returns this peer's pinset. */
export async function pinset(server: RestPeer): Promise<Map<string, PinFields>> {
  return new Map(linesOf(await call(server, 'GET', '/allocations')).map((json) => [json.cid, fieldsOf(json)]))
}

// biome-ignore lint/suspicious/noExplicitAny: untyped JSON; a wrong shape fails the comparison that follows.
function fieldsOf(json: any): PinFields {
  const seconds = (text: string | null) => Math.max(0, Math.floor(Date.parse(text ?? '') / 1000) || 0)
  return {
    name: json.name,
    mode: json.mode,
    depth: json.max_depth,
    replication: [json.replication_factor_min, json.replication_factor_max],
    allocations: [...(json.allocations ?? [])].sort(),
    metadata: json.metadata ?? {},
    origins: json.origins ?? [],
    expires: seconds(json.expire_at),
    timestamp: seconds(json.timestamp),
  }
}

/** Writes pins sequentially, round-robin across peers, until stopped. Records the acknowledged ones. */
export class Writer {
  readonly acknowledged = new Set<string>()
  readonly failures: string[] = []
  #running = true
  readonly #done: Promise<void>

  constructor(servers: () => readonly RestPeer[], cidOf: (text: string) => string, tag: string, pauseMs = 10) {
    this.#done = this.#write(servers, cidOf, tag, pauseMs)
  }

  async stop(): Promise<ReadonlySet<string>> {
    this.#running = false
    await this.#done
    return this.acknowledged
  }

  async #write(
    servers: () => readonly RestPeer[],
    cidOf: (text: string) => string,
    tag: string,
    pauseMs: number,
  ): Promise<void> {
    for (let n = 0; this.#running; n++) {
      const targets = servers()
      const target = targets[n % targets.length]
      const cid = cidOf(`${tag} ${n}`)
      try {
        if (target === undefined) throw new Error('no peer is running')
        await pin(target, cid, { name: `${tag} ${n}` })
        this.acknowledged.add(cid)
      } catch (err) {
        this.failures.push(err instanceof Error ? err.message : String(err))
      }
      await new Promise((resolve) => setTimeout(resolve, pauseMs))
    }
  }
}
