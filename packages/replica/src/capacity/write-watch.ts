import { writeErrorOf } from '@cluster/connector-kit'
import {
  type AbortOptions,
  type Block,
  type Clock,
  errorText,
  isClusterError,
  isOneOf,
  type Logger,
  pinOf,
  type Timer,
} from '@cluster/interface'
import type { IpfsPort, IpfsRemoval } from '@cluster/peer-kit/ipfs'
import { within } from '@cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import { sha256 } from 'multiformats/hashes/sha2'

/** The minimum time between two probes, and the timeout of each. */
const PROBE_INTERVAL_MS = 10_000
const PROBE_TEXT = 'ipfs-cluster write probe'
/** An identity CID, so pinning it writes a pin but no block. */
const PROBE_CID = CID.createV1(raw.code, identity.digest(Buffer.from(PROBE_TEXT))).toString()
/** The reason goes into pings, which must stay small. */
const READ_ONLY_WHY_MAX = 400

export interface WriteWatchDeps {
  readonly ipfs: IpfsPort & IpfsRemoval
  readonly clock: Clock
  readonly logger: Logger
  /** Called when the repository stops or starts being writable. */
  readonly onChange: (whyReadOnly: string | undefined) => void
}

/**
 * Finds out when the IPFS repository cannot be written, and when it can again. A failed call is only a reason to probe,
 * because its message can quote content that a client has chosen.
 */
export class WriteWatch {
  readonly #deps: WriteWatchDeps
  readonly #stopping = new AbortController()
  #isReadOnly = false
  /** Set while a probe is due or running. */
  #timer: Timer | undefined
  #probedAt = Number.NEGATIVE_INFINITY

  constructor(deps: WriteWatchDeps) {
    this.#deps = deps
  }

  /** Returns a view of IPFS in which every call that may write is watched. */
  ipfs(): IpfsPort & IpfsRemoval {
    const { ipfs } = this.#deps
    const failed = (err: unknown): never => {
      const typed = typedError(err)
      if (isClusterError(typed, 'IPFS_READ_ONLY')) this.#schedule()
      throw typed
    }
    return {
      ...ipfs,
      pin: (pin, options) => ipfs.pin(pin, options).catch(failed),
      pinLocal: (cids, options) => ipfs.pinLocal(cids, options).catch(failed),
      unpin: (cid, options) => ipfs.unpin(cid, options).catch(failed),
      blockPut: (blocks, options) => ipfs.blockPut(blocks, options).catch(failed),
      blockGet: (cid, options) => ipfs.blockGet(cid, options).catch(failed),
    }
  }

  stop(): void {
    this.#stopping.abort()
    this.#timer?.cancel()
  }

  #schedule(): void {
    const { clock } = this.#deps
    if (this.#stopping.signal.aborted) return
    const waitMs = Math.max(this.#probedAt + PROBE_INTERVAL_MS - clock.monotonic(), 0)
    this.#timer ??= clock.schedule(waitMs, () => void this.#probe())
  }

  async #probe(): Promise<void> {
    const { clock, logger } = this.#deps
    try {
      await within(clock, PROBE_INTERVAL_MS, { signal: this.#stopping.signal }, (options) => this.#write(options))
      this.#found(undefined)
    } catch (cause) {
      const err = typedError(cause)
      if (isClusterError(err, 'IPFS_READ_ONLY')) this.#found(err.data.why)
      // A full disk is not read-only, and is reported as full.
      else if (isClusterError(err, 'IPFS_NO_SPACE')) this.#found(undefined)
      else logger.debug('cannot find out whether the IPFS repository is writable', { err })
    }
    this.#probedAt = clock.monotonic()
    this.#timer = undefined
    if (this.#isReadOnly) this.#schedule()
  }

  /** Kubo's pins and blocks can be on different disks. The block comes last, so a failed probe leaves nothing behind. */
  async #write(options: AbortOptions): Promise<void> {
    const { ipfs, clock } = this.#deps
    try {
      if (ipfs.mayUnpin()) {
        await ipfs.pin(pinOf(PROBE_CID, { mode: 'direct' }), options)
        await ipfs.unpin(PROBE_CID, options)
      }
    } catch (err) {
      // Other errors do not matter: a connector need not support identity CIDs.
      if (isClusterError(typedError(err), 'IPFS_READ_ONLY')) throw err
    }
    // IPFS does not write a block that it already has.
    await ipfs.blockPut(rawBlock(`${PROBE_TEXT} ${clock.now()}`), options)
  }

  #found(why: string | undefined): void {
    const { logger, onChange } = this.#deps
    if (this.#isReadOnly === (why !== undefined)) return
    this.#isReadOnly = why !== undefined
    if (why === undefined) logger.info('the IPFS repository is writable again')
    else logger.error('the IPFS repository cannot be written: this peer gets no new pins. Check the disk', { why })
    onChange(why?.slice(-READ_ONLY_WHY_MAX))
  }
}

/**
 * Gives a failed write its error code. A custom connector may report the cause only in its message, as may a flush of
 * Kubo's disk, or a pin that fails within Kubo's import of a CAR file.
 */
const typedError = (err: unknown): unknown =>
  isClusterError(err) && !isOneOf(err, ['IPFS_FAILED', 'DISK_FAILED'])
    ? err
    : (writeErrorOf(errorText(err), { cause: err }) ?? err)

async function* rawBlock(text: string): AsyncIterable<Block> {
  const data = Buffer.from(text)
  yield { cid: CID.createV1(raw.code, await sha256.digest(data)).toString(), data }
}
