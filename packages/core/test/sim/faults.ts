import type { Counter } from './counters.ts'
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
  readonly #world: World
  readonly #endings = new Set<() => void>()

  constructor(world: World) {
    this.#world = world
  }

  get actions(): readonly Action[] {
    const member = () => this.#world.random.pick(this.#world.members)
    return [
      [3, () => this.#crash(member())],
      [1, () => this.restart(member())],
      [1, () => this.#die(member())],
      [2, () => this.#partition()],
      [2, () => this.#outage(member())],
      [2, () => this.#fillUp(member())],
      [2, () => this.#corruptBlock(member())],
      [1, () => this.replaceDisk(member(), 'destroyedDisks')],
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

  healNetwork(): void {
    const world = this.#world
    if (!world.network.isPartitioned) return
    world.network.heal()
    world.healedAt = world.now
    world.note(undefined, 'the partition ends')
  }

  endAll(): void {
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

  #die(host: Host): void {
    if (host.isDead || !this.canLose(host, { dies: true })) return
    this.#world.note('deaths', `! ${host.name} dies`)
    host.isDead = true
    host.kill()
    host.setIpfsUp(false)
  }

  /** Splits the machines in two, or cuts a single link. */
  #partition(): void {
    const world = this.#world
    const { random, network } = world
    if (network.isPartitioned) return
    const hosts = world.hosts.filter(({ isDead }) => !isDead)
    const isOneLink = random.chance(0.3)
    const near = isOneLink ? [random.pick(hosts)] : hosts.filter(() => random.chance(0.4))
    const far = (isOneLink ? [random.pick(hosts)] : hosts).filter((host) => !near.includes(host))
    if (near.length === 0 || far.length === 0) return
    world.note('partitions', `! ${near.map(({ name }) => name)} cannot reach ${far.map(({ name }) => name)}`)
    for (const a of near) for (const b of far) network.cut(a.id, b.id)
    this.#later(() => this.healNetwork())
  }

  #outage(host: Host): void {
    if (!host.ipfs.isUp) return
    this.#world.count('outages')
    host.setIpfsUp(false)
    this.#later(() => host.setIpfsUp(true))
  }

  /** Simulates another program that takes nearly all free space, and sometimes never releases it. */
  #fillUp({ ipfs, name }: Host): void {
    const world = this.#world
    const bytes = Math.max(0, ipfs.freeBytes - world.random.int(0, 3_000))
    ipfs.foreignBytes += bytes
    world.note('fillUps', `! ${name} has only ${ipfs.freeBytes} bytes left`)
    if (world.random.chance(0.4)) return
    this.#later(() => {
      ipfs.foreignBytes -= bytes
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

  #later(undo: () => void): void {
    const end = () => {
      if (this.#endings.delete(end)) undo()
    }
    this.#endings.add(end)
    this.#world.clock.schedule(this.#world.random.pick(DURATIONS_MS), end)
  }
}
