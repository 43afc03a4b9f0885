/** A server for the paths of the cluster's REST API that these tests use: a peer of ours, gopeer, or Go's service. */
export interface Speaker {
  readonly name: string
  readonly restUrl: string
}

/** What both sides must agree on about a pin. Seconds, because snapshots hold no more. */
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

const LIMIT_MS = 30_000

export async function call(speaker: Speaker, method: string, path: string, body?: unknown): Promise<string> {
  const response = await fetch(`${speaker.restUrl}${path}`, {
    method,
    signal: AbortSignal.timeout(LIMIT_MS),
    // A Go peer may close a connection that is kept just as the next request is sent.
    headers: { connection: 'close' },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  if (!response.ok) throw new Error(`${method} ${path} on ${speaker.name}: ${response.status} ${text.trim()}`)
  return text
}

export const linesOf = (text: string) =>
  text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line))

/** Resolves when the pin is acknowledged. */
export async function pin(
  speaker: Speaker,
  cid: string,
  options: Readonly<Record<string, string>> = {},
): Promise<void> {
  await call(speaker, 'POST', `/pins/${cid}?${new URLSearchParams(options)}`)
}

export async function unpin(speaker: Speaker, cid: string): Promise<void> {
  await call(speaker, 'DELETE', `/pins/${cid}`)
}

/** The pinset as this peer has it. */
export async function pinset(speaker: Speaker): Promise<Map<string, PinFields>> {
  return new Map(linesOf(await call(speaker, 'GET', '/allocations')).map((json) => [json.cid, fieldsOf(json)]))
}

// biome-ignore lint/suspicious/noExplicitAny: what came over HTTP; a wrong shape fails the comparison that follows.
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

/** Writes pins one after another, on the speakers in turn, until stopped; remembers what was acknowledged. */
export class Writer {
  readonly acknowledged = new Set<string>()
  readonly failures: string[] = []
  #running = true
  readonly #done: Promise<void>

  constructor(speakers: () => readonly Speaker[], cidOf: (text: string) => string, tag: string, pauseMs = 10) {
    this.#done = this.#write(speakers, cidOf, tag, pauseMs)
  }

  async stop(): Promise<ReadonlySet<string>> {
    this.#running = false
    await this.#done
    return this.acknowledged
  }

  async #write(
    speakers: () => readonly Speaker[],
    cidOf: (text: string) => string,
    tag: string,
    pauseMs: number,
  ): Promise<void> {
    for (let n = 0; this.#running; n++) {
      const targets = speakers()
      const target = targets[n % targets.length]
      const cid = cidOf(`${tag} ${n}`)
      try {
        if (target === undefined) throw new Error('no peer runs')
        await pin(target, cid, { name: `${tag} ${n}` })
        this.acknowledged.add(cid)
      } catch (err) {
        this.failures.push(err instanceof Error ? err.message : String(err))
      }
      await new Promise((resolve) => setTimeout(resolve, pauseMs))
    }
  }
}
