import type { AbortOptions, Monitor, PeerId, Pin } from '@cluster/interface'

export interface CapacityDeps {
  monitor: Pick<Monitor, 'latest'>
}

/** How large pins are, and how much room the members have for them. */
export class Capacity {
  readonly #deps: CapacityDeps

  constructor(deps: CapacityDeps) {
    this.#deps = deps
  }

  /** The size of a pin in bytes, if it is known. */
  async sizeOf(_pin: Pin, _options: AbortOptions = {}): Promise<number | undefined> {
    return undefined
  }

  /** The bytes that a member can still take. Undefined if its metrics do not say. */
  roomOf(peer: PeerId): number | undefined {
    const metric = this.#deps.monitor.latest('freespace').find((one) => one.peer === peer)
    return metric && Number(metric.weight)
  }

  /** Whether a member has no room left. A peer that is drained or offline is not full for that reason. */
  isFull(peer: PeerId): boolean {
    return this.roomOf(peer) === 0
  }
}
