import type { AbortOptions, Clock, IpfsConnector, Logger, Startable, StateReader } from '@cluster/interface'
import { Deadline, timedOutAfter } from '@cluster/runtime'
import type { ReadRequest, ReadResult } from '../rpc/replica-read.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'
import { BackgroundReads, POLL_MAX_MS, untilNextPoll, WAIT_MS } from './background-reads.ts'

/** A read fails if IPFS delivers no block for this long. */
const IDLE_TIMEOUT_MS = 120_000

export interface ReaderDeps {
  readonly state: Pick<StateReader, 'get'>
  readonly ipfs: Pick<IpfsConnector, 'readBack'>
  readonly tracker: Pick<ControlledTracker, 'repair'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Reads this peer's replica from disk, and has it repaired if blocks are lost (docs/internals/replication.md#the-safety-invariant). */
export class ReplicaReader implements Startable {
  readonly #deps: ReaderDeps
  /** Separate, so that a path never waits for whole pins to be read. */
  readonly #paths: BackgroundReads
  readonly #wholes: BackgroundReads

  constructor(deps: ReaderDeps) {
    const { clock, logger } = deps
    this.#deps = deps
    this.#paths = new BackgroundReads({ clock, logger, memoryMs: untilNextPoll })
    // A move asks several times within seconds, which should not multiply its cost.
    this.#wholes = new BackgroundReads({ clock, logger, memoryMs: (tookMs) => (tookMs / WAIT_MS) * POLL_MAX_MS })
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    for (const reads of [this.#paths, this.#wholes]) reads.stop()
  }

  /** Does not wait for a long read: ask again while the result is `reading`. */
  async readHere({ cid, maxDepth, isWhole }: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const stored = await this.#deps.state.get(cid)
    // The two peers have different versions of the pin, so blocks may be missing for a good reason.
    if (stored !== undefined && maxDepth !== 0 && maxDepth !== stored.maxDepth) return 'unknown'
    const poll = (reads: BackgroundReads, isWhole: boolean) =>
      reads.poll(`${cid} to depth ${maxDepth}`, (to) => this.#readBack({ cid, maxDepth, isWhole }, to), options)
    // Reading a path first notices a disk that was replaced since a remembered read.
    const ofPath = await poll(this.#paths, false)
    return ofPath === 'intact' && isWhole && maxDepth !== 0 ? poll(this.#wholes, true) : ofPath
  }

  async #readBack({ isWhole, ...pin }: ReadRequest, { signal }: AbortOptions): Promise<ReadResult> {
    const { state, ipfs, tracker, clock, logger } = this.#deps
    using idle = new Deadline(clock, IDLE_TIMEOUT_MS, { signal, expired: () => timedOutAfter(IDLE_TIMEOUT_MS) })
    const found = await ipfs.readBack?.(pin, { isWhole, signal: idle.signal, onProgress: () => idle.restart() })
    if (found === undefined || found.bad === 0) return 'intact'
    // Orphans and content that is kept for undo are read too, but only the pinset is repaired.
    if ((await state.get(pin.cid)) === undefined) return 'unknown'
    logger.error(
      'IPFS has lost blocks of a pin; fetching them from other peers. Check the disk of the IPFS repository',
      {
        cid: pin.cid,
        why: found.why,
      },
    )
    await tracker.repair(pin.cid)
    return 'damaged'
  }
}
