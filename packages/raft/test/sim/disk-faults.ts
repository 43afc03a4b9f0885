import type { SeededRandom } from '@cluster/testkit'
import type { Index } from '../../src/core/types.ts'
import { mayForget, mayRollBack } from './budget.ts'
import { type Disturbed, standpointsOf, tick, victim } from './chaos.ts'
import { configurationIn } from './disk.ts'
import type { Copy, SimNode } from './sim-node.ts'

interface Backup extends Copy {
  /** A copy from a former life is of no use: it would be a second loss. */
  readonly life: number
  readonly lastIndex: Index
}

/** Loses disks, brings back old ones, and makes them hang. */
export class DiskFaults {
  readonly counts = { lostDisks: 0, oldDisks: 0, hungDisks: 0 }
  readonly #world: Disturbed
  readonly #random: SeededRandom
  readonly #backups = new Map<SimNode, Backup>()

  constructor(world: Disturbed, random: SeededRandom) {
    this.#world = world
    this.#random = random
  }

  /** Once a tick of the world, until it heals. */
  disturb(): void {
    const { swarm } = this.#world
    const random = this.#random
    if (random.chance(swarm.lostDiskRate)) this.#lose()
    if (random.chance(swarm.oldDiskRate)) this.#bringBack(victim(this.#world, random))
    if (random.chance(swarm.hungDiskRate)) this.#hang(victim(this.#world, random))
  }

  /** One of these nodes gets an old copy of its disk, if its group can bear that. */
  bringOneBack(nodes: readonly SimNode[]): void {
    nodes.some((node) => this.#bringBack(node))
  }

  /** Whenever the group can bear it. */
  #lose(): void {
    const all = [victim(this.#world, this.#random), ...this.#world.nodes.values()]
    const node = all.find((one) => one.disk.lastIndex > 0 && this.#mayForget(one))
    if (node === undefined) return
    this.#replace(node, undefined)
    this.counts.lostDisks++
  }

  /** That of the last time that this came over the node. False if there is none, or it could not be borne. */
  #bringBack(node: SimNode): boolean {
    const backup = this.#backups.get(node)
    const disks = this.#groupOf(node).map(({ onDisk }) => onDisk)
    const isOlder = backup?.life === node.life && backup.lastIndex < node.disk.lastIndex
    if (isOlder && this.#mayForget(node) && mayRollBack(node.onDisk, configurationIn(backup.stored), disks)) {
      this.#replace(node, backup)
      this.counts.oldDisks++
      return true
    }
    if (node.disk.isWhole) this.#backups.set(node, { ...node.copy(), life: node.life, lastIndex: node.disk.lastIndex })
    return false
  }

  #replace(node: SimNode, copy: Copy | undefined): void {
    if (!node.isDown) this.#world.crash(node, this.#random.int(0, this.#world.swarm.downTicksMax))
    node.replace(copy)
    this.#world.note(node, () => (copy === undefined ? 'has lost its disk' : 'has an old disk'))
  }

  /** The disk hangs for a while, or until the process is restarted. */
  #hang(node: SimNode): void {
    const { now, swarm } = this.#world
    if (!node.isUp || node.hangsUntil > now) return
    const ticks = this.#random.int(1, swarm.hungTicksMax)
    const isRestarted = this.#random.chance(0.5)
    node.hangsUntil = isRestarted ? Number.POSITIVE_INFINITY : now + ticks * tick
    this.counts.hungDisks++
    this.#world.note(node, () => `writes hang for ${ticks} ticks`)
    const { incarnation } = node
    if (isRestarted) this.#world.plan(ticks * tick, { node, incarnation, run: () => this.#world.crash(node, 0) })
  }

  #mayForget(node: SimNode): boolean {
    return mayForget(node.id, standpointsOf(this.#groupOf(node)))
  }

  #groupOf({ group }: SimNode): readonly SimNode[] {
    return [...this.#world.nodes.values()].filter((node) => node.group === group)
  }
}
