import { type CidText, isAdopted, millisOf, type Pin, type StateChange } from '@cluster/interface'
import { pinnedHere } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import type { TrackerConfig } from './config.ts'
import type { TrackerDeps } from './deps.ts'

export type GoConfig = Pick<TrackerConfig, 'keepsUnnamedPins' | 'goStoppedAt'>

/**
 * Whether a pin comes from Go's pinset. Go does not name its IPFS pins, so an unnamed IPFS pin of this CID is the
 * cluster's (docs/reference/go-migration.md#the-pins-of-go-peers). The answer depends only on the pin, not on when
 * or how it arrives.
 */
export const isGoPin = (pin: Pin, { keepsUnnamedPins, goStoppedAt }: GoConfig): boolean =>
  !keepsUnnamedPins && (isAdopted(pin) || (goStoppedAt !== undefined && millisOf(pin.timestamp ?? 0n) <= goStoppedAt))

type Deps = Pick<TrackerDeps, 'self' | 'ledger' | 'config' | 'policy' | 'logger'>

/** Presumes to own Go's IPFS pins as they enter the pinset, so that the presumption precedes any unpin. */
export class ArrivingGoPins {
  readonly #deps: Deps
  /**
   * The presumptions made during the current sync. A sync can pass through pins that Go removed long ago, and a user may have
   * pinned those CIDs in IPFS since.
   */
  #provisional: CidSet | undefined

  constructor(deps: Deps) {
    this.#deps = deps
  }

  apply(change: StateChange): void {
    const { self, config, policy, logger } = this.#deps
    let write: Promise<void> | undefined
    if (change.type === 'pin' && isGoPin(change.pin, config) && pinnedHere(change.pin, self))
      write = this.#presume(change.pin.cid)
    // After a rollback, Go has carried out such an unpin itself, so the presumption from the earlier run is void.
    else if (change.type === 'unpin' && policy.sync.isFirstSync)
      write = this.#deps.ledger.withdrawPresumption(change.cid)
    else if (change.type === 'unpin' && this.#provisional !== undefined) write = this.#withdraw(change.cid)
    write?.catch((err: unknown) =>
      logger.warn('cannot record a pin of a Go peer; an unpin may leave it in IPFS', { err }),
    )
  }

  #presume(cid: CidText): Promise<void> {
    const { policy, config } = this.#deps
    if (!policy.sync.isSynced && this.#provisional === undefined) {
      const end = () => {
        this.#provisional?.clear()
        this.#provisional = undefined
      }
      this.#provisional = new CidSet()
      policy.sync.whenSynced().then(end, end)
    }
    return this.#deps.ledger.presume(cid, config, () => this.#provisional?.add(cid))
  }

  async #withdraw(cid: CidText): Promise<void> {
    await this.#deps.ledger.withdrawPresumption(cid, () => this.#provisional?.has(cid) === true)
  }
}
