import { SeededRandom } from '@cluster/testkit'
import { DivergedLogError } from '../../src/core/invariants.ts'
import type { Entry, NodeId, RaftInitialState } from '../../src/core/types.ts'
import { Cluster, type TestServer } from '../core/cluster.ts'
import { digestOf, Violation } from './checkers.ts'

/** A copy of a server's data directory, together with what its state machine had applied. */
interface Backup {
  readonly initial: RaftInitialState
  readonly applied: readonly Entry[]
}

export interface RollbackResult {
  /** The number of servers that stopped because their committed entries conflicted with the leader's. */
  readonly stopped: number
  /** Whether the remaining servers committed new entries. */
  readonly hasProgressed: boolean
}

/**
 * A simulation that rolls back every server's disk, each to a different time. The main simulation (`World`) cannot do
 * this, since its checkers require all committed entries to survive. Here, entries may be lost, and a server may stop
 * when it detects a split brain. However, servers whose logs have diverged must never keep running in the same group.
 */
export class RollbackWorld {
  readonly #random: SeededRandom
  readonly #ids: readonly NodeId[]
  readonly #cluster: Cluster
  readonly #down = new Map<NodeId, Backup>()
  #stopped = 0
  #written = 0

  constructor(seed: number, termSpread: number) {
    const random = new SeededRandom(seed)
    this.#random = random
    this.#ids = ['a', 'b', 'c', 'd', 'e'].slice(0, random.pick([2, 3, 3, 3, 4, 5]))
    const config = { termSpread, random: () => random.next() }
    this.#cluster = new Cluster(this.#ids, config)
  }

  /** Runs the simulation. Throws `Violation` if diverged logs go undetected. */
  run(): RollbackResult {
    const backups = this.#backUpOneByOne()
    this.#cluster.network = []
    for (const [id, backup] of backups) {
      this.#cluster.stop(id)
      this.#down.set(id, backup)
    }
    for (const id of this.#shuffled()) {
      this.#start(id)
      this.#live(this.#random.pick([0, 5, 60]), { restarts: 0.01 })
    }
    this.#live(60)
    const before = this.#mostApplied()
    this.#live(60)
    this.#checkNoDivergence()
    return { stopped: this.#stopped, hasProgressed: this.#mostApplied() > before }
  }

  /** Copies each disk while its server is stopped (like a nightly backup) or running (like a volume snapshot). */
  #backUpOneByOne(): ReadonlyMap<NodeId, Backup> {
    const backups = new Map<NodeId, Backup>()
    this.#live(40)
    for (const id of this.#shuffled()) {
      const backup = backupOf(this.#cluster.at(id))
      backups.set(id, backup)
      const isCold = this.#random.chance(0.7)
      if (isCold) this.#stop(id)
      this.#live(this.#random.int(0, 40), { restarts: 0.02 })
      if (isCold) this.#start(id)
      this.#live(this.#random.int(0, 20))
    }
    return backups
  }

  #live(ticks: number, { restarts = 0 } = {}): void {
    const cluster = this.#cluster
    for (let tick = 0; tick < ticks; tick++) {
      for (const [id, { status }] of [...cluster.servers]) {
        if (status.role === 'leader' && this.#random.chance(0.3)) cluster.propose(id, `${++this.#written}`)
        if (this.#random.chance(restarts)) cluster.restart(id)
        cluster.tick(id)
      }
      cluster.announce()
      // Leave some messages undelivered, so that even servers in the same term have different data on disk.
      for (let count = this.#random.int(10, 60); count > 0; count--) this.#deliver()
    }
  }

  #deliver(): void {
    const cluster = this.#cluster
    const [next] = cluster.network
    try {
      cluster.deliver()
    } catch (err) {
      if (!(err instanceof DivergedLogError) || next === undefined) throw err
      this.#stopped++
      this.#halt(next.to)
    }
  }

  #stop(id: NodeId): void {
    this.#down.set(id, backupOf(this.#cluster.at(id)))
    this.#halt(id)
  }

  #halt(id: NodeId): void {
    const cluster = this.#cluster
    cluster.stop(id)
    cluster.network = cluster.network.filter(({ from }) => from !== id)
  }

  #start(id: NodeId): void {
    const backup = this.#down.get(id)
    if (backup === undefined) throw new RangeError(`${id} is not down`)
    this.#down.delete(id)
    // Drop the messages in flight to this server, since a restarted process never receives responses to the previous
    // process's requests.
    this.#cluster.network = this.#cluster.network.filter(({ to }) => to !== id)
    this.#cluster.start(id, backup.initial).applied.push(...backup.applied)
  }

  /** A server that the leader considers up to date must have applied the same entries as the leader. */
  #checkNoDivergence(): void {
    const { servers } = this.#cluster
    for (const leader of servers.values()) {
      for (const { id, match } of leader.status.progress) {
        const differing = servers.get(id)?.applied.find((entry, at) => {
          const other = leader.applied[at]
          return entry.index <= match && other !== undefined && digestOf(other) !== digestOf(entry)
        })
        if (differing === undefined) continue
        const { index, term } = differing
        throw new Violation('logs in a group never diverge', { leader: leader.id, follower: id, index, term })
      }
    }
  }

  #mostApplied(): number {
    return Math.max(0, ...[...this.#cluster.servers.values()].map(({ applied }) => applied.length))
  }

  #shuffled(): readonly NodeId[] {
    const left = [...this.#ids]
    return this.#ids.flatMap(() => left.splice(this.#random.int(0, left.length - 1), 1))
  }
}

function backupOf({ disk, applied }: TestServer): Backup {
  const initial = { hardState: disk.hardState, snapshot: undefined, entries: [...disk.log] }
  return { initial: { ...initial, applied: applied.at(-1)?.index ?? 0 }, applied: [...applied] }
}
