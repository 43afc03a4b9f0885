import { bytesOfKey, type CrdtStore, type MerkleCrdt } from '@cluster/crdt'
import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  type Logger,
  type PeerId,
  type PinsetSync,
  type Readiness,
  type SyncStatus,
  type Timer,
} from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { cidFromBytes } from '@cluster/runtime/forms'

/** A starting peer that is not synced begins to serve after this long without progress, as it would in a partition. */
const STALL_MS = 10_000
const VERSION_HEADS_MAX = 200
/** The version of a pinset that cannot be described by its heads. No peer includes it. */
const TOO_MANY_HEADS = '+'

export interface SyncStateDeps {
  readonly store: Pick<CrdtStore, 'dag' | 'batchedKeys' | 'sequence'>
  readonly replica: () => Pick<MerkleCrdt, 'isSynced' | 'hasHeard' | 'seal'> | undefined
  readonly isInMinority: () => boolean
  readonly offlinePeers: () => readonly PeerId[]
  readonly isConnected: (peer: PeerId) => boolean
  /** Called when the peer is synced for the first time in this run. */
  readonly onSynced: () => void
  readonly wasSyncedBefore: boolean
  readonly clock: Clock
  readonly logger: Logger
}

/** Decides whether a peer is synced, and whether it may serve (docs/internals/crdt.md#when-a-peer-is-synced). */
export class SyncState implements PinsetSync, Readiness {
  readonly #deps: SyncStateDeps
  readonly #caughtUp = Promise.withResolvers<void>()
  #synced: PromiseWithResolvers<void> | undefined
  #stall: Timer | undefined
  #stopped: ClusterError | undefined
  #hasNothingToHear = false
  #isCaughtUp = false
  #syncedAt: number | undefined

  constructor(deps: SyncStateDeps) {
    this.#deps = deps
    // Nobody may be waiting when the peer stops.
    this.#caughtUp.promise.catch(() => undefined)
  }

  start(): void {
    const { store, clock, logger } = this.#deps
    const { state } = store.dag
    this.#stall = clock.schedule(STALL_MS, () => {
      if (store.dag.state !== state && this.#hasHeard) {
        logger.info('syncing the pinset', { changes: store.sequence, missingNodes: store.dag.missing.size })
        return this.start()
      }
      const { message, fix } = this.#notSynced()
      logger.warn(`${message}. Until then it unpins nothing, and collects no garbage. Fix: ${fix}`)
      this.#catchUp()
    })
  }

  stop(): void {
    this.#stopped = new ClusterError('STOPPED', {})
    this.#stall?.cancel()
    this.#caughtUp.reject(this.#stopped)
    this.#synced?.reject(this.#stopped)
  }

  /** Ends the wait for the heads of a trusted peer. */
  expectNoHeads(): void {
    this.#hasNothingToHear = true
    this.update()
  }

  /** Call this when the replica has made progress. */
  update(): void {
    if (!this.isSynced) return
    if (this.#syncedAt === undefined) this.#deps.onSynced()
    this.#syncedAt = this.#deps.clock.monotonic()
    this.#catchUp()
    this.#synced?.resolve()
    this.#synced = undefined
  }

  get isWaiting(): boolean {
    return !this.#hasHeard
  }

  get isSynced(): boolean {
    return this.#stopped === undefined && this.#hasHeard && this.#deps.replica()?.isSynced === true
  }

  get isInMinority(): boolean {
    return this.#deps.isInMinority()
  }

  offlinePeers(): readonly PeerId[] {
    return this.#deps.offlinePeers()
  }

  /** In an earlier run. */
  get wasSyncedBefore(): boolean {
    return this.#deps.wasSyncedBefore
  }

  /** In this run. */
  get hasBeenSynced(): boolean {
    return this.#syncedAt !== undefined
  }

  get isFirstSync(): boolean {
    return !this.hasBeenSynced && !this.wasSyncedBefore
  }

  /** The time since the peer was last synced. */
  get ageMs(): number | undefined {
    if (this.#syncedAt === undefined) return undefined
    return this.isSynced ? 0 : Math.round(this.#deps.clock.monotonic() - this.#syncedAt)
  }

  status(): SyncStatus {
    const { state, missing } = this.#deps.store.dag
    const name = this.isSynced ? 'synced' : this.#hasHeard ? 'syncing' : 'waiting'
    // A peer that is starting sends no pings yet.
    const absentPeers = this.offlinePeers().filter((peer) => !this.#deps.isConnected(peer))
    return {
      state: name,
      heads: state.heads.length,
      height: state.height,
      missingNodes: missing.size,
      ...(this.isFirstSync && { isFirstSync: true }),
      ...(absentPeers.length > 0 && { absentPeers, ...(this.isInMinority && { isInMinority: true }) }),
    }
  }

  async whenSynced({ signal }: AbortOptions = {}): Promise<void> {
    if (this.#stopped) throw this.#stopped
    if (this.isSynced) return
    this.#synced ??= Promise.withResolvers()
    // The caller may have given up by the time that the peer stops.
    this.#synced.promise.catch(() => undefined)
    await unlessAborted(this.#synced.promise, signal)
  }

  version(): string {
    const { heads } = this.#deps.store.dag.state
    return heads.length > VERSION_HEADS_MAX ? TOO_MANY_HEADS : heads.join()
  }

  unpublished(): readonly CidText[] {
    return this.#deps.store.batchedKeys.map((key) => cidFromBytes(bytesOfKey(key) ?? new Uint8Array()))
  }

  publish(): void {
    this.#deps.replica()?.seal()
  }

  async includes(version: string): Promise<boolean> {
    const heads = version === '' ? [] : version.split(',', VERSION_HEADS_MAX + 1)
    const isStored = (id: string) => /^[0-9a-f]{64}$/.test(id) && this.#deps.store.dag.has(id)
    return this.isSynced && heads.length <= VERSION_HEADS_MAX && heads.every(isStored)
  }

  get isCaughtUp(): boolean {
    return this.#isCaughtUp
  }

  whenCaughtUp({ signal }: AbortOptions = {}): Promise<void> {
    return unlessAborted(this.#caughtUp.promise, signal)
  }

  assertCaughtUp(): void {
    if (!this.#isCaughtUp) throw this.#notSynced()
  }

  get #hasHeard(): boolean {
    return this.#hasNothingToHear || this.#deps.replica()?.hasHeard === true
  }

  #notSynced(): ClusterError {
    return new ClusterError('NOT_SYNCED', { missingNodes: this.#deps.store.dag.missing.size })
  }

  #catchUp(): void {
    this.#stall?.cancel()
    this.#isCaughtUp = true
    this.#caughtUp.resolve()
  }
}
