import type { AbortOptions, Clock } from '@cluster/interface'
import * as z from 'zod'
import type { KuboRpc } from './rpc.ts'

/** Milliseconds after which the release of the daemon is read again. */
const KNOWN_MS = 10_000
const version = z.object({ Version: z.string() })

/** Where Kubo gives the names of pins: for single CIDs (0.38 and later), only in lists (from 0.26), or nowhere. */
export type NamesTold = 'of each' | 'in lists' | 'never'

/** Features that depend on the release of Kubo. */
export interface Abilities {
  readonly names: NamesTold
  /** Whether Kubo announces content to the network that was pinned with `offline=true`. */
  readonly announcesOffline: boolean
  /** Whether Kubo by default writes a block without first asking the disk whether it is there. */
  readonly writesThrough: boolean
}

export const abilitiesOf = (version: string): Abilities => {
  const [major = 0, written = 0] = version.split('.').map(Number)
  const minor = major > 0 ? Number.POSITIVE_INFINITY : written
  const names = minor >= 38 ? 'of each' : minor >= 26 ? 'in lists' : 'never'
  return { names, announcesOffline: minor >= 37, writesThrough: minor >= 33 }
}

export interface ReleaseDeps {
  rpc: KuboRpc
  clock: Clock
  /** Milliseconds for an answer. */
  timeoutMs: number
}

/** Finds out the release of the daemon. It can change whenever the daemon starts. */
export class Release {
  readonly #deps: ReleaseDeps
  #abilities = abilitiesOf('')
  #askAt = Number.NEGATIVE_INFINITY

  constructor(deps: ReleaseDeps) {
    this.#deps = deps
  }

  async abilities({ signal }: AbortOptions): Promise<Abilities> {
    const { rpc, clock, timeoutMs } = this.#deps
    const now = clock.monotonic()
    if (now < this.#askAt) return this.#abilities
    using deadline = rpc.deadline('version', timeoutMs, signal)
    this.#abilities = abilitiesOf((await rpc.json(version, { path: 'version', deadline, kind: 'short' })).Version)
    this.#askAt = now + KNOWN_MS
    return this.#abilities
  }
}
