import { PeerFacts } from '@cluster/core'
import type { Clock } from '@cluster/interface'
import { type BackupStatus, backupStatus } from '../backup/scheduled.ts'
import { backupSettingsOf } from '../backup/section.ts'
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import type { Ipfs } from '../peer/ipfs.ts'

export interface CertificateFacts {
  readonly api: 'restapi' | 'pinsvcapi' | 'gateway'
  readonly file: string
  readonly expiresMs: number
}

export interface FactsDeps {
  readonly ipfs: Pick<Ipfs, 'connector' | 'freeBytes'>
  readonly apis: { readonly certificates: readonly CertificateFacts[] }
  /** Returns the current configuration. */
  readonly config: () => Pick<ServiceConfig, 'cluster' | 'consensus'>
  readonly configFolder: string
  readonly clock: Clock
}

/** How long a reader waits for the disk of the backups. */
const WAIT_MS = 3_000

/** Adds what only the daemon knows about its peer. */
export class DaemonFacts extends PeerFacts {
  readonly #deps: FactsDeps

  constructor(deps: FactsDeps) {
    const { ipfs, config, clock } = deps
    super({ ipfs: ipfs.connector, freeBytes: ipfs.freeBytes, stateFolder: modeOf(config()).folder.path, clock })
    this.#deps = deps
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
}
