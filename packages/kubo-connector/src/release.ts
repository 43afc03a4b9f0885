import type { AbortOptions, Clock } from '@cluster/interface'
import * as z from 'zod'
import type { KuboRpc } from './rpc.ts'

/** How long the daemon's version is cached. */
const CACHE_TTL_MS = 10_000
const version = z.object({ Version: z.string() })

/**
 * The oldest supported Kubo is 0.20. Content is added with `dag/import`, which in earlier versions can deadlock with
 * garbage collection, and in 0.12 refuses a CAR without roots.
 */
const OLDEST_MINOR = 20

/** Where Kubo reports pin names: for individual CIDs (since 0.38), only in lists (since 0.26), or not at all. */
type PinNameSupport = 'per pin' | 'in lists' | 'never'

/** Features that depend on the Kubo version. */
export interface Capabilities {
  readonly version: string
  /** Says that this version is too old, if it is. */
  readonly unsupported: string | undefined
  readonly names: PinNameSupport
  /** Whether Kubo announces content that was pinned with `offline=true`. */
  readonly announcesOffline: boolean
  /** Whether Kubo by default writes a block without first checking if it is already on disk. */
  readonly writesThrough: boolean
}

const capabilitiesOf = (version: string): Capabilities => {
  const [major = 0, written = 0] = version.split('.').map(Number)
  const minor = major > 0 ? Number.POSITIVE_INFINITY : written
  const names = minor >= 38 ? 'per pin' : minor >= 26 ? 'in lists' : 'never'
  const unsupported =
    minor < OLDEST_MINOR ? `Kubo ${version} is too old: the oldest supported version is 0.${OLDEST_MINOR}` : undefined
  return { version, unsupported, names, announcesOffline: minor >= 37, writesThrough: minor >= 33 }
}

export interface ReleaseDeps {
  rpc: KuboRpc
  clock: Clock
  /** Request timeout. */
  timeoutMs: number
}

/** Detects the daemon's version, which can change whenever the daemon restarts. */
export class Release {
  readonly #deps: ReleaseDeps
  #capabilities = capabilitiesOf('')
  #expiresAt = Number.NEGATIVE_INFINITY

  constructor(deps: ReleaseDeps) {
    this.#deps = deps
  }

  async capabilities({ signal }: AbortOptions): Promise<Capabilities> {
    const { rpc, clock, timeoutMs } = this.#deps
    const now = clock.monotonic()
    if (now < this.#expiresAt) return this.#capabilities
    using deadline = rpc.deadline('version', timeoutMs, signal)
    this.#capabilities = capabilitiesOf((await rpc.json(version, { path: 'version', deadline, kind: 'short' })).Version)
    this.#expiresAt = now + CACHE_TTL_MS
    return this.#capabilities
  }
}
