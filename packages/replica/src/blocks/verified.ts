import { isIntact, keyOf } from '@cluster/connector-kit'
import { type CidText, type Clock, isOneOf, type Logger } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { CidSet } from '@cluster/pinset'
import { TRUST_WINDOW_MS } from '@cluster/runtime'
import { parseCid } from '@cluster/runtime/forms'

/** A million blocks take 17 MB, and are 256 GiB of default chunks. A scrub leaves half of the room to uploads. */
const BLOCKS_MAX = { upload: 2 ** 20, check: 2 ** 19 }

interface SavedList {
  /** When the window began, in Unix milliseconds. */
  readonly since: number
  readonly keys: CidSet
}

export interface VerifiedStore {
  /** Returns the list of the last stop, and durably deletes it, so that a crash leaves none. */
  take(): Promise<SavedList | undefined>
  write(list: SavedList): Promise<void>
}

interface VerifiedDeps {
  readonly ipfs: Pick<IpfsPort, 'outageCount' | 'stopsWithPeer'>
  readonly store?: VerifiedStore | undefined
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * The blocks that this peer has recently written, or read and found intact. An upload does not read them again
 * (docs/internals/content.md#repeated-uploads). They may have been collected since, so it still asks whether they exist.
 *
 * Invariant: a block is listed only if its verification began within the window, and after the last sign of damage,
 * the last outage of IPFS and the peer's last crash.
 */
export class VerifiedBlocks {
  readonly #deps: VerifiedDeps
  #keys = new CidSet()
  #since: number
  #outages = 0

  constructor(deps: VerifiedDeps) {
    this.#deps = deps
    this.#since = deps.clock.monotonic()
  }

  async load(): Promise<void> {
    const { store, ipfs, clock } = this.#deps
    const saved = await store?.take().catch(this.#onLost)
    if (saved === undefined || !ipfs.stopsWithPeer() || !(saved.since <= clock.now())) return
    this.#keys = saved.keys
    this.#since = clock.monotonic() - (clock.now() - saved.since)
  }

  /** Saves the list, unless IPFS could crash unnoticed while the peer is stopped. */
  async stop(): Promise<void> {
    const { store, ipfs, clock } = this.#deps
    const keys = this.#current()
    if (keys.size === 0 || !ipfs.stopsWithPeer()) return
    await store?.write({ since: clock.now() - (clock.monotonic() - this.#since), keys }).catch(this.#onLost)
  }

  readonly #onLost = (err: unknown): undefined => {
    this.#deps.logger.warn('the list of verified blocks is lost, so a repeated upload reads them again', { err })
  }

  /** Changes whenever the list is emptied. */
  get generation(): object {
    return this.#current()
  }

  has(cid: CidText): boolean {
    return this.#current().has(keyOf(parseCid(cid)))
  }

  /** Call this before blocks are read or written, and the result with each that is intact. */
  begin(by: keyof typeof BLOCKS_MAX): (cid: CidText) => void {
    const keys = this.#current()
    return (cid) => {
      if (keys === this.#keys && keys.size < BLOCKS_MAX[by]) keys.add(keyOf(parseCid(cid)))
    }
  }

  /** Returns a view of IPFS that empties the list when it cannot read a listed block, so that no caller has to report it. */
  watch<Ipfs extends Pick<IpfsPort, 'blockGet'>>(ipfs: Ipfs): Ipfs {
    const blockGet: IpfsPort['blockGet'] = async (cid, options) => {
      const isListed = () => this.#keys.size > 0 && this.has(cid)
      try {
        const data = await ipfs.blockGet(cid, options)
        // A connector checks the hash only of an offline read.
        if (!options?.isOffline && isListed() && !isIntact(parseCid(cid), data)) this.clear()
        return data
      } catch (err) {
        if (isOneOf(err, ['CONTENT_NOT_HERE', 'IPFS_FAILED']) && isListed()) this.clear()
        throw err
      }
    }
    return { ...ipfs, blockGet }
  }

  /** Call this at any sign of damage, which may have hit other blocks too. */
  clear(): void {
    this.#keys.clear()
    this.#keys = new CidSet()
    this.#since = this.#deps.clock.monotonic()
  }

  #current(): CidSet {
    const outages = this.#deps.ipfs.outageCount()
    if (outages !== this.#outages || this.#deps.clock.monotonic() - this.#since >= TRUST_WINDOW_MS) this.clear()
    this.#outages = outages
    return this.#keys
  }
}
