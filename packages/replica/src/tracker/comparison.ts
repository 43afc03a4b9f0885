import type { AbortOptions, CidText, Clock, Timer } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import { OVERFLOW_TEXT } from './overflow.ts'
import { type CompareDeps, compare, type Difference, presumeWanted } from './sweep.ts'

/** What the pinset is compared with: the ledger, or the actual pins in IPFS. */
type Against = 'ledger' | 'ipfs'

/** How often to check whether the queue has room for the overflow. */
const ROOM_CHECK_MS = 1_000

type Deps = CompareDeps & { readonly clock: Clock }

/**
 * Finds the work that has no operation: after a start, a snapshot, an outage of IPFS or an overflow of the queue, and on
 * request.
 */
export class Comparison {
  readonly #deps: Deps
  /** Set if Go has run here since the last start, and may have made unnamed pins in place of those in the ledger. */
  readonly #followsGo: boolean
  #running: AbortController | undefined
  /** The comparison that is still needed before the tracker knows all pending work. */
  #due: Against | undefined = 'ledger'
  /** Set while the ledger has presumptions that were never compared with IPFS. */
  #hasNewPresumptions = false
  #hasEverFinished = false
  /** The number of running comparisons that `restart` or `run` has started. */
  #runs = 0
  #roomCheck: Timer | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    this.#followsGo = deps.policy.sync.isFirstSync === true && deps.config.goStoppedAt !== undefined
    deps.operations.on('overflow', () => this.#awaitRoom())
  }

  get isDone(): boolean {
    return this.#due === undefined
  }

  /** Until then, a pin that the ledger records as damaged may have no repair operation yet. */
  get hasEverFinished(): boolean {
    return this.#hasEverFinished
  }

  /**
   * Call this before the executor uses the ledger, and before the peer is ready: a pin that has left the pinset can no
   * longer be recognized as Go's. The first comparison reports a failure.
   */
  async presumeGoPins(): Promise<void> {
    const presume = async () =>
      (this.#followsGo || (await this.#deps.ledger.isUnused())) && presumeWanted(this.#deps, {})
    this.#hasNewPresumptions = await presume().catch(() => false)
  }

  /** Starts a comparison in the background, in place of a running one. */
  restart(against: Against): void {
    if (this.#due !== 'ipfs') this.#due = against
    this.#start(this.#due)
  }

  #start(against: Against): void {
    const { logger } = this.#deps
    this.#running?.abort()
    this.#running = new AbortController()
    const { signal } = this.#running
    this.run(against, { signal }).then(
      (found) => found > 0 && logger.info('found pins that are out of sync with the pinset', { found }),
      (err: unknown) =>
        signal.aborted ||
        logger.error('cannot compare the pinset with IPFS; the next `recover` run will retry', { err }),
    )
  }

  stop(): void {
    this.#running?.abort()
    this.#roomCheck?.cancel()
  }

  /** Like `run` against IPFS, but throws unless all pending work has an operation afterwards. */
  async complete(options: AbortOptions): Promise<void> {
    const { overflow } = this.#deps.operations
    if (overflow.isEmpty || this.#hasRoom) await this.run('ipfs', options)
    if (!overflow.isEmpty) throw new Error(OVERFLOW_TEXT)
  }

  /** Queues an operation for each CID that is out of sync with the pinset, and returns how many there are. */
  async run(against: Against, options: AbortOptions): Promise<number> {
    let found = 0
    this.#runs++
    try {
      for await (const _ of this.queueDifferences(against, options)) found++
    } finally {
      this.#runs--
    }
    return found
  }

  async *queueDifferences(against: Against, options: AbortOptions): AsyncIterable<Difference> {
    const { operations, self } = this.#deps
    const running = this.#running
    const verify = against === 'ipfs'
    // The comparison reads a snapshot, in which the pins that IPFS completes meanwhile are missing.
    const pinnedSince = new CidSet()
    const onPinned = (cid: CidText) => pinnedSince.add(cid)
    const coverOverflow = verify ? operations.overflow.beginComparison() : undefined
    operations.on('pinned', onPinned)
    try {
      for await (const difference of compare(this.#deps, {
        ...options,
        verify,
        hasNewPresumptions: this.#hasNewPresumptions,
      })) {
        const { cid, pin, isDamaged } = difference
        if ((verify || isDamaged) && operations.has(cid)) continue
        if (isDamaged && pin !== undefined) operations.repair(pin, { isKnown: true })
        else if (pin !== undefined && pinnedHere(pin, self) && pinnedSince.has(cid)) continue
        else if (pin === undefined || !operations.isPinning(pin)) operations.want(cid, pin, { isBulk: true })
        operations.wake()
        yield difference
      }
    } finally {
      operations.off('pinned', onPinned)
      pinnedSince.clear()
    }
    options.signal?.throwIfAborted()
    coverOverflow?.()
    this.#hasEverFinished = true
    this.#deps.lossCheck.end()
    this.#hasNewPresumptions = false
    // A snapshot or an outage may have started a newer comparison meanwhile.
    if (running === this.#running) this.#due = undefined
  }

  /** A comparison reads the whole pinset, so it is worthwhile only once half of a queue is free. */
  get #hasRoom(): boolean {
    const { overflow, queue } = this.#deps.operations
    return overflow.targets().some((target) => queue.bulkLoadOf(target) <= 0.5)
  }

  #awaitRoom(): void {
    this.#roomCheck ??= this.#deps.clock.schedule(ROOM_CHECK_MS, () => {
      this.#roomCheck = undefined
      if (this.#deps.operations.overflow.isEmpty) return
      // The ledger does not show all work: IPFS may have lost a pin that it lists. A comparison that is still due is
      // running, or has failed and is repeated like any other. This one is not due, since the overflow is known.
      if (this.#due === undefined && this.#runs === 0 && this.#hasRoom) this.#start('ipfs')
      this.#awaitRoom()
    })
  }
}
