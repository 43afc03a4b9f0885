import { MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { onTestFinished } from 'vitest'
import type { RaftConfigInput } from '../../src/config.ts'
import type { Configuration, NodeId } from '../../src/core/types.ts'
import { RaftNode } from '../../src/node/raft-node.ts'
import type { RaftStorage } from '../../src/ports.ts'
import { MemoryDisk, MemoryStorage } from '../../src/storage/memory-storage.ts'
import { voters } from '../../src/testing/entries.ts'
import { MemoryNetwork } from '../../src/transport/memory.ts'
import { MapMachine } from './map-machine.ts'

export interface Member {
  readonly id: NodeId
  readonly node: RaftNode
  readonly machine: MapMachine
}

export interface GroupOptions {
  readonly ids: readonly NodeId[]
  readonly seed?: number
  readonly config?: Omit<RaftConfigInput, 'id'>
  /** Creates the storage of a node. Defaults to in-memory storage that survives restarts. */
  readonly storage?: (id: NodeId) => RaftStorage
}

/** A group of nodes in virtual time, on an in-memory network. Stopped when the test ends. */
export class Group {
  readonly clock = new VirtualClock()
  readonly network = new MemoryNetwork()
  readonly logger = new MemoryLogger()
  readonly members = new Map<NodeId, Member>()
  readonly #options: GroupOptions
  readonly #disks = new Map<NodeId, MemoryDisk>()
  #seed: number

  constructor(options: GroupOptions) {
    this.#options = options
    this.#seed = options.seed ?? 1
    onTestFinished(() => this.stop())
  }

  /** Starts all nodes as the voters of a new group. */
  static async start(options: GroupOptions): Promise<Group> {
    const group = new Group(options)
    for (const id of options.ids) await group.add(id, voters(...options.ids))
    return group
  }

  /**
   * Starts a new node or restarts an existing one. A new node without a `bootstrap` configuration waits to be added to
   * the group.
   */
  async add(id: NodeId, bootstrap?: Configuration): Promise<Member> {
    const member = this.create(id)
    if (bootstrap) await member.node.bootstrap(bootstrap)
    await member.node.start()
    return member
  }

  create(id: NodeId): Member {
    const disk = this.#disks.get(id) ?? new MemoryDisk()
    this.#disks.set(id, disk)
    const machine = new MapMachine()
    const node = new RaftNode(
      {
        storage: this.#options.storage?.(id) ?? new MemoryStorage(disk),
        transport: this.network.transport(id),
        stateMachine: machine,
        clock: this.clock,
        random: new SeededRandom(this.#seed++),
        logger: this.logger,
      },
      { id, ...this.#options.config },
    )
    const member = { id, node, machine }
    this.members.set(id, member)
    return member
  }

  member(id: NodeId): Member {
    const member = this.members.get(id)
    if (!member) throw new Error(`there is no node ${id}`)
    return member
  }

  get leaders(): readonly Member[] {
    return [...this.members.values()].filter(({ node }) => node.isLeader)
  }

  /** Advances time until `check` holds. */
  async until(check: () => boolean, limitMs = 20_000): Promise<void> {
    for (let ms = 0; ms < limitMs; ms += 10) {
      if (check()) return
      await this.clock.advance(10)
    }
    throw new Error(`condition not met within ${limitMs} ms of virtual time`)
  }

  async untilLeader(): Promise<Member> {
    const isElected = ({ node }: Member) => node.isLeader && node.status().commit > 0
    await this.until(() => this.leaders.some(isElected))
    const leader = this.leaders.find(isElected)
    if (!leader) throw new Error('there is no leader')
    return leader
  }

  /** Advances time until `promise` settles. */
  async outcome<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const mark = () => {
      isSettled = true
    }
    promise.then(mark, mark)
    await this.until(() => isSettled)
    return promise
  }

  async stop(): Promise<void> {
    const stopped = Promise.all([...this.members.values()].map(({ node }) => node.stop()))
    await this.outcome(stopped)
  }
}
