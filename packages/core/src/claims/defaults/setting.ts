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

export interface FormerDefault {
  readonly factors: Factors
  /** When it ceased to be the default, if it has. A later claim with these factors has asked for them. */
  readonly until?: Pin['timestamp']
}

/** Older pins may still have the defaults in `replaced` and `removed`. */
export interface StoredSetting {
  /** Undefined after `replication unset`. */
  readonly factors: Factors | undefined
  readonly replaced: FormerDefault | undefined
  /** What `replication unset` has removed, if that was the last change or the one before it. */
  readonly removed: FormerDefault | undefined
}

export const entryOf = (factors: Factors, former: Factors, removed: FormerDefault | undefined): Entry => ({
  title: `default replication ${formatFactors(factors)}`,
  fields: {
    factors: formatFactors(factors),
    ...(!areSame(factors, former) && { former: formatFactors(former) }),
    ...(removed && { removed: formatFactors(removed.factors), removed_at: `${removed.until ?? ''}` }),
  },
})

/** What `replication unset` leaves of the record, or undefined if no default is set. */
export function unsetEntryOf(record: Pick<Entry, 'fields'> | undefined): Entry | undefined {
  const removed = record?.fields.factors
  return removed === undefined ? undefined : { title: 'default replication unset', fields: { removed } }
}

function settingOf(pin: Pin | undefined): StoredSetting | undefined {
  const record = recordOf(pin)
  if (record === undefined) return undefined
  const { fields, timestamp } = record
  const [factors, replaced, removed] = [fields.factors, fields.former, fields.removed].map((text) =>
    parseFactors(text ?? ''),
  )
  const removedAt = fields.removed_at ?? ''
  return {
    factors,
    replaced: replaced && { factors: replaced, until: timestamp },
    removed: removed && { factors: removed, until: /^\d+$/.test(removedAt) ? BigInt(removedAt) : timestamp },
  }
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
    return { factors: this.#stored?.factors ?? configured, configured, isSet: this.#stored?.factors !== undefined }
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
