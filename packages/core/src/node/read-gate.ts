import type { AbortOptions, Clock, PinsetDivergence, Readiness } from '@cluster/interface'
import { assertNotDiverged } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'

export interface ReadGateDeps {
  readonly membership: Readiness
  /**
   * Returns a value if this peer is out of service because its pinset differs from the majority's. All reads are then
   * rejected.
   */
  readonly divergence?: () => PinsetDivergence | undefined
  readonly clock: Clock
  /** How long a read waits before it is rejected. */
  readonly waitMs: number
}

/**
 * After startup, delays read requests from users and other peers until this peer has applied all previously
 * acknowledged writes. Otherwise this peer would report existing pins as missing. A request that waits too long fails
 * with CATCHING_UP.
 */
export class ReadGate {
  readonly #deps: ReadGateDeps

  constructor(deps: ReadGateDeps) {
    this.#deps = deps
  }

  get isOpen(): boolean {
    return this.#deps.membership.isCaughtUp && this.#deps.divergence?.() === undefined
  }

  async pass({ signal }: AbortOptions = {}): Promise<void> {
    const { membership, clock, waitMs } = this.#deps
    if (this.isOpen) return
    assertNotDiverged(this.#deps.divergence?.())
    const deadline = new Deadline(clock, waitMs, signal === undefined ? {} : { signal })
    try {
      await membership.whenCaughtUp(deadline)
    } catch (err) {
      if (!deadline.hasPassed) throw err
      membership.assertCaughtUp()
    } finally {
      deadline.end()
    }
  }
}
