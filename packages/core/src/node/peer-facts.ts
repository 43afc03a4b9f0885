import { type Clock, errorText, type IpfsConnector } from '@cluster/interface'
import { spacePortOf } from '@cluster/peer-kit/ipfs'
import { type DiskSpace, diskSpaceOf, type SpaceDeps, spaceOf } from '@cluster/replica'
import { Stopwatch, within } from '@cluster/runtime'

export interface IpfsFacts {
  /** Why IPFS is unreachable; undefined if it is reachable. */
  readonly error: string | undefined
  /**
   * The bytes left under the storage limit of IPFS, or on its disk if those are fewer, and their sum with the used bytes.
   * Undefined if IPFS is unreachable or cannot measure its repository.
   */
  readonly storage: { readonly freeBytes: number; readonly totalBytes: number } | undefined
}

export interface PeerFactsDeps extends Pick<SpaceDeps, 'freeBytes'> {
  readonly ipfs: Pick<IpfsConnector, 'id' | 'repoStat' | 'isEmbedded'>
  /** The directory of the log and the pinset, unless they are in memory. */
  readonly stateFolder: string | undefined
  readonly clock: Clock
}

/** How long a reader waits for IPFS or a disk. It is well below Prometheus' scrape timeout of 10 s. */
const WAIT_MS = 3_000
const MEASURE_TIMEOUT_MS = 120_000
/** Measuring a large repository takes seconds of disk I/O, so a result is reused for this many times its duration. */
const REUSE_FACTOR = 20

/**
 * Measures a peer's IPFS node and state disk, for Prometheus. The methods work while the peer is not
 * ready, never reject, and return within a few seconds.
 */
export class PeerFacts {
  readonly #deps: PeerFactsDeps
  #storage: IpfsFacts['storage']
  #measuring: Promise<void> | undefined
  #reuseUntilMs = 0

  constructor(deps: PeerFactsDeps) {
    this.#deps = deps
  }

  async ipfs(): Promise<IpfsFacts> {
    const { ipfs, clock } = this.#deps
    const error = await within(clock, WAIT_MS, {}, (to) => ipfs.id(to)).then((id) => id.error, errorText)
    if (error !== '') return { error, storage: undefined }
    if (clock.monotonic() >= this.#reuseUntilMs) {
      this.#measuring ??= this.#measure().finally(() => {
        this.#measuring = undefined
      })
      // A slow measurement goes on, and the previous result stands in for it.
      await within(clock, WAIT_MS, {}, async () => this.#measuring).catch(() => undefined)
    }
    return { error: undefined, storage: this.#storage }
  }

  /** Undefined if there is no such disk, or it cannot be measured. */
  async stateDisk(): Promise<Pick<DiskSpace, 'free' | 'reserve' | 'isLow'> | undefined> {
    const { stateFolder, clock } = this.#deps
    if (stateFolder === undefined) return undefined
    return within(clock, WAIT_MS, {}, () => diskSpaceOf(stateFolder)).catch(() => undefined)
  }

  async #measure(): Promise<void> {
    const { clock, ipfs } = this.#deps
    const deps = { ipfs: spacePortOf(ipfs), freeBytes: this.#deps.freeBytes }
    using work = new Stopwatch(clock)
    try {
      const { used, free } = await within(clock, MEASURE_TIMEOUT_MS, {}, (to) => spaceOf(deps, undefined, to))
      const freeBytes = Math.max(0, Number(free))
      this.#storage = { freeBytes, totalBytes: Number(used) + freeBytes }
      this.#reuseUntilMs = clock.monotonic() + work.read() * REUSE_FACTOR
    } catch {
      // The disk informer logs why IPFS cannot measure its repository.
      this.#storage = undefined
    }
  }
}
