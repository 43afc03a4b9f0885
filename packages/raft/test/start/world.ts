import { isQuorum, quorumSize } from '../../src/core/quorum.ts'
import type { NodeId } from '../../src/core/types.ts'
import { decideStart, type LogStatus, newerLogStatus } from '../../src/index.ts'
import { voters } from '../core/cluster.ts'

interface Disk {
  log: LogStatus['log']
  group: string | undefined
  entries: readonly number[]
}

interface Startup {
  readonly heard: Map<NodeId, LogStatus>
  isNew: boolean
  /** The startup decision is made: the server resumed, bootstrapped, or is awaiting admission. */
  isOpen: boolean
}

const empty = (): Disk => ({ log: 'none', group: undefined, entries: [] })

/**
 * A model of initial peers that start, stop and lose their disks. It does not run Raft, and only imitates replication.
 * An entry can be written while a quorum of servers is up and has a log. The entry goes to the server with the longest
 * log, and to some of the others.
 */
export class World {
  readonly list: readonly NodeId[]
  readonly #waitsForAll: boolean
  readonly #disks = new Map<NodeId, Disk>()
  readonly #startups = new Map<NodeId, Startup>()
  /** Servers that lost their disks and have not recovered their logs yet. */
  readonly wiped = new Set<NodeId>()
  readonly groups = new Set<string>()
  acknowledged: number[] = []

  constructor(list: readonly NodeId[], options: { waitsForAll: boolean }) {
    this.list = list
    this.#waitsForAll = options.waitsForAll
    for (const id of list) this.#disks.set(id, empty())
  }

  start(id: NodeId): void {
    if (this.#startups.has(id)) return
    this.#startups.set(id, { heard: new Map(), isNew: false, isOpen: false })
    this.#decide(id)
  }

  stop(id: NodeId): void {
    this.#startups.delete(id)
  }

  /** Wipes a server's disk, unless that would leave fewer than a quorum of servers with their logs. */
  loseDisk(id: NodeId): void {
    const lost = new Set([...this.wiped, id])
    if (lost.size > this.list.length - quorumSize(this.list.length)) return
    this.stop(id)
    this.#disks.set(id, empty())
    this.wiped.add(id)
  }

  /** Exchanges log status between two servers. */
  talk(from: NodeId, to: NodeId): void {
    const [asking, answering] = [this.#startups.get(from), this.#startups.get(to)]
    if (from === to || asking === undefined || answering === undefined) return
    const [question, answer] = [this.#replicationStatusOf(from), this.#replicationStatusOf(to)]
    answering.heard.set(from, newerLogStatus(to, answering.heard.get(from), question))
    asking.heard.set(to, newerLogStatus(from, asking.heard.get(to), answer))
    this.#decide(to)
    this.#decide(from)
  }

  /**
   * If the group can have a leader, writes an entry and returns true. The entry goes to a quorum, and to any further
   * servers that `picked` selects.
   */
  write(picked: (id: NodeId) => boolean): boolean {
    const electors = this.list.filter((id) => this.#isOpen(id) && ['founding', 'member'].includes(this.#disk(id).log))
    if (!isQuorum(this.list, (id) => electors.includes(id))) return false
    const [leader, ...others] = electors.toSorted((a, b) => this.#length(b) - this.#length(a))
    if (leader === undefined) return false
    const group = this.#disk(leader).group ?? `${this.groups.size + 1}`
    this.groups.add(group)
    const entry = this.acknowledged.length
    const entries = [...this.#disk(leader).entries, entry]
    const needed = others.filter((id) => [undefined, group].includes(this.#disk(id).group))
    const size = quorumSize(this.list.length) - 1
    if (needed.length < size) throw new Error(`the quorum spans two groups: ${JSON.stringify([...this.#disks])}`)
    for (const [at, id] of [leader, ...needed].entries())
      if (at <= size || picked(id)) this.#disks.set(id, { log: 'member', group, entries })
    this.acknowledged.push(entry)
    const missing = this.acknowledged.filter((one) => !entries.includes(one))
    if (missing.length > 0) throw new Error(`the leader lacks acknowledged entries: ${missing.join()}`)
    // Admit the servers that are waiting without a log.
    for (const id of this.list) {
      if (!this.#isOpen(id) || this.#disk(id).log !== 'lost') continue
      this.#disks.set(id, { log: 'member', group, entries })
      this.wiped.delete(id)
    }
    return true
  }

  #decide(id: NodeId): void {
    const startup = this.#startups.get(id)
    if (startup === undefined || startup.isOpen) return
    const disk = this.#disk(id)
    const input = { self: id, disk: disk.log, list: this.list, known: [], heard: startup.heard }
    const step = decideStart({ ...input, isPatienceOver: !this.#waitsForAll })
    if (step.type === 'refuse') throw new Error(`${id} is refused by ${step.by}`)
    if (step.type === 'ask') return
    startup.isOpen = true
    if (step.type === 'return') disk.log = 'lost'
    if (step.type !== 'found') return
    disk.log = 'founding'
    startup.isNew = true
    this.wiped.delete(id)
  }

  #replicationStatusOf(id: NodeId): LogStatus {
    const { log, group } = this.#disk(id)
    return { log, group, members: voters(...this.list), isNew: this.#startups.get(id)?.isNew ?? false }
  }

  #isOpen(id: NodeId): boolean {
    return this.#startups.get(id)?.isOpen ?? false
  }

  #length(id: NodeId): number {
    return this.#disk(id).entries.length
  }

  #disk(id: NodeId): Disk {
    const disk = this.#disks.get(id)
    if (disk === undefined) throw new RangeError(id)
    return disk
  }
}
