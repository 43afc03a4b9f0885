import type { CidText } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import type { TrackerDeps } from './deps.ts'

type Deps = Pick<TrackerDeps, 'state' | 'ledger' | 'ipfs' | 'grace' | 'removedCids'>

/**
 * A ledger that is newer than the log lists pins that have left the pinset although nobody has removed them. The first
 * comparison checks the whole ledger for such pins. Until it has finished, so does every unpin for its own CID.
 */
export class LossCheck {
  readonly #deps: Deps
  #removed: ReturnType<NonNullable<Deps['removedCids']>> | undefined
  /** The removals that came too late for `#removed`. */
  readonly #removedSince = new CidSet()
  #hasEnded = false

  constructor(deps: Deps) {
    this.#deps = deps
  }

  onUnpin(cid: CidText): void {
    if (this.#removed !== undefined) this.#removedSince.add(cid)
  }

  end(): void {
    this.#hasEnded = true
    this.#removed = undefined
    this.#removedSince.clear()
  }

  /** Makes a lost pin an orphan, which stays in IPFS. Returns whether it has done so. */
  async disownIfLost(cid: CidText): Promise<boolean> {
    const { state, ledger, ipfs, grace } = this.#deps
    if (this.#hasEnded || !ipfs.mayUnpin() || (await state.get(cid)) !== undefined) return false
    const isInGracePeriod = () => {
      const removedAt = grace.graceIndex(cid)
      return removedAt !== undefined && !ledger.isRequestedAfter(cid, removedAt)
    }
    if (isInGracePeriod() || (await this.#removedCids())?.has(cid) !== false) return false
    const entry = await ledger.get(cid)
    // A presumption may stand for no pin at all.
    if (entry === undefined || (entry.state === 'requested' && entry.isAdopted)) return false
    // A peer that fills its history may have started a grace period meanwhile.
    if (this.#hasEnded || this.#removedSince.has(cid) || isInGracePeriod()) return false
    grace.endGrace(cid)
    await ledger.forget(cid)
    return true
  }

  #removedCids() {
    if (this.#hasEnded) return undefined
    this.#removed ??= this.#deps.removedCids?.().catch((err: unknown) => {
      this.#removed = undefined
      throw err
    })
    return this.#removed
  }
}
