import { type DiskSpace, diskSpaceOf, measureSpace } from '@cluster/core'
import { type Clock, errorText } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { type BackupStatus, backupStatus } from '../backup/scheduled.ts'
import { backupSettingsOf } from '../backup/section.ts'
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { Ipfs } from '../peer/ipfs.ts'

export interface StorageFacts {
  /** Bytes left under the storage limit of IPFS, or on its disk if those are fewer. */
  readonly freeBytes: number
  /** The used and the free bytes together. */
  readonly totalBytes: number
}

export interface IpfsFacts {
  /** Why IPFS is unreachable; undefined if it is reachable. */
  readonly error: string | undefined
  /** Undefined if IPFS is unreachable or cannot measure its repository. */
  readonly storage: StorageFacts | undefined
}

export interface CertificateFacts {
  readonly api: 'restapi' | 'pinsvcapi'
  readonly file: string
  readonly expiresMs: number
}

export interface FactsDeps {
  readonly ipfs: Pick<Ipfs, 'freeBytes'> & { readonly connector: Pick<Ipfs['connector'], 'id' | 'repoStat'> }
  readonly apis: { readonly certificates: readonly CertificateFacts[] }
  /** Returns the current configuration. */
  readonly config: () => Pick<ServiceConfig, 'cluster' | 'consensus'>
  readonly configFolder: string
  readonly clock: Clock
}

/** How long a reader waits for IPFS or a disk. It is well below Prometheus' scrape timeout of 10 s. */
const WAIT_MS = 3_000
const MEASURE_TIMEOUT_MS = 120_000
/** Measuring a large repository takes seconds of disk I/O, so a result is reused for this many times its duration. */
const REUSE_FACTOR = 20

/**
 * What only the daemon knows about its peer, for Prometheus and for webhooks. The methods work while the peer is not
 * ready, never reject, and return within a few seconds.
 */
export class DaemonFacts {
  readonly #deps: FactsDeps
  #storage: StorageFacts | undefined
  #measuring: Promise<void> | undefined
  #reuseUntilMs = 0

  constructor(deps: FactsDeps) {
    this.#deps = deps
  }

  async ipfs(): Promise<IpfsFacts> {
    const { ipfs, clock } = this.#deps
    const error = await within(clock, WAIT_MS, {}, (to) => ipfs.connector.id(to)).then((id) => id.error, errorText)
    if (error !== '') return { error, storage: undefined }
    if (clock.now() >= this.#reuseUntilMs) {
      this.#measuring ??= this.#measure().finally(() => {
        this.#measuring = undefined
      })
      // A slow measurement goes on, and the previous result stands in for it.
      await within(clock, WAIT_MS, {}, async () => this.#measuring).catch(() => undefined)
    }
    return { error: undefined, storage: this.#storage }
  }

  /** Undefined if the disk cannot be measured. */
  stateDisk(): Promise<Pick<DiskSpace, 'free' | 'reserve' | 'isLow'> | undefined> {
    const { config, clock } = this.#deps
    return within(clock, WAIT_MS, {}, async () => diskSpaceOf(modeOf(config()).folder.path)).catch(() => undefined)
  }

  /** Undefined if this peer makes no scheduled backups. */
  async backup(): Promise<BackupStatus | undefined> {
    const { config, configFolder, clock } = this.#deps
    const settings = backupSettingsOf(config().cluster)
    return settings.intervalMs === 0 ? undefined : backupStatus({ settings, configFolder, clock }, WAIT_MS)
  }

  /** The TLS certificates that the APIs serve now, which may be older than the files. */
  certificates(): readonly CertificateFacts[] {
    return this.#deps.apis.certificates
  }

  async #measure(): Promise<void> {
    const { ipfs, clock } = this.#deps
    const startMs = clock.now()
    try {
      const deps = { ipfs: ipfs.connector, freeBytes: ipfs.freeBytes }
      const { used, free } = await within(clock, MEASURE_TIMEOUT_MS, {}, (to) => measureSpace(deps, undefined, to))
      const freeBytes = Math.max(0, Number(free))
      this.#storage = { freeBytes, totalBytes: Number(used) + freeBytes }
      this.#reuseUntilMs = clock.now() + (clock.now() - startMs) * REUSE_FACTOR
    } catch {
      // The disk informer logs why IPFS cannot measure its repository.
      this.#storage = undefined
    }
  }
}
