import { keyOf } from '@cluster/connector-kit'
import type { CidText, Clock, IpfsConnector } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import { CidSet } from '@cluster/pinset'

const WINDOW_MS = 7 * 24 * 3_600_000
/** A million blocks take 17 MB, and are 256 GiB of default chunks. A scrub leaves half of the room to uploads. */
const BLOCKS_MAX = { upload: 2 ** 20, check: 2 ** 19 }

/**
 * The blocks that this peer has recently written, or read and found intact. An upload does not read them again
 * (docs/internals/content.md#repeated-uploads). They may have been collected since, so it still asks whether they exist.
 *
 * Invariant: a block is listed only if its verification began within the window, and after the last sign of damage
 * and the last outage of IPFS. The list is not stored, so it outlasts no stop.
 */
export class VerifiedBlocks {
  readonly #ipfs: Pick<IpfsConnector, 'outageCount'>
  readonly #clock: Clock
  #keys = new CidSet()
  #since: number
  #outages = 0

  constructor(ipfs: Pick<IpfsConnector, 'outageCount'>, clock: Clock) {
    this.#ipfs = ipfs
    this.#clock = clock
    this.#since = clock.monotonic()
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

  /** Call this at any sign of damage, which may have hit other blocks too. */
  clear(): void {
    this.#keys.clear()
    this.#keys = new CidSet()
    this.#since = this.#clock.monotonic()
  }

  #current(): CidSet {
    const outages = this.#ipfs.outageCount?.() ?? 0
    if (outages !== this.#outages || this.#clock.monotonic() - this.#since >= WINDOW_MS) this.clear()
    this.#outages = outages
    return this.#keys
  }
}
