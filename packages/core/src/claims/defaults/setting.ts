/** The cluster's default replication is a record in the pinset, like a site (docs/internals/replication.md#the-default). */

import {
  type Factors,
  formatFactors,
  type Logger,
  type OwnReplication,
  type Pin,
  parseFactors,
  type StateChange,
  type StateReader,
} from '@cluster/interface'
import type { ClusterSettings } from '@cluster/peer-kit'
import { type Entry, recordCid, recordOf } from '@cluster/publishing'

export const SETTING = { kind: 'setting', key: 'replication', cid: recordCid('setting', 'replication') } as const

type FactorSettings = Pick<ClusterSettings, 'replicationFactorMin' | 'replicationFactorMax'>

export const factorsOf = ({ replicationFactorMin: min, replicationFactorMax: max }: FactorSettings): Factors => ({
  min,
  max,
})
export const areSame = (a: Factors, b: Factors): boolean => a.min === b.min && a.max === b.max

export interface StoredSetting {
  readonly factors: Factors
  /** The default that it has replaced, which older pins may still have. */
  readonly former: Factors | undefined
  readonly since: Pin['timestamp']
}

export const entryOf = (factors: Factors, former: Factors): Entry => ({
  title: `default replication ${formatFactors(factors)}`,
  fields: { factors: formatFactors(factors), ...(!areSame(factors, former) && { former: formatFactors(former) }) },
})

function settingOf(pin: Pin | undefined): StoredSetting | undefined {
  const { fields, timestamp: since } = recordOf(pin) ?? {}
  const factors = parseFactors(fields?.factors ?? '')
  return factors && { factors, former: parseFactors(fields?.former ?? ''), since }
}

export interface SettingDeps {
  /** Shared by all parts of the peer. */
  readonly settings: FactorSettings
  readonly state: Pick<StateReader, 'get'>
  readonly logger: Logger
}

/** Keeps the factors in `settings` at those of the cluster if it has set any, and else at the configured ones. */
export class ReplicationSetting {
  readonly #deps: SettingDeps
  #configured: Factors
  #stored: StoredSetting | undefined
  /** Lets a read notice that a newer change has overtaken it. */
  #revision = 0

  constructor(deps: SettingDeps) {
    this.#deps = deps
    this.#configured = factorsOf(deps.settings)
  }

  get stored(): StoredSetting | undefined {
    return this.#stored
  }

  get own(): OwnReplication {
    const configured = this.#configured
    return { factors: this.#stored?.factors ?? configured, configured, isSet: this.#stored !== undefined }
  }

  async load(): Promise<void> {
    const revision = ++this.#revision
    const pin = await this.#deps.state.get(SETTING.cid)
    if (revision === this.#revision) this.#use(pin)
  }

  apply(changes: readonly StateChange[]): void {
    for (const change of changes) {
      if (change.type === 'replaced')
        this.load().catch((err: unknown) => this.#deps.logger.error('cannot read the default replication', { err }))
      else if (change.type === 'pin' && change.pin.cid === SETTING.cid) this.#use(change.pin)
      else if (change.type === 'unpin' && change.cid === SETTING.cid) this.#use(undefined)
    }
  }

  /** Takes the factors of a reloaded configuration. */
  configure(next: FactorSettings): void {
    const configured = factorsOf(next)
    const inForce = this.#stored?.factors
    if (inForce && !areSame(configured, this.#configured) && !areSame(configured, inForce))
      this.#deps.logger.warn(
        `the new replication factors have no effect, because the cluster's default (${formatFactors(inForce)}) overrides them: use \`ipfs-cluster-ctl replication set\``,
      )
    this.#configured = configured
    this.#publish()
  }

  #use(pin: Pin | undefined): void {
    this.#revision++
    this.#stored = settingOf(pin)
    this.#publish()
  }

  #publish(): void {
    const { min, max } = this.own.factors
    Object.assign(this.#deps.settings, { replicationFactorMin: min, replicationFactorMax: max })
  }
}
