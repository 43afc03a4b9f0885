import { follow } from './command.ts'
import type { Action, Faults } from './faults.ts'
import type { Host } from './host.ts'
import type { Operator } from './operator.ts'
import { type Content, RACE_MS, SUSPECT_MS } from './oracle.ts'
import { MINUTE, SECOND, type World } from './world.ts'

/** Sequences of commands and faults that independent random choices would rarely produce. */
export class Scenarios {
  readonly #world: World
  readonly #faults: Faults
  readonly #operator: Operator

  constructor(world: World, faults: Faults, operator: Operator) {
    this.#world = world
    this.#faults = faults
    this.#operator = operator
  }

  get actions(): readonly Action[] {
    return [
      [1, () => this.#removeAfterLoss()],
      [1, () => this.#rerunRemoval()],
      [1, () => this.#rerunRebalance()],
      [1, () => this.#collectWithoutSource()],
      [1, () => this.#splitFollowers()],
      [1, () => this.#failBehindBrokenLink()],
    ]
  }

  /** Moves pins in a cluster without faults, where nothing else can explain the loss of a replica. */
  async moveVoluntarily(): Promise<void> {
    const world = this.#world
    const isRebalance = world.random.chance(0.5)
    if (isRebalance) this.#operator.join()
    await world.sleep(2 * SUSPECT_MS - 30 * SECOND)
    const moved = isRebalance ? this.#rerunRebalance() : this.#operator.drain(world.random.pick(world.members), false)
    await Promise.race([moved.then(() => world.sleep(10 * SECOND)), world.sleep(90 * SECOND)])
    if (!isRebalance) await this.#operator.undrain()
  }

  /** The members that have a replica of a pin. Of two random pins, it takes the one with fewer replicas. */
  #someHolders(): readonly Host[] {
    const { oracle, members, random } = this.#world
    if (oracle.pinned.length === 0) return []
    const holdersOf = ({ dag }: Content) => members.filter(({ ipfs }) => ipfs.holds(dag))
    const [a, b] = [holdersOf(random.pick(oracle.pinned)), holdersOf(random.pick(oracle.pinned))]
    return a.length < b.length ? a : b
  }

  /** The running followers, starting with the lowest ID, which is a natural choice for a coordinator. */
  #followers(): readonly Host[] {
    const { ready, leader } = this.#world
    return ready.filter((host) => host !== leader).sort((a, b) => (a.id < b.id ? -1 : 1))
  }

  /** Two peers that can both commit cannot reach each other. */
  #splitFollowers(): void {
    const [first, second] = this.#followers()
    this.#faults.breakLink(first, second)
  }

  /** One peer cannot reach the leader, and another needs to be replaced. */
  #failBehindBrokenLink(): void {
    const { leader, random } = this.#world
    const [first, ...others] = this.#followers()
    if (others.length === 0) return
    this.#faults.breakLink(first, leader, random.chance(0.3))
    this.#faults.outage(random.pick(others))
  }

  /** All replicas but one are lost unnoticed, and then the last holder is removed or drained. */
  async #removeAfterLoss(): Promise<void> {
    const holders = this.#someHolders()
    if (holders.length < 2 || holders.length > 3) return
    const last = this.#world.random.pick(holders)
    for (const host of holders) if (host !== last) this.#faults.loseBlocks(host, 1)
    await this.#world.sleep(RACE_MS + 5 * SECOND)
    await (this.#world.random.chance(0.7) ? this.#operator.remove(last) : this.#operator.drain(last, false))
  }

  /** A removal is interrupted, and run again while the peer is down. */
  async #rerunRemoval(): Promise<void> {
    const world = this.#world
    const [host] = this.#someHolders()
    if (host === undefined || world.isCrdt || !this.#faults.canLose(host)) return
    await this.#operator.remove(host, { kind: 'remove', limitMs: SECOND })
    await this.#faults.restart(host)
    if (host.process !== undefined || !world.isMember(host)) return
    world.count('rerunRemovals')
    await this.#operator.remove(host, { kind: 'remove' })
  }

  async #rerunRebalance(): Promise<void> {
    const operator = this.#operator
    await operator.attempt(
      'rebalance',
      '--rate 1',
      (api, to) => follow(api.rebalance?.({ ...to, perSecond: 1 })),
      SECOND,
    )
    if (await operator.command('rebalance', '', (api, to) => follow(api.rebalance?.(to))))
      this.#world.count('rerunRebalances')
  }

  /** The only holder of a pin goes down while another peer has part of it, and then garbage is collected. */
  async #collectWithoutSource(): Promise<void> {
    const world = this.#world
    const holders = this.#someHolders()
    if (holders.length === 1 && holders[0]) void this.#operator.drain(holders[0], true)
    else void this.#operator.add()
    for (const until = world.now + 20 * SECOND; world.now < until && !this.#faults.isCalm; await world.sleep(SECOND)) {
      const copied = world.oracle.pinned.find(({ dag }) => world.members.some(({ ipfs }) => ipfs.hasPartOf(dag)))
      const sources = world.members.filter(({ ipfs }) => copied && ipfs.holds(copied.dag))
      if (sources.length !== 1 || sources[0] === undefined) continue
      this.#faults.outage(sources[0], 5 * MINUTE)
      await world.sleep(SUSPECT_MS + 5 * SECOND)
      return this.#operator.collectGarbage()
    }
  }
}
