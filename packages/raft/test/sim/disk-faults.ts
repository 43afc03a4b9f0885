import type { SeededRandom } from '@cluster/testkit'
import type { Index } from '../../src/core/types.ts'
import { mayForget, mayRollBack } from './budget.ts'
import { electionStatesOf, type FaultTarget, victim } from './chaos.ts'
import { configurationIn } from './disk.ts'
import type { Copy, SimNode } from './sim-node.ts'
import { tick } from './time.ts'

interface Backup extends Copy {
  /**
   * How many times the node had lost its disk when this backup was taken. If the node has lost its disk again since,
   * the backup is not restored, because restoring it would be a second loss of state.
   */
  readonly diskEpoch: number
  readonly lastIndex: Index
}

/** Injects disk losses, rollbacks and stalls. */
export class DiskFaults {
  readonly counts = { lostDisks: 0, oldDisks: 0, hungDisks: 0 }
  readonly #world: FaultTarget
  readonly #random: SeededRandom
  readonly #backups = new Map<SimNode, Backup>()

  constructor(world: FaultTarget, random: SeededRandom) {
    this.#world = world
    this.#random = random
  }

  /** Called on every tick until the simulation stops injecting faults. */
  injectFaults(): void {
    const { swarm } = this.#world
    const random = this.#random
    if (random.chance(swarm.lostDiskRate)) this.#lose()
    if (random.chance(swarm.oldDiskRate)) this.#rollBack(victim(this.#world, random))
    if (random.chance(swarm.hungDiskRate)) this.#hang(victim(this.#world, random))
  }

  /** Rolls back the disk of one of these nodes, if Raft is required to tolerate that fault (see budget.ts). */
  rollBackOne(nodes: readonly SimNode[]): void {
    nodes.some((node) => this.#rollBack(node))
  }

  /** Wipes a node's disk, if Raft is required to tolerate that fault (see budget.ts). */
  #lose(): void {
    const all = [victim(this.#world, this.#random), ...this.#world.nodes.values()]
    const node = all.find((one) => one.disk.lastIndex > 0 && this.#mayForget(one))
    if (node === undefined) return
    this.#replace(node, undefined)
    this.counts.lostDisks++
  }

  /**
   * Restores the node's last backup. Returns false if there is no backup, or if Raft is not required to tolerate the
   * rollback (see budget.ts).
   */
  #rollBack(node: SimNode): boolean {
    const backup = this.#backups.get(node)
    const disks = this.#groupOf(node).map(({ onDisk }) => onDisk)
    const isOlder = backup?.diskEpoch === node.diskEpoch && backup.lastIndex < node.disk.lastIndex
    if (isOlder && this.#mayForget(node) && mayRollBack(node.onDisk, configurationIn(backup.stored), disks)) {
      this.#replace(node, backup)
      this.counts.oldDisks++
      return true
    }
    if (node.disk.isIntact)
      this.#backups.set(node, { ...node.copy(), diskEpoch: node.diskEpoch, lastIndex: node.disk.lastIndex })
    return false
  }

  #replace(node: SimNode, copy: Copy | undefined): void {
    if (!node.isDown) this.#world.crash(node, this.#random.int(0, this.#world.swarm.downTicksMax))
    node.replace(copy)
    this.#world.note(node, () => (copy === undefined ? 'has lost its disk' : 'had its disk rolled back'))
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
    return mayForget(node.id, electionStatesOf(this.#groupOf(node)))
  }

  #groupOf({ group }: SimNode): readonly SimNode[] {
    return [...this.#world.nodes.values()].filter((node) => node.group === group)
  }
}
