import type { AbortOptions, CidText } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { pinnedHere } from './pinned-here.ts'
import { type CompareDeps, claimWanted, compare, type Difference } from './sweep.ts'

/** What the pinset is compared with: the ledger, or the actual pins in IPFS. */
type Against = 'ledger' | 'ipfs'

/** Finds the work that no pinset change announces: after a start, a snapshot or an outage of IPFS, and on request. */
export class Comparison {
  readonly #deps: CompareDeps
  /** Set if Go has run here since the last start, and may have made unnamed pins in place of those in the ledger. */
  readonly #followsGo: boolean
  #running: AbortController | undefined
  /** The comparison that is still needed before the tracker knows all pending work. */
  #due: Against | undefined = 'ledger'
  /** Set while the ledger has claims that were never compared with IPFS. */
  #hasNewClaims = false
  #hasEverFinished = false

  constructor(deps: CompareDeps) {
    this.#deps = deps
    this.#followsGo = deps.policy.sync.isFirstSync === true && deps.config.goStoppedAt !== undefined
  }

  get isDone(): boolean {
    return this.#due === undefined
  }

  /** Until then, a pin that the ledger records as damaged may have no repair operation yet. */
  get hasEverFinished(): boolean {
    return this.#hasEverFinished
  }

  /**
   * Call this before the workers use the ledger, and before the peer is ready: a pin that has left the pinset can no
   * longer be recognized as Go's. The first comparison reports a failure.
   */
  async claimGoPins(): Promise<void> {
    const claim = async () => (this.#followsGo || (await this.#deps.ledger.isUnused())) && claimWanted(this.#deps, {})
    this.#hasNewClaims = await claim().catch(() => false)
  }

  /** Starts a comparison in the background, in place of a running one. */
  restart(against: Against): void {
    const { logger } = this.#deps
    this.stop()
    if (this.#due !== 'ipfs') this.#due = against
    this.#running = new AbortController()
    const { signal } = this.#running
    this.run(this.#due, { signal }).then(
      (found) => found > 0 && logger.info('found pins that are out of sync with the pinset', { found }),
      (err: unknown) =>
        signal.aborted ||
        logger.error('cannot compare the pinset with IPFS; the next `recover` run will retry', { err }),
    )
  }

  stop(): void {
    this.#running?.abort()
  }

  /** Queues an operation for each CID that is out of sync with the pinset, and returns how many there are. */
  async run(against: Against, options: AbortOptions): Promise<number> {
    let found = 0
    for await (const _ of this.queueDifferences(against, options)) found++
    return found
  }

  async *queueDifferences(against: Against, options: AbortOptions): AsyncIterable<Difference> {
    const { operations, self } = this.#deps
    const running = this.#running
    const verify = against === 'ipfs'
    // The comparison reads a snapshot, in which the pins that IPFS completes meanwhile are missing.
    const pinnedSince = new CidSet()
    const onPinned = (cid: CidText) => pinnedSince.add(cid)
    operations.on('pinned', onPinned)
    try {
      for await (const difference of compare(this.#deps, { ...options, verify, hasNewClaims: this.#hasNewClaims })) {
        const { cid, pin, isDamaged } = difference
        if ((verify || isDamaged) && operations.has(cid)) continue
        if (isDamaged && pin !== undefined) operations.repair(pin, { isKnown: true })
        else if (pin !== undefined && pinnedHere(pin, self) && pinnedSince.has(cid)) continue
        else operations.want(cid, pin)
        operations.wake()
        yield difference
      }
    } finally {
      operations.off('pinned', onPinned)
      pinnedSince.clear()
    }
    options.signal?.throwIfAborted()
    this.#hasEverFinished = true
    this.#hasNewClaims = false
    // A snapshot or an outage may have started a newer comparison meanwhile.
    if (running === this.#running) this.#due = undefined
  }
}
