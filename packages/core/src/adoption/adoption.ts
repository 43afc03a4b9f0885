import type { AbortOptions, CidText, Logger, PeerId, Startable, StateChange } from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { CidSet } from '../cid-set.ts'
import { callAll } from '../cluster/fan-out.ts'
import { isIpfsUnreachable } from '../ipfs-unreachable.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import { hasEntries } from '../tracker/ledger.ts'
import { type AdoptDeps, type AdoptOptions, adopt } from './adopt.ts'
import { withdrawClaims } from './claims.ts'
import { doubtAbout, type HistoryDeps } from './history.ts'
import type { AdoptionStage, AdoptionStore } from './store.ts'

const POLL_MS = 250
/** Milliseconds between two passes, each of which lists the pins of IPFS. */
const PASS_INTERVAL_MS = 10_000

export interface AdoptionDeps extends AdoptDeps, HistoryDeps {
  readonly store: AdoptionStore
  readonly state: AdoptDeps['state'] &
    HistoryDeps['state'] & {
      readonly count: number
      onChange(listener: (changes: readonly StateChange[]) => void): () => void
    }
  readonly ipfs: AdoptDeps['ipfs'] & { id(options?: AbortOptions): Promise<{ id: PeerId | undefined }> }
  readonly remote: HistoryDeps['remote'] & Pick<RemotePeers, 'id'>
  readonly tracker: { readonly hasCompared: boolean; verify(options: AbortOptions): Promise<void> }
  readonly logger: Logger
}

/**
 * A new ledger does not know the pins that the cluster created in IPFS earlier (docs/content.md#when-a-peer-rejoins).
 * This task records them in the ledger, and leaves their removal to the tracker. Start it before the tracker, which
 * fills the ledger.
 */
export class Adoption implements Startable {
  readonly #deps: AdoptionDeps
  readonly #stopped = new AbortController()
  /** Cluster-created pins that are in IPFS but not in the pinset. They are adopted if they enter the pinset. */
  readonly #orphans = new CidSet()
  #due = Promise.withResolvers<void>()
  #hasWarned = false
  /** The ledger has entries that the tracker has not seen yet, possibly from a failed pass. */
  #hasNewEntries = false
  #running: Promise<void> | undefined

  constructor(deps: AdoptionDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    const { store, ledger, logger } = this.#deps
    try {
      let stage = await store.stage()
      if (stage === undefined) {
        stage = ledger.hasLost || (await hasEntries(ledger)) ? 'named' : 'former'
        await store.setStage(stage)
      }
      if (stage !== 'done') this.#running = this.#run(stage)
    } catch (err) {
      logger.error('cannot scan IPFS for earlier cluster pins; will retry at the next start', { err })
    }
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    this.#due.resolve()
    await this.#running
  }

  async #run(first: AdoptionStage): Promise<void> {
    const { state, tracker, clock, logger } = this.#deps
    const { signal } = this.#stopped
    const concernsOrphan = (change: StateChange) =>
      change.type === 'replaced' || (change.type === 'pin' && this.#orphans.has(change.pin.cid))
    const unsubscribe = state.onChange((changes) => {
      if (changes.some(concernsOrphan)) this.#due.resolve()
    })
    let isFailing = false
    for (let stage = first; stage !== 'done' && !signal.aborted; ) {
      try {
        // The tracker claims the pins of a Go peer only if it finds the ledger empty.
        while (!tracker.hasCompared) await pause(clock, POLL_MS, signal)
        this.#due = Promise.withResolvers()
        stage = await this.#pass(stage, signal)
        isFailing = false
        if (stage !== 'done' && !signal.aborted) await this.#due.promise
      } catch (err) {
        if (!signal.aborted && !isFailing && !isIpfsUnreachable(err))
          logger.warn('cannot scan IPFS for earlier cluster pins yet; retrying', { err })
        isFailing = true
      }
      // The pause rejects only on stop, which ends the loop.
      if (stage !== 'done') await pause(clock, PASS_INTERVAL_MS, signal).catch(() => undefined)
    }
    unsubscribe()
    this.#orphans.clear()
  }

  /** Returns the next stage. Idempotent, so an interrupted pass can be repeated. */
  async #pass(stage: AdoptionStage, signal: AbortSignal): Promise<AdoptionStage> {
    const { store, state, ledger } = this.#deps
    this.#orphans.clear()
    await withdrawClaims(this.#deps, { signal })
    let isSameHistory = false
    if (!(await this.#sharesIpfs(signal))) {
      await using former = stage === 'former' ? await store.openFormer() : undefined
      const doubt = former
        ? await doubtAbout(former, this.#deps, signal)
        : 'this peer has no former pinset to compare with'
      isSameHistory = doubt === undefined
      const list = await store.saveOrphans(this.#adopt({ former, isSameHistory, signal }))
      if (list !== undefined) this.#warn(list, doubt ?? 'they are not in the former pinset of this peer either')
    }
    // Reading the ledger flushes its buffered entries.
    await hasEntries(ledger)
    // An empty cluster may have been bootstrapped by mistake. Keep the former state in case the peer rejoins the old
    // one.
    if (isSameHistory || state.count > 0) await store.retireFormer()
    const next = this.#orphans.size > 0 ? 'named' : 'done'
    await store.setStage(next)
    return next
  }

  /** Yields the orphans. */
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
    if (!this.#hasNewEntries) return
    logger.info('releasing earlier cluster pins that this peer no longer needs', counts)
    await tracker.verify({ signal: options.signal })
    this.#hasNewEntries = false
  }

  /**
   * Whether another member uses the same IPFS daemon. If so, the pins must stay: that member would confirm its replicas
   * with the very pins being removed.
   */
  async #sharesIpfs(signal: AbortSignal): Promise<boolean> {
    const { ipfs, others, remote, clock } = this.#deps
    const { id } = await ipfs.id({ signal })
    for await (const answer of callAll(others(), (peer, options) => remote.id(peer, options), { clock, signal }))
      if ('value' in answer && id !== undefined && answer.value.ipfs.id === id) return true
    signal.throwIfAborted()
    return false
  }

  #warn(list: string, why: string): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    this.#deps.logger.warn(
      `IPFS holds cluster pins that are not in the pinset: ${this.#orphans.size}. They are kept, since they may have ` +
        `been lost rather than unpinned: ${why}. To pin them again: \`ipfs-cluster-ctl pin import ${list}\`. ` +
        'To remove them: docs/content.md#when-a-peer-rejoins',
    )
  }
}

type Composed = Pick<AdoptionDeps, 'state' | 'tracker'> & { readonly members: () => readonly PeerId[] }
type Adapters = Omit<AdoptionDeps, keyof Composed | 'others' | 'store'> & { readonly adoption?: AdoptionStore }

/** The adoption task of a peer, or none if the peer has no adoption store. */
export function adoptionTasks(adapters: Adapters, { state, tracker, members }: Composed): readonly Startable[] {
  const { self, adoption: store, logger } = adapters
  if (store === undefined) return []
  const others = () => members().filter((peer) => peer !== self)
  return [new Adoption({ ...adapters, store, state, tracker, others, logger: logger.child('pintracker') })]
}
