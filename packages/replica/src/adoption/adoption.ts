import type {
  AbortOptions,
  Alert,
  CidText,
  Logger,
  PeerId,
  Startable,
  StateChange,
  StateReader,
} from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { CidSet } from '@cluster/pinset'
import { alertOf, callAll, type Loop, pause, unlessAborted, type Workers } from '@cluster/runtime'
import { isPin, Ledger } from '../tracker/ledger.ts'
import type { StatePinTracker } from '../tracker/pin-tracker.ts'
import { presumeWanted } from '../tracker/sweep.ts'
import { type AdoptDeps, type AdoptOptions, adopt } from './adopt.ts'
import { doubtAbout, type HistoryDeps } from './history.ts'
import { withdrawPresumptions } from './presumptions.ts'
import type { AdoptionStage, AdoptionStore, Orphans } from './store.ts'

const POLL_MS = 250
/** Milliseconds between two scans of IPFS for pins that this peer created before it rejoined the cluster. */
const PASS_INTERVAL_MS = 10_000
const REMOVING_ORPHANS = 'docs/reference/peer-operations.md#removing-orphans'

export interface AdoptionDeps extends AdoptDeps, HistoryDeps {
  readonly store: AdoptionStore
  readonly state: AdoptDeps['state'] &
    HistoryDeps['state'] &
    Pick<StateReader, 'list'> & {
      readonly count: number
      onChange(listener: (changes: readonly StateChange[]) => void): () => void
    }
  readonly ipfs: AdoptDeps['ipfs'] &
    Pick<IpfsPort, 'holdsOrphan' | 'isPrivate' | 'indexVersion' | 'namesPins'> & {
      id(options?: AbortOptions): Promise<{ id: PeerId | undefined }>
    }
  readonly remote: HistoryDeps['remote'] & Pick<RemotePeers, 'id'>
  readonly tracker: Pick<StatePinTracker, 'hasCompared' | 'verify'>
  /** Whether the pinset may have lost a write that no other peer has. */
  readonly mayHaveLostWrites?: () => boolean
  readonly workers: Workers
  readonly logger: Logger
}

/**
 * A peer keeps a ledger of the IPFS pins that it creates. A peer that rejoins the cluster starts a new ledger, which
 * lacks the pins that it created earlier (docs/internals/content.md#when-a-peer-rejoins). This task finds those pins and adds
 * them to the ledger, so that the tracker can unpin them. Start this task before the tracker, which also writes to the
 * ledger.
 */
export class Adoption implements Startable, Orphans {
  readonly #deps: AdoptionDeps
  readonly #stopped = new AbortController()
  /**
   * Pins that the cluster created in IPFS, but that are not in the pinset. If one enters the pinset, IPFS is scanned
   * again.
   */
  readonly #orphans = new CidSet()
  /** Orphans that have entered the pinset, and that the saved list may still have. */
  readonly #repinned = new CidSet()
  readonly #scanned = Promise.withResolvers<void>()
  /** Whether another scan is needed. */
  #isDue = true
  /** Set once orphans have been found. */
  #alert: Alert | undefined
  /**
   * True if a scan of IPFS has added ledger entries, and the tracker has not processed those entries yet. It stays true
   * even if the scan fails later.
   */
  #hasNewEntries = false
  #loop: Loop | undefined
  #unsubscribe = () => {}

  constructor(deps: AdoptionDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    const { store, ledger, ipfs, mayHaveLostWrites, logger } = this.#deps
    try {
      let stage = await store.stage()
      if (stage === undefined) {
        stage = ledger.hasLost || !(await ledger.isUnused()) ? 'named' : 'former'
        await store.setStage(stage)
      }
      // The repository of an embedded node may have been restored from an old copy, with pins that were removed since.
      // Only this peer can see those, so it scans at every start.
      if (stage === 'done' && ipfs.isPrivate()) stage = 'named'
      if (stage === 'done' && !mayHaveLostWrites?.()) this.#scanned.resolve()
      else this.#beginScans(stage)
      if (stage === 'former') await this.#inheritLeases()
    } catch (err) {
      logger.error('cannot scan IPFS for pins that this peer created earlier; will retry at the next start', { err })
    }
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    this.#unsubscribe()
    await this.#loop?.stop()
    this.#orphans.clear()
    // If an orphan was pinned and unpinned again since the last scan, the saved list still has it, and the next start
    // would keep its content. So the list is saved without it.
    if (this.#repinned.size > 0)
      await this.#deps.store
        .saveOrphans(this.#saved())
        .catch((err: unknown) => this.#deps.logger.warn('cannot update the list of orphans', { err }))
  }

  /** A few orphans are normal after a rejoin. If they outnumber the pinset, the cluster has probably lost its state. */
  get alerts(): readonly Alert[] {
    return this.#alert !== undefined && this.#orphans.size > this.#deps.state.count ? [this.#alert] : []
  }

  async whenScanned({ signal = this.#stopped.signal }: AbortOptions): Promise<void> {
    await unlessAborted(this.#scanned.promise, signal)
  }

  has(cid: CidText): boolean {
    return this.#orphans.has(cid)
  }

  async *list(options: AbortOptions): AsyncIterable<CidText> {
    const { ipfs } = this.#deps
    for await (const cid of this.#saved()) if (await ipfs.holdsOrphan(cid, options)) yield cid
  }

  async *#saved(): AsyncIterable<CidText> {
    for await (const cid of this.#deps.store.savedOrphans?.() ?? []) if (!this.#repinned.has(cid)) yield cid
  }

  /**
   * Uploads that were running when the peer left may have left temporary IPFS pins. This copies their entries from the
   * former ledger, so that `BlockStore`, which starts later, removes those pins.
   */
  async #inheritLeases(): Promise<void> {
    const { store, ledger } = this.#deps
    await using former = await store.openFormer()
    if (former === undefined) return
    for await (const entries of new Ledger(former.ledger).list(({ state }) => state === 'temporary'))
      await Promise.all(entries.map(([cid, entry]) => ledger.set(cid, entry)))
  }

  #beginScans(first: AdoptionStage): void {
    const { state, tracker, policy, workers, clock } = this.#deps
    let stage = first
    const run = async (signal: AbortSignal) => {
      // Wait until the tracker has compared the pinset with IPFS at startup. If this peer replaces a Go peer, the
      // tracker takes over that peer's IPFS pins, but only while the ledger is empty. The scan below would add
      // entries to the ledger.
      while (!tracker.hasCompared) await pause(clock, POLL_MS, signal)
      await policy.sync.whenSynced({ signal })
      this.#isDue = false
      stage = await this.#pass(stage, signal)
      this.#scanned.resolve()
      if (stage !== 'done') return undefined
      this.#unsubscribe()
      this.#orphans.clear()
      return Number.POSITIVE_INFINITY
    }
    const loop = workers.add({
      name: 'scanning IPFS for earlier pins',
      intervalMs: () => (this.#isDue ? PASS_INTERVAL_MS : Number.POSITIVE_INFINITY),
      retryMs: () => PASS_INTERVAL_MS,
      run,
    })
    this.#loop = loop
    this.#unsubscribe = state.onChange((changes) => {
      for (const change of changes) {
        const isRepinned = change.type === 'pin' && this.#orphans.has(change.pin.cid)
        if (isRepinned) this.#repinned.add(change.pin.cid)
        if (this.#isDue || !(isRepinned || change.type === 'replaced')) continue
        this.#isDue = true
        loop.runIn(PASS_INTERVAL_MS)
      }
    })
    loop.trigger()
  }

  /**
   * Scans IPFS once for pins that this peer created before it rejoined, and returns the next `AdoptionStage`. An
   * interrupted scan can safely be repeated.
   */
  async #pass(stage: AdoptionStage, signal: AbortSignal): Promise<AdoptionStage> {
    const { store, state, ledger, policy, keepsUnnamedPins, goStoppedAt } = this.#deps
    this.#orphans.clear()
    // A tracker that starts with an empty ledger records all pins that are allocated to this peer as cluster-made. With
    // crdt, the pinset may not have arrived by then, so that step is repeated here.
    if (policy.startsUnsynced && stage === 'former' && !keepsUnnamedPins && goStoppedAt === undefined)
      await presumeWanted({ ...this.#deps, config: {} }, { signal })
    if (stage !== 'done') await withdrawPresumptions(this.#deps, { signal })
    let isSameHistory = false
    if (!(await this.#sharesIpfs(signal))) {
      await using former = stage === 'former' ? await store.openFormer() : undefined
      const doubt = former
        ? await doubtAbout(former, this.#deps, signal)
        : 'this peer has no record of them, and no former pinset to compare with'
      isSameHistory = doubt === undefined
      const list = await store.saveOrphans(this.#adopt({ former, isSameHistory, stage, signal }))
      if (list !== undefined)
        this.#warn(list, doubt ?? 'they are also missing from the pinset that this peer had before it rejoined')
    }
    // This call is made only for its side effect: reading the ledger flushes its buffered entries to disk.
    await ledger.some(isPin)
    // Mark this peer's old pinset (from before it rejoined) as outdated, unless the current cluster is empty and has a
    // different history. Such a cluster may have been bootstrapped by mistake, and this peer may still rejoin its
    // old cluster.
    if (isSameHistory || state.count > 0) await store.retireFormer()
    const next = this.#orphans.size > 0 ? 'named' : 'done'
    await store.setStage(next)
    return next
  }

  /**
   * Records the IPFS pins that this peer created before it rejoined, so that the tracker unpins those that are no
   * longer needed. Yields the orphans: pins that must be kept, since they may have been lost from the pinset rather
   * than unpinned.
   */
  async *#adopt(options: AdoptOptions): AsyncIterable<CidText> {
    const { tracker, logger } = this.#deps
    const counts = { retained: 0, unpinned: 0 }
    for await (const { cid, disposition } of adopt(this.#deps, options)) {
      if (disposition === 'orphan') {
        this.#orphans.add(cid)
        yield cid
      } else {
        counts[disposition]++
        this.#hasNewEntries = true
      }
    }
    if (this.#deps.ipfs.isPrivate()) yield* this.#withLostPin({ signal: options.signal })
    if (!this.#hasNewEntries) return
    logger.info('removing IPFS pins that this peer created earlier and no longer needs', counts)
    await tracker.verify({ signal: options.signal })
    this.#hasNewEntries = false
  }

  /** Yields the orphans of earlier scans that this one has missed, because IPFS has lost their pins. */
  async *#withLostPin(options: AbortOptions): AsyncIterable<CidText> {
    const { ipfs, state } = this.#deps
    // This throws while IPFS cannot find its blocks, which leaves the saved list as it is.
    await ipfs.indexVersion(options)
    for await (const cid of this.list(options)) {
      if (this.#orphans.has(cid) || (await state.get(cid)) !== undefined) continue
      this.#orphans.add(cid)
      yield cid
    }
  }

  /**
   * Whether another member uses the same IPFS daemon as this peer. If so, this peer must not remove the IPFS pins that
   * it created before it rejoined, because those same pins may be the other member's replicas.
   */
  async #sharesIpfs(signal: AbortSignal): Promise<boolean> {
    const { ipfs, others, remote, clock } = this.#deps
    if (ipfs.isPrivate()) return false
    const { id } = await ipfs.id({ signal })
    for await (const answer of callAll(others(), (peer, options) => remote.id(peer, options), { clock, signal }))
      if ('value' in answer && id !== undefined && answer.value.ipfs.id === id) return true
    signal.throwIfAborted()
    return false
  }

  #warn(list: string, why: string): void {
    if (this.#alert !== undefined) return
    const { self, clock, logger } = this.#deps
    const value = `The pinset lacks most of what the cluster has pinned on this peer. Restore a backup, or run \`ipfs-cluster-ctl pin import ${list}\` there. If that content is unwanted, remove it (${REMOVING_ORPHANS}) and restart the peer.`
    this.#alert = alertOf({ name: 'pinset_lost', peer: self, value }, clock)
    logger.warn(
      `IPFS holds cluster pins that are not in the pinset: ${this.#orphans.size}. They are kept, since they may have ` +
        `been lost rather than unpinned: ${why}. To pin them again: \`ipfs-cluster-ctl pin import ${list}\`. ` +
        `To remove them: ${REMOVING_ORPHANS}`,
    )
  }
}
