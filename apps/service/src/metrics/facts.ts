import { PeerFacts } from '@cluster/core'
import type { Clock, Factors, PeerHealthFacts } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { restoreAdvice } from '../backup/advice.ts'
import type { ScheduledBackups } from '../backup/scheduled.ts'
import { backupSettingsOf } from '../backup/section.ts'
import { type BackupStatus, backupStatus } from '../backup/status.ts'
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { sharedSettingDigests } from '../config/shared-settings.ts'
import type { Ipfs } from '../peer/ipfs.ts'

export interface CertificateFacts {
  readonly api: 'restapi' | 'pinsvcapi' | 'gateway' | 's3'
  readonly file: string
  readonly expiresMs: number
}

export interface FactsDeps {
  readonly ipfs: Pick<Ipfs, 'connector' | 'freeBytes' | 'routing'>
  readonly apis: { readonly certificates: readonly CertificateFacts[] }
  readonly backups: Pick<ScheduledBackups, 'hasTried'>
  /** Returns the current configuration. */
  readonly config: () => ServiceConfig
  readonly configFolder: string
  readonly clock: Clock
}

/** How long a reader waits for the disk of the backups. The overview waits for all facts for a second. */
const WAIT_MS = 900
/** When a read of that disk is given up. Each read that hangs occupies a thread, so they must not pile up. */
const READ_TIMEOUT_MS = 86_400_000

/** Adds what only the daemon knows about its peer. */
export class DaemonFacts extends PeerFacts {
  readonly #deps: FactsDeps
  #reading: Promise<BackupStatus> | undefined

  constructor(deps: FactsDeps) {
    const { ipfs, config, clock } = deps
    super({ ipfs: ipfs.connector, freeBytes: ipfs.freeBytes, stateFolder: modeOf(config()).folder.path, clock })
    this.#deps = deps
  }

  /** Undefined if this peer makes no scheduled backups. */
  async backup(): Promise<BackupStatus | undefined> {
    const { config, configFolder, clock } = this.#deps
    const settings = backupSettingsOf(config().cluster)
    const { intervalMs, folder } = settings
    if (intervalMs === 0) return undefined
    this.#reading ??= backupStatus({ settings, configFolder, clock }, READ_TIMEOUT_MS).finally(() => {
      this.#reading = undefined
    })
    const hung = { intervalMs, lastSuccessMs: undefined, error: `${folder} does not respond` }
    return within(clock, WAIT_MS, {}, async () => this.#reading).catch(() => hung)
  }

  async health(replication?: Factors): Promise<Partial<PeerHealthFacts>> {
    const { backups, config, configFolder } = this.#deps
    const status = backups.hasTried ? await this.backup() : undefined
    const routing = this.#deps.ipfs.routing?.() ?? []
    return {
      ...(routing.length > 0 && { routing }),
      backup: status && { intervalMs: status.intervalMs, lastSuccessMs: status.lastSuccessMs, error: status.error },
      restoreAdvice: status?.unrestored && restoreAdvice(config(), configFolder, status.unrestored),
      certificates: this.certificates().map(({ api, expiresMs }) => ({ api, expiresMs })),
      settings: sharedSettingDigests(config(), replication),
    }
  }

  /** The TLS certificates that the APIs serve now, which may be older than the files. */
  certificates(): readonly CertificateFacts[] {
    return this.#deps.apis.certificates
  }
}
