import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  assertNotDiverged,
  type ChangeOptions,
  type CidText,
  ClusterError,
  type NameTarget,
  type Pin,
  type PinListOptions,
  type PinOptions,
  pinOf,
  type ResolveOptions,
  type SizedPin,
  type StateChange,
} from '@cluster/interface'
import type { Provenance } from '@cluster/peer-kit'
import { listWithVersions, mayBeTopOnly, pathSearch, resolveName, showAllNames, showNames } from '@cluster/peer-kit'
import type { ChangeFeed } from '@cluster/pinset'
import { conditionAskedBy, type StatusService, untilKnown } from '../status/index.ts'
import { backupOf } from './bulk/restore.ts'
import type { BulkDeps, ExpiryDeps } from './deps.ts'
import { unpinExpired } from './expiry/expiry.ts'
import { Merges } from './merge.ts'
import { pinCid, planPin, withFactors } from './pin.ts'
import { replacePin } from './replacement.ts'
import { pinAllNodes } from './shards/dag-nodes.ts'
import { PartPins } from './shards/part-pins.ts'
import { unpinCid } from './unpin.ts'

export type PinsDeps = ExpiryDeps &
  BulkDeps & {
    readonly changes: Pick<ChangeFeed, 'read'>
    readonly status: Pick<StatusService, 'health'>
  }

/** Reads and changes the pinset. Bulk changes (`bulk/`) and reallocations (`Placement`) bypass it. */
export class PinService {
  readonly #deps: PinsDeps
  readonly #merges: Merges

  constructor(deps: PinsDeps) {
    this.#deps = deps
    this.#merges = new Merges(deps)
  }

  async pinGet(cid: CidText): Promise<SizedPin> {
    if (this.#deps.policy.isInFirstSync()) await untilKnown(this.#deps, cid)
    const pin = await this.#deps.state.get(cid)
    if (pin === undefined) throw new ClusterError('PIN_NOT_FOUND', { cid })
    return showNames(this.#deps, await this.#deps.capacity.sizes.ofPin(pin))
  }

  async *pins(filter: number, options: PinListOptions = {}): AsyncIterable<readonly SizedPin[]> {
    const { status, capacity } = this.#deps
    if (this.#deps.policy.isInFirstSync()) await this.#deps.policy.catchUp(options)
    const condition = conditionAskedBy(options)
    const chunks = condition ? status.health.list(condition, options) : listWithVersions(this.#deps, options)
    for await (const chunk of showAllNames(this.#deps, chunks, options)) {
      const matching = chunk.filter(({ type }) => filter === 0 || (type & filter) !== 0)
      if (matching.length > 0) yield await capacity.sizes.ofPins(matching)
    }
  }

  changes(options?: { since?: number } & AbortOptions): AsyncIterable<readonly StateChange[]> {
    assertNotDiverged(this.#deps.consensus.divergence())
    return this.#deps.changes.read(options)
  }

  async readBarrier(options?: AbortOptions): Promise<void> {
    const { consensus } = this.#deps
    // Clients fall back on an ordinary read, which would mislead them while this peer is not synced.
    await this.#deps.policy.awaitKnownWrites(options ?? {})
    if (consensus.readBarrier === undefined)
      throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'read consistently', capability: 'read barriers' })
    await consensus.readBarrier(options)
  }

  resolve(path: string, { searches, ...options }: ResolveOptions = {}): Promise<CidText> {
    return this.#deps.ipfs.resolve(path, { ...options, ...(searches && pathSearch(this.#deps)) })
  }

  async pin(pin: Pin, options?: ChangeOptions & Provenance): Promise<Pin> {
    if (options?.merges) return this.#merges.pin(pin, options)
    return pinCid(this.#deps, this.#deps.placement.asRequested(pin), options)
  }

  async pinPath(path: string, wanted: PinOptions, options?: ChangeOptions): Promise<Pin> {
    return this.pin(pinOf(await this.#search(path, options), wanted), options)
  }

  async pinDryRun(pin: Pin, options?: AbortOptions): Promise<Pin> {
    return (await planPin(this.#deps, pin, options)).pin
  }

  async pinPathDryRun(path: string, wanted: PinOptions, options?: AbortOptions): Promise<Pin> {
    return this.pinDryRun(pinOf(await this.#search(path, options), wanted), options)
  }

  async unpinPath(path: string, options?: ChangeOptions): Promise<Pin> {
    return this.unpin(await this.#search(path, options), options)
  }

  #search(path: string, options?: AbortOptions): Promise<CidText> {
    return this.resolve(path, { ...options, searches: true })
  }

  resolveName(name: string, options?: AbortOptions): Promise<NameTarget> {
    return resolveName(this.#deps, ADMIN_ACCOUNT, [name], options)
  }

  backup(options?: AbortOptions): AsyncIterable<string> {
    return backupOf(this.#deps, options)
  }

  /** Fills in the cluster's replication factors. Throws PIN_INVALID. */
  withFactors(pin: Pin): Pin {
    return withFactors(this.#deps, pin)
  }

  replace(from: CidText, pin: Pin, options?: ChangeOptions): Promise<Pin> {
    return replacePin(this.#deps, from, pin, options)
  }

  async unpin(cid: CidText, options?: ChangeOptions): Promise<Pin> {
    if (this.#deps.policy.isInFirstSync() && this.#deps.policy.mayWrite) await untilKnown(this.#deps, cid, options)
    return unpinCid(this.#deps, cid, options)
  }

  /** Removes the pins that have expired, were replaced, or belong to a killed upload. */
  expire(signal: AbortSignal): Promise<void> {
    return unpinExpired(this.#deps, signal)
  }

  /** Starts the pins of one sharded upload. Throws CONSENSUS_UNSUPPORTED. */
  beginSharded(): PartPins {
    return new PartPins(this.#deps)
  }

  /** Pins the cluster DAG nodes that Go peers and releases before 1.0.0 leave unpinned. */
  async pinClusterDags(options: AbortOptions): Promise<void> {
    const deps = this.#deps
    if (!deps.policy.mayWrite) return
    for await (const chunk of deps.state.list(options)) await pinAllNodes(deps, chunk.filter(mayBeTopOnly), options)
  }
}
