import {
  type AbortOptions,
  type Clock,
  type IpfsConnector,
  type Logger,
  type PeerId,
  type Pin,
  type ResumableRead,
  TrackerStatus,
} from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { isIpfsUnreachable } from '../../common/ipfs-unreachable.ts'
import type { OwnIdentity } from '../../peers/index.ts'
import { type ClusterSettings, scrubSettingsOf } from '../../settings/cluster.ts'
import type { ControlledTracker } from '../../tracker/controlled-tracker.ts'
import { isPinned } from '../../tracker/ipfs-pins.ts'
import { pinnedHere } from '../../tracker/pinned-here.ts'

export interface ReaderDeps {
  readonly self: PeerId
  readonly settings: Pick<ClusterSettings, 'scrubIntervalMs' | 'scrubBytesPerSecond'>
  readonly identity: Pick<OwnIdentity, 'ipfsIdentity'>
  readonly tracker: Pick<ControlledTracker, 'status' | 'repair' | 'isRepairing'>
  readonly ipfs: Pick<IpfsConnector, 'pinLsCid' | 'readBack'>
  readonly clock: Clock
  readonly logger: Logger
}

/** A disk reads whole pages, so a smaller block counts as this many bytes against the limit. */
const PAGE_BYTES = 4_096
/** How far reads may get ahead of the limit. Without it, each small block would need a timer. */
const BURST_MS = 100
/** A wait is split, so that a reloaded limit applies to it. */
const WAIT_MAX_MS = 1_000
/** A replaced disk has lost every pin, which must not flood the log. */
const LOG_INTERVAL_MS = 1_000

/** `done`: the pin is intact, is being repaired, or has no replica here. */
type Outcome = 'done' | 'unverifiable' | 'failed'

/** Reads replicas within `scrub_bytes_per_second`, and hands the damaged ones to the tracker. */
export class ReplicaReader {
  readonly #deps: ReaderDeps
  /** The bytes that were read ahead of the limit, as of `#aheadAt` in monotonic milliseconds. */
  #ahead = 0
  #aheadAt = 0
  #quietUntil = Number.NEGATIVE_INFINITY

  constructor(deps: ReaderDeps) {
    this.#deps = deps
  }

  /** Reads one path of a pin or, with `whole`, all its blocks. Throws only if IPFS is down or the signal fires. */
  async check(pin: Pin, signal: AbortSignal, whole?: ResumableRead): Promise<Outcome> {
    const { self, tracker, identity, logger } = this.#deps
    // A repair reads all blocks itself.
    if (!pinnedHere(pin, self) || tracker.isRepairing(pin.cid)) return 'done'
    try {
      return await this.#check(pin, { signal }, whole)
    } catch (err) {
      // An IPFS node that hangs or shuts down fails with all kinds of errors, which say nothing about the pin.
      if (signal.aborted || isIpfsUnreachable(err) || (await identity.ipfsIdentity()).error !== '') throw err
      logger[whole ? 'warn' : 'debug']('cannot read a pin to verify it', { cid: pin.cid, err })
      return 'failed'
    }
  }

  async #check(pin: Pin, options: { signal: AbortSignal }, whole: ResumableRead | undefined): Promise<Outcome> {
    const { ipfs, tracker } = this.#deps
    const { cid } = pin
    // Ask IPFS whether the CID is pinned before reading its blocks, because missing blocks are normal while a pin is in
    // progress. The tracker's status is not used for this, because the tracker can queue a pin that IPFS has already
    // completed.
    const isInIpfs = await isPinned(ipfs, pin, options)
    let paced = 0
    const resumable = whole && {
      from: whole.from,
      onBlock: async (bytes: number, position: readonly number[]) => {
        paced += bytes
        await whole.onBlock(bytes, position)
        await this.#pace(Math.max(bytes, PAGE_BYTES), options)
      },
    }
    const found = await ipfs.readBack?.(pin, { ...options, ...(isInIpfs && resumable && { isWhole: true, resumable }) })
    if (found === undefined) return 'done'
    if (found.bad > 0) {
      const hasFailed = (await tracker.status(cid, options)).status === TrackerStatus.pinError
      if (isInIpfs && !hasFailed) this.#logLoss({ cid, why: found.why })
      // Repair in only two cases: pinning had completed, or pinning failed and a corrupt block may be the cause.
      if (isInIpfs || (hasFailed && found.hasCorruptBlock)) await tracker.repair(cid)
    }
    // This covers the read of a path, and a connector that does not support `resumable`.
    await this.#pace(found.bytes - paced, options)
    return found.notChecked === undefined ? 'done' : 'unverifiable'
  }

  #logLoss(fields: { cid: string; why: string }): void {
    const { clock, logger } = this.#deps
    const isQuiet = clock.monotonic() < this.#quietUntil
    if (!isQuiet) this.#quietUntil = clock.monotonic() + LOG_INTERVAL_MS
    logger[isQuiet ? 'debug' : 'error'](
      'IPFS has lost blocks of a pin; fetching them from other peers. Check the disk of the IPFS repository',
      fields,
    )
  }

  /** Waits until the limit allows for the bytes that were just read. */
  async #pace(bytes: number, { signal }: AbortOptions): Promise<void> {
    const { clock, settings } = this.#deps
    for (let more = bytes; ; more = 0) {
      const bytesPerMs = scrubSettingsOf(settings).bytesPerSecond / 1_000
      const now = clock.monotonic()
      this.#ahead = Math.max(0, this.#ahead - (now - this.#aheadAt) * bytesPerMs) + more
      this.#aheadAt = now
      const waitMs = this.#ahead / bytesPerMs
      if (waitMs <= BURST_MS) return
      await pause(clock, Math.min(waitMs, WAIT_MAX_MS), signal)
    }
  }
}
