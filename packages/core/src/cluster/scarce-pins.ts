import { type Alert, type CidText, isEverywhere, type PeerId, type Pin } from '@cluster/interface'
import { alertOf } from './alerts.ts'
import { expectedPeers } from './liveness.ts'
import { pingLifetimeMs } from './metrics-push.ts'
import type { ClusterParts } from './parts.ts'

/** The part of the time that counting may take. To count a million pins takes seconds. */
const SHARE = 1 / 20

/** Whether a pin is allocated to fewer living peers than its replication factor wants. */
export const isScarce = (pin: Pin, live: ReadonlySet<PeerId>): boolean =>
  !isEverywhere(pin) && pin.allocations.filter((peer) => live.has(peer)).length < pin.replicationFactorMin

/** Counts the pins that have too few copies, because peers have failed or were removed. */
export class ScarcePins {
  readonly #parts: ClusterParts
  #startedAt: number | undefined
  #live = ''
  /** Until this time the pins are not counted again, unless a peer comes or goes. Monotonic milliseconds. */
  #restsUntil = 0
  #count = 0
  #alert: Alert | undefined

  constructor(parts: ClusterParts) {
    this.#parts = parts
  }

  get count(): number {
    return this.#count
  }

  get alerts(): readonly Alert[] {
    return this.#alert === undefined ? [] : [this.#alert]
  }

  /** As long as the same peers live, new pins have enough copies. So it only counts again if some had too few. */
  async run(signal: AbortSignal): Promise<void> {
    const { state, clock, logger } = this.#parts
    const begunAt = clock.monotonic()
    const live = expectedPeers(this.#parts)
    if (!this.#hasHeardAll(live)) return
    const key = live.toSorted().join()
    if (key === this.#live && (this.#count === 0 || begunAt < this.#restsUntil)) return
    const peers = new Set(live)
    let count = 0
    let first: CidText = ''
    for await (const chunk of state.list({ signal })) {
      for (const pin of chunk) if (isScarce(pin, peers) && count++ === 0) first = pin.cid
    }
    if (count > 0 && this.#count === 0) logger.warn('pins have too few copies', { pins: count, first })
    if (count === 0 && this.#count > 0) logger.info('all pins have enough copies again')
    this.#live = key
    this.#restsUntil = begunAt + (clock.monotonic() - begunAt) / SHARE
    this.#count = count
    this.#alert = count === 0 ? undefined : this.#alertOf(count, first)
  }

  /** After a start the others have not been heard yet, and seem to be away. */
  #hasHeardAll(live: readonly PeerId[]): boolean {
    const { clock, consensus, settings } = this.#parts
    this.#startedAt ??= clock.monotonic()
    const ranMs = clock.monotonic() - this.#startedAt
    return live.length === consensus.peers().length || ranMs >= pingLifetimeMs(settings.monitorPingIntervalMs)
  }

  #alertOf(count: number, first: CidText): Alert {
    const { self, clock } = this.#parts
    const value = `${count} ${count === 1 ? 'pin has' : 'pins have'} too few copies, ${first} first of all`
    const alert = alertOf({ name: 'too_few_copies', peer: self, value }, clock)
    return { ...alert, triggeredAt: this.#alert?.triggeredAt ?? alert.triggeredAt }
  }
}
