import type { Counter } from './counters.ts'
import { namesOf } from './environment.ts'
import type { Host } from './host.ts'
import { MINUTE, SECOND, type World } from './world.ts'

export type Action = readonly [weight: number, act: () => unknown]

const DURATIONS_MS = [SECOND, 10 * SECOND, 45 * SECOND, 2 * MINUTE, 5 * MINUTE, 15 * MINUTE]

/**
 * Injects faults into the simulation. The death of a machine is permanent. Every other fault ends by itself, or when
 * `endAll` is called.
 */
export class Faults {
  /** When set, no new faults or commands start. */
  isCalm = false
  /** When set, faults end only when `endAll` is called. */
  areLasting = false
  readonly #world: World
  readonly #endings = new Set<() => void>()
  readonly #durationsMs: readonly number[]

  constructor(world: World, durationsMs = DURATIONS_MS) {
    this.#durationsMs = durationsMs
    this.#world = world
  }

  get actions(): readonly Action[] {
    const member = () => this.#world.random.pick(this.#world.members)
    return [
      [3, () => this.#crash(member())],
      [1, () => this.restart(member())],
      [1, () => this.die(member())],
      [1, () => this.#partition()],
      [2, () => this.#breakAnyLink()],
      [2, () => this.outage(member())],
      [2, () => this.#fillUp(member())],
      [2, () => this.makeReadOnly(member())],
      [2, () => this.#corruptBlock(member())],
      [1, () => this.loseBlocks(member(), this.#world.random.pick([0.3, 0.8, 1]))],
      [1, () => this.replaceDisk(member(), 'destroyedDisks')],
    ]
  }

  /** The faults that destroy no data, and that all end. */
  get interruptions(): readonly Action[] {
    const member = () => this.#world.random.pick(this.#world.members)
    return [
      [3, () => this.#crash(member())],
      [1, () => this.restart(member())],
      [1, () => this.#partition()],
      [1, () => this.#breakAnyLink()],
      [2, () => this.outage(member())],
    ]
  }

  /** Until the faults end, loses the replies to some forwarded writes, and delays the requests of others. */
  disturbWrites(chance: number): void {
    const world = this.#world
    const { random, network } = world
    network.mishapOf = (method) => {
      if (method !== 'Consensus.Write' || !random.chance(chance)) return undefined
      const isDelayed = random.chance(0.4)
      world.count(isDelayed ? 'delayedRequests' : 'lostReplies')
      const ms = random.int(0, random.pick([1, 5, 20]) * SECOND)
      return isDelayed ? { delayMs: ms } : { closesAfterMs: ms }
    }
    this.#endings.add(() => {
      network.mishapOf = () => undefined
    })
  }

  /** Makes the leader pass the leadership on, as when its disk stalls. */
  handOver(): void {
    const { leader } = this.#world
    if (leader === undefined) return
    this.#world.count('handovers', `! ${leader.name} hands the leadership over`)
    // It fails if no voter takes over.
    leader.process?.raftPeer?.raft.transferLeadership().catch(() => undefined)
  }

  /** The faults that leave a peer neither healthy nor dead. */
  get partialFailures(): readonly Action[] {
    const member = () => this.#world.random.pick(this.#world.members)
    return [
      [3, () => this.#breakAnyLink()],
      [2, () => this.makeReadOnly(member())],
      [1, () => this.outage(member())],
    ]
  }

  /**
   * Whether the cluster can still reach a quorum without `host`, in whichever order the pending peer removals complete.
   */
  canLose(host: Host, { dies = false } = {}): boolean {
    const { members } = this.#world
    const dead = members.filter((other) => other.isDead || (dies && other === host))
    const staying = members.filter(
      (other) => other !== host && other.hasJoined && !other.isDead && !other.isRemovalRequested,
    )
    return host.hasJoined && staying.length > dead.length
  }

  async restart(host: Host, counter: Counter = 'restarts'): Promise<void> {
    if (host.api === undefined || this.isCalm) return
    this.#world.note(counter, `! ${host.name} is stopped`)
    await host.stop()
    this.#later(() => host.start())
  }

  /** Restarts IPFS with an empty repository. IPFS stays down long enough for the cluster peer to notice the outage. */
  replaceDisk(host: Host, counter: Counter): void {
    if (!host.ipfs.isUp || this.isCalm) return
    this.#world.note(counter, `! ${host.name} loses its IPFS disk`)
    host.setIpfsUp(false)
    this.#world.oracle.destroyDisk(host)
    this.#world.clock.schedule(MINUTE, () => host.setIpfsUp(true))
  }

  /** Deletes a share of the blocks, as when their disk is replaced. The pin list survives, and IPFS stays up. */
  loseBlocks({ ipfs, name }: Host, share: number): void {
    const world = this.#world
    const lost = new Set([...ipfs.blocks.keys()].filter(() => world.random.chance(share)))
    if (lost.size === 0 || this.isCalm) return
    world.note('lostBlocks', `! ${name} loses ${lost.size} of its ${ipfs.blocks.size} blocks`)
    for (const { dag } of world.oracle.contents.values())
      if (dag.blocks.some(({ cid }) => lost.has(cid))) world.oracle.hit(dag.cid)
    for (const cid of lost) ipfs.remove(cid)
  }

  outage(host: Host, forMs?: number): void {
    if (!host.ipfs.isUp) return
    this.#world.count('outages')
    host.setIpfsUp(false)
    this.#later(() => host.setIpfsUp(true), forMs)
  }

  healNetwork(): void {
    const world = this.#world
    if (!world.network.isPartitioned) return
    world.network.heal()
    world.healedAt = world.now
    world.disturb('the partition ends')
  }

  endAll(): void {
    this.areLasting = false
    for (const end of this.#endings) end()
  }

  #crash(host: Host): void {
    if (host.process === undefined) return
    this.#world.note('crashes', `! ${host.name} crashes`)
    host.kill()
    if (host.ipfs.isUp && this.#world.random.chance(0.5)) {
      host.setIpfsUp(false)
      this.#later(() => {
        host.setIpfsUp(true)
        host.start()
      })
    } else this.#later(() => host.start())
  }

  die(host: Host): void {
    if (host.isDead || !this.canLose(host, { dies: true })) return
    this.#world.note('deaths', `! ${host.name} dies`)
    host.isDead = true
    host.kill()
    host.setIpfsUp(false)
  }

  /** Splits the machines in two. */
  #partition(): void {
    const { random, network, hosts } = this.#world
    if (network.isPartitioned) return
    const living = hosts.filter(({ isDead }) => !isDead)
    const near = living.filter(() => random.chance(0.4))
    const far = living.filter((host) => !near.includes(host))
    this.#cut('partitions', near, far, random.chance(0.2))
  }

  #breakAnyLink(): void {
    const { random, members } = this.#world
    this.breakLink(random.pick(members), random.pick(members), random.chance(0.5))
  }

  breakLink(from: Host | undefined, to: Host | undefined, isOneWay = false): void {
    if (from && to && from !== to) this.#cut('brokenLinks', [from], [to], isOneWay)
  }

  #cut(counter: Counter, near: readonly Host[], far: readonly Host[], isOneWay: boolean): void {
    const world = this.#world
    if (near.length === 0 || far.length === 0) return
    world.count(counter)
    if (isOneWay) world.count('oneWayLinks')
    world.disturb(`! ${namesOf(near)} cannot reach ${namesOf(far)}${isOneWay ? ', in this direction only' : ''}`)
    for (const a of near)
      for (const b of far) {
        world.network.cut(a.id, b.id)
        if (!isOneWay) world.network.cut(b.id, a.id)
      }
    this.#later(() => this.healNetwork())
  }

  makeReadOnly({ ipfs, name }: Host): void {
    const world = this.#world
    if (ipfs.isReadOnly) return
    ipfs.isReadOnly = true
    world.count('readOnlyDisks')
    world.disturb(`! the disk of ${name} is read-only`)
    this.#later(() => {
      ipfs.isReadOnly = false
      world.disturb(`the disk of ${name} is writable`)
    })
  }

  /** Simulates another program that takes nearly all free space, and sometimes never releases it. */
  #fillUp({ ipfs, name }: Host): void {
    const world = this.#world
    const bytes = Math.max(0, ipfs.freeBytes - world.random.int(0, 3_000))
    ipfs.occupy(bytes)
    world.note('fillUps', `! ${name} has only ${ipfs.freeBytes} bytes left`)
    if (world.random.chance(0.4)) return
    this.#later(() => {
      ipfs.occupy(-bytes)
      world.note(undefined, `${name} has ${ipfs.freeBytes} bytes again`)
    })
  }

  #corruptBlock({ ipfs, name }: Host): void {
    const world = this.#world
    const { random } = world
    if (ipfs.pins.size === 0) return
    const dag = world.dagOf(random.pick([...ipfs.pins.keys()]))
    const { cid } = random.pick(dag.blocks)
    const isLost = random.chance(0.5)
    if (isLost) ipfs.remove(cid)
    else if (ipfs.blocks.has(cid)) ipfs.corrupt.add(cid)
    world.oracle.hit(dag.cid)
    world.note('badBlocks', `! on ${name}, a block of ${dag.cid} is ${isLost ? 'lost' : 'corrupt'}`)
  }

  #later(undo: () => void, afterMs = this.#world.random.pick(this.#durationsMs)): void {
    const end = () => {
      if (this.#endings.delete(end)) undo()
    }
    this.#endings.add(end)
    this.#world.clock.schedule(afterMs, () => this.areLasting || end())
  }
}
