import type { AbortOptions, Clock, IpfsConnector, Logger, PeerId, Startable, StateReader } from '@cluster/interface'
import { Deadline, PEER_TIMEOUT_MS, timedOutAfter, within } from '@cluster/runtime'
import { lacksMethod } from '../rpc/lacks-method.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { ReadRequest, ReadResult } from '../rpc/replica-read.ts'
import { callWhileResponsive } from '../rpc/responsive.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'
import { BackgroundReads, POLL_MAX_MS, WAIT_MS } from './background-reads.ts'

/** A read fails if IPFS delivers no block for this long. */
const IDLE_TIMEOUT_MS = 120_000

export interface ReaderDeps {
  readonly self: PeerId
  readonly state: Pick<StateReader, 'get'>
  readonly ipfs: Pick<IpfsConnector, 'readBack'>
  readonly tracker: Pick<ControlledTracker, 'repair'>
  readonly remote: Pick<RemotePeers, 'readReplica' | 'verifyLocal' | 'version'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Makes a peer read its replica from disk, and repair it if blocks are lost (docs/replication.md#the-safety-invariant). */
export class ReplicaReader implements Startable {
  readonly #deps: ReaderDeps
  /** Separate, so that a path never waits for whole pins to be read. */
  readonly #paths: BackgroundReads
  readonly #wholes: BackgroundReads
  readonly #ofEarlierReleases: BackgroundReads

  constructor(deps: ReaderDeps) {
    const { clock, logger } = deps
    // A result that came too late for its poll must last until the next one.
    const ifLate = { clock, logger, memoryMs: (tookMs: number) => (tookMs >= WAIT_MS ? POLL_MAX_MS : 0) }
    this.#deps = deps
    this.#paths = new BackgroundReads(ifLate)
    this.#ofEarlierReleases = new BackgroundReads(ifLate)
    // A move asks several times within seconds, which should not multiply its cost.
    this.#wholes = new BackgroundReads({ clock, logger, memoryMs: (tookMs) => (tookMs / WAIT_MS) * POLL_MAX_MS })
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    for (const reads of [this.#paths, this.#wholes, this.#ofEarlierReleases]) reads.stop()
  }

  /** Does not wait for a long read: ask again while the result is `reading`. `peer` may be this one. */
  async read(peer: PeerId, request: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const { self, remote, clock } = this.#deps
    try {
      if (peer === self) return await this.readHere(request, options)
      return await within(clock, PEER_TIMEOUT_MS, options, (to) => remote.readReplica(peer, request, to))
    } catch (err) {
      options.signal?.throwIfAborted()
      if (!lacksMethod(err)) return 'unknown'
      const key = `${request.cid} on ${peer}`
      return this.#ofEarlierReleases.poll(key, (to) => this.#verify(peer, request, to), options)
    }
  }

  async readHere({ cid, maxDepth, isWhole }: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const stored = await this.#deps.state.get(cid)
    // The two peers have different versions of the pin, so blocks may be missing for a good reason.
    if (stored === undefined || (maxDepth !== 0 && maxDepth !== stored.maxDepth)) return 'unknown'
    const poll = (reads: BackgroundReads, isWhole: boolean) =>
      reads.poll(`${cid} to depth ${maxDepth}`, (to) => this.#readBack({ cid, maxDepth, isWhole }, to), options)
    // Reading a path first notices a disk that was replaced since a remembered read.
    const ofPath = await poll(this.#paths, false)
    return ofPath === 'intact' && isWhole && maxDepth !== 0 ? poll(this.#wholes, true) : ofPath
  }

  async #readBack({ isWhole, ...pin }: ReadRequest, { signal }: AbortOptions): Promise<ReadResult> {
    const { ipfs, tracker, clock, logger } = this.#deps
    using idle = new Deadline(clock, IDLE_TIMEOUT_MS, { signal, expired: () => timedOutAfter(IDLE_TIMEOUT_MS) })
    const found = await ipfs.readBack?.(pin, { isWhole, signal: idle.signal, onProgress: () => idle.restart() })
    if (found === undefined || found.bad === 0) return 'intact'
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

  /** An earlier release can only verify a whole pin, and replies when it is done. A Go peer has to be believed. */
  async #verify(peer: PeerId, { cid, maxDepth }: ReadRequest, options: AbortOptions): Promise<ReadResult> {
    const deps = this.#deps
    try {
      const check = await callWhileResponsive(deps, peer, options, (to) => deps.remote.verifyLocal(peer, { cid }, to))
      // The root's pin does not depend on the rest, which the peer may still be fetching or be unable to pin.
      if (maxDepth === 0 && (await deps.state.get(cid))?.maxDepth !== 0) return 'intact'
      if (check.faults.length > 0) return 'damaged'
      const isRead = check.pins > check.pending && (check.blocks > 0 || check.notChecked === undefined)
      return check.error === '' && isRead ? 'intact' : 'unknown'
    } catch (err) {
      if (lacksMethod(err)) return 'intact'
      throw err
    }
  }
}
