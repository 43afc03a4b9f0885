import { isQuorum, quorumSize } from '../../src/core/quorum.ts'
import type { NodeId } from '../../src/core/types.ts'
import { decideStart, type LogStatus, newerLogStatus } from '../../src/index.ts'
import { voters } from '../core/cluster.ts'

interface Disk {
  log: LogStatus['log']
  group: string | undefined
  entries: readonly number[]
}

interface Life {
  readonly heard: Map<NodeId, LogStatus>
  isNew: boolean
  /** Its group is open: it goes on, has founded, or waits to be let in. */
  isOpen: boolean
}

const empty = (): Disk => ({ log: 'none', group: undefined, entries: [] })

/**
 * Servers of one list that start, stop and lose their disks. What raft does with servers that have a log is reduced to
 * its result: while a majority of them is up, an entry is written on the one with the most entries and on some others.
 */
export class World {
  readonly list: readonly NodeId[]
  readonly #patient: boolean
  readonly #disks = new Map<NodeId, Disk>()
  readonly #lives = new Map<NodeId, Life>()
  /** Lost their disks, and have not got their logs back. */
  readonly forgetful = new Set<NodeId>()
  readonly groups = new Set<string>()
  acknowledged: number[] = []

  constructor(list: readonly NodeId[], options: { patient: boolean }) {
    this.list = list
    this.#patient = options.patient
    for (const id of list) this.#disks.set(id, empty())
  }

  start(id: NodeId): void {
    if (this.#lives.has(id)) return
    this.#lives.set(id, { heard: new Map(), isNew: false, isOpen: false })
    this.#decide(id)
  }

  stop(id: NodeId): void {
    this.#lives.delete(id)
  }

  /** As many as a group can lose, which it lets in again before it loses more. */
  loseDisk(id: NodeId): void {
    const lost = new Set([...this.forgetful, id])
    if (lost.size > this.list.length - quorumSize(this.list.length)) return
    this.stop(id)
    this.#disks.set(id, empty())
    this.forgetful.add(id)
  }

  /** One asks the other: both learn. */
  talk(from: NodeId, to: NodeId): void {
    const [asking, answering] = [this.#lives.get(from), this.#lives.get(to)]
    if (from === to || asking === undefined || answering === undefined) return
    const [question, answer] = [this.#replicationStatusOf(from), this.#replicationStatusOf(to)]
    answering.heard.set(from, newerLogStatus(answering.heard.get(from), question))
    asking.heard.set(to, newerLogStatus(asking.heard.get(to), answer))
    this.#decide(to)
    this.#decide(from)
  }

  /**
   * True if the group has a leader. `picked` draws the servers that get the entry, beyond the majority that has to have
   * it.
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
    if (needed.length < size) throw new Error(`a majority of two groups: ${JSON.stringify([...this.#disks])}`)
    for (const [at, id] of [leader, ...needed].entries())
      if (at <= size || picked(id)) this.#disks.set(id, { log: 'member', group, entries })
    this.acknowledged.push(entry)
    const missing = this.acknowledged.filter((one) => !entries.includes(one))
    if (missing.length > 0) throw new Error(`the leader lacks what was acknowledged: ${missing.join()}`)
    // Servers that wait without a log are let in.
    for (const id of this.list) {
      if (!this.#isOpen(id) || this.#disk(id).log !== 'lost') continue
      this.#disks.set(id, { log: 'member', group, entries })
      this.forgetful.delete(id)
    }
    return true
  }

  #decide(id: NodeId): void {
    const life = this.#lives.get(id)
    if (life === undefined || life.isOpen) return
    const disk = this.#disk(id)
    const facts = { self: id, disk: disk.log, list: this.list, known: [], heard: life.heard }
    const step = decideStart({ ...facts, isPatienceOver: !this.#patient })
    if (step.type === 'refuse') throw new Error(`${id} is refused by ${step.by}`)
    if (step.type === 'ask') return
    life.isOpen = true
    if (step.type === 'return') disk.log = 'lost'
    if (step.type !== 'found') return
    disk.log = 'founding'
    life.isNew = true
    this.forgetful.delete(id)
  }

  #replicationStatusOf(id: NodeId): LogStatus {
    const { log, group } = this.#disk(id)
    return { log, group, members: voters(...this.list), isNew: this.#lives.get(id)?.isNew ?? false }
  }

  #isOpen(id: NodeId): boolean {
    return this.#lives.get(id)?.isOpen ?? false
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
