import type { SeededRandom } from '@cluster/testkit'
import type { NodeId } from '../../src/core/types.ts'
import type { Swarm } from './swarm.ts'

/** A delayed message takes up to this many times the normal latency. */
const lateFactor = 50

/** Simulates partitions and message loss, delay and duplication. */
export class SimNetwork {
  readonly #random: SeededRandom
  readonly #swarm: Swarm
  #blocked = new Map<string, number>()
  #isCalm = false

  constructor(random: SeededRandom, swarm: Swarm) {
    this.#random = random
    this.#swarm = swarm
  }

  /** The delay of each delivered copy of a message; empty if it is lost. */
  plan(from: NodeId, to: NodeId, now: number): number[] {
    if (this.isBlocked(from, to, now)) return []
    if (this.#isCalm) return [this.#random.next() * 200]
    if (this.#random.chance(this.#swarm.lossRate)) return []
    const delay = this.#random.next() * this.#swarm.latencyMax
    if (!this.#random.chance(this.#swarm.duplicateRate)) return [delay]
    // Deliver the message twice. The duplicate may arrive very late, when the group's state has moved on.
    return [delay, this.#random.next() * this.#swarm.latencyMax * (this.#random.chance(0.5) ? lateFactor : 1)]
  }

  isBlocked(from: NodeId, to: NodeId, now: number): boolean {
    const until = this.#blocked.get(`${from}>${to}`)
    return until !== undefined && until > now
  }

  /** Partitions the nodes into two sets, isolates one node, or cuts one of its links, in one or both directions. */
  partition(ids: readonly NodeId[], victim: NodeId, until: number): void {
    const random = this.#random
    const oneWay = random.chance(0.4)
    const block = (a: NodeId, b: NodeId) => {
      this.#blocked.set(`${a}>${b}`, until)
      if (!oneWay) this.#blocked.set(`${b}>${a}`, until)
    }
    switch (random.int(0, 2)) {
      case 0: {
        const left = ids.filter(() => random.chance(0.5))
        for (const a of left) for (const b of ids) if (!left.includes(b)) block(a, b)
        break
      }
      case 1:
        for (const b of ids) if (b !== victim) block(victim, b)
        break
      default: {
        const b = random.pick(ids)
        if (b !== victim) block(victim, b)
      }
    }
  }

  /** Makes every link reliable and fast. */
  calm(): void {
    this.#blocked = new Map()
    this.#isCalm = true
  }
}
