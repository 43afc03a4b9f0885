import assert from 'node:assert/strict'
import { ClusterError, isClusterError } from '@cluster/interface'
import { MemoryLogger, SeededRandom, settle, VirtualClock } from '@cluster/testkit'
import type { Entry, HardState, Index, NodeId, SnapshotMeta } from '../../src/core/types.ts'
import { RaftNode } from '../../src/node/raft-node.ts'
import type { ApplyResult, RaftStorage, StateMachine, StorageWrite } from '../../src/ports.ts'
import { MemoryDisk, MemoryStorage } from '../../src/storage/memory-storage.ts'
import { voters } from '../../src/testing/entries.ts'
import { MemoryNetwork } from '../../src/transport/memory.ts'

/** A state machine that records all commands in a list. A command's result is its position in the list. */
class ListMachine implements StateMachine {
  items: string[] = []
  #applied: Index = 0
  readonly #pause: () => Promise<void>

  constructor(pause: () => Promise<void>) {
    this.#pause = pause
  }

  appliedIndex(): Index {
    return this.#applied
  }

  async apply(entries: readonly Entry[]): Promise<readonly ApplyResult[]> {
    await this.#pause()
    return entries.map(({ data, index }) => {
      assert.ok(index > this.#applied, `entry ${index} was applied after ${this.#applied}`)
      this.#applied = index
      return this.items.push(Buffer.from(data).toString()) - 1
    })
  }

  skipTo(index: Index): void {
    this.#applied = index
  }

  async snapshot() {
    const text = JSON.stringify(this.items)
    return {
      read: async function* () {
        for (let i = 0; i < text.length; i += 100) yield Buffer.from(text.slice(i, i + 100))
      },
      close: async () => undefined,
    }
  }

  async restore(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void> {
    const chunks: Uint8Array[] = []
    for await (const chunk of data) chunks.push(chunk)
    await this.#pause()
    this.items = JSON.parse(Buffer.concat(chunks).toString())
    this.#applied = meta.index
  }
}

/** A slow storage that can crash before or after a write reaches the disk. */
class CrashingStorage extends MemoryStorage implements RaftStorage {
  readonly #pause: () => Promise<void>
  death: 'before' | 'after' | undefined

  constructor(disk: MemoryDisk, pause: () => Promise<void>) {
    super(disk)
    this.#pause = pause
  }

  override async write(write: StorageWrite): Promise<void> {
    await this.#step(() => super.write(write))
  }

  override async resetTo(meta: SnapshotMeta, hardState: HardState | undefined): Promise<void> {
    await this.#step(() => super.resetTo(meta, hardState))
  }

  async #step(write: () => Promise<void>): Promise<void> {
    await this.#pause()
    if (this.death !== 'before') await write()
    if (this.death) throw new ClusterError('DISK_FAILED', { file: 'log', why: 'dies' })
  }
}

interface Member {
  readonly node: RaftNode
  readonly machine: ListMachine
  readonly storage: CrashingStorage
}

/** A Raft group that is subjected to random faults. Also records the outcomes that the group reports to its clients. */
export class ChaosWorld {
  readonly #random: SeededRandom
  readonly #clock = new VirtualClock()
  readonly #network = new MemoryNetwork()
  readonly #disks = new Map<NodeId, MemoryDisk>()
  readonly #members = new Map<NodeId, Member>()
  readonly #all: readonly NodeId[] = ['a', 'b', 'c', 'd', 'e']
  readonly #initial: readonly NodeId[]
  readonly done = new Map<string, number>()
  readonly refused = new Set<string>()
  readonly unknown = new Set<string>()
  readonly #logger = new MemoryLogger()
  #next = 0
  /** The greatest number of applied commands that any client has observed, through a read or the result of a write. */
  #shown = 0

  constructor(seed: number) {
    this.#random = new SeededRandom(seed)
    this.#initial = this.#all.slice(0, this.#random.pick([1, 3, 5]))
  }

  async run(steps: number): Promise<void> {
    for (const id of this.#initial) await this.#start(id)
    for (let step = 0; step < steps; step++) {
      await this.#injectFault()
      await this.#clock.advance(this.#random.int(1, 80))
    }
    await this.#recover()
    this.#check()
    await this.#let(Promise.all([...this.#members.values()].map(({ node }) => node.stop())))
  }

  readonly #pause = async (): Promise<void> => {
    if (this.#random.chance(0.7)) return
    await new Promise<void>((resolve) => this.#clock.schedule(this.#random.int(1, 60), resolve))
  }

  async #start(id: NodeId): Promise<void> {
    const disk = this.#disks.get(id) ?? new MemoryDisk()
    this.#disks.set(id, disk)
    const machine = new ListMachine(this.#pause)
    const storage = new CrashingStorage(disk, this.#pause)
    const transport = this.#network.transport(id)
    const surroundings = { clock: this.#clock, random: this.#random, logger: this.#logger }
    const bounds = { snapshotThreshold: 15, snapshotIntervalMs: 200, trailingEntries: 5, appendEntriesMax: 4 }
    const node = new RaftNode({ storage, transport, stateMachine: machine, ...surroundings }, { id, ...bounds })
    if (this.#initial.includes(id)) await this.#let(node.bootstrap(voters(...this.#initial)))
    await this.#let(node.start())
    node.onFatal((error) => {
      if (error.code !== 'DISK_FAILED') throw error
    })
    this.#members.set(id, { node, machine, storage })
  }

  async #injectFault(): Promise<void> {
    const random = this.#random
    const running = [...this.#members]
    const [id, member] = running.length > 0 ? random.pick(running) : [undefined, undefined]
    const choice = random.next()
    if (!member || choice < 0.06) return this.#startOne()
    if (choice < 0.6) return this.#propose(member.node)
    if (choice < 0.7) return this.#read(member)
    if (choice < 0.76) return this.#network.cut(random.pick(this.#all), random.pick(this.#all))
    if (choice < 0.79) return this.#network.isolate(id)
    if (choice < 0.88) return this.#network.heal()
    if (choice < 0.91) return this.#kill(id, member)
    if (choice < 0.93) return this.#stop(id, member)
    if (choice < 0.95) return void member.node.transferLeadership().catch(() => undefined)
    this.#changeMembers(member.node)
  }

  async #startOne(): Promise<void> {
    const down = this.#all.filter((id) => !this.#members.has(id))
    if (down.length > 0) await this.#start(this.#random.pick(down))
  }

  #propose(node: RaftNode): void {
    const items = Array.from({ length: this.#random.int(1, 3) }, () => `item ${this.#next++}`)
    const signal = new AbortController()
    if (this.#random.chance(0.1)) this.#clock.schedule(this.#random.int(0, 100), () => signal.abort())
    const before = this.#shown
    node
      .propose(
        items.map((item) => Buffer.from(item)),
        { signal: signal.signal },
      )
      .then(
        (places) => {
          for (const [i, place] of places.entries()) {
            assert.ok(
              typeof place === 'number' && place >= before,
              `${items[i]} went to ${place}, ${before} were there`,
            )
            this.done.set(items[i] ?? '', place)
            this.#shown = Math.max(this.#shown, place + 1)
          }
        },
        (err: unknown) => {
          assert.ok(isClusterError(err), String(err))
          const told = err.code === 'UNKNOWN_OUTCOME' ? this.unknown : this.refused
          for (const item of items) told.add(item)
        },
      )
  }

  /** A read must see every write that any client observed earlier. */
  #read({ node, machine }: Member): void {
    const before = this.#shown
    node.readIndex().then(
      () => {
        assert.ok(machine.items.length >= before, `a read sees ${machine.items.length} items of ${before}`)
        this.#shown = Math.max(this.#shown, before)
      },
      () => undefined,
    )
  }

  async #kill(id: NodeId, { node, storage }: Member): Promise<void> {
    storage.death = this.#random.pick(['before', 'after'] as const)
    const died = new Promise<void>((resolve) => node.onFatal(() => resolve()))
    // The node crashes on its next disk write. If it makes no write within 500 ms, it is stopped instead.
    const waited = new Promise<void>((resolve) => this.#clock.schedule(500, resolve))
    await this.#let(Promise.race([died, waited]))
    await this.#stop(id, { node })
  }

  async #stop(id: NodeId, { node }: Pick<Member, 'node'>): Promise<void> {
    this.#members.delete(id)
    await this.#let(node.stop())
  }

  #changeMembers(node: RaftNode): void {
    const id = this.#random.pick(this.#all)
    const { length } = node.status().configuration.servers
    const signal = new AbortController()
    this.#clock.schedule(1_000, () => signal.abort())
    const change =
      length > 2 && this.#random.chance(0.5)
        ? node.changeMembership({ type: 'remove', id }, { signal: signal.signal })
        : node.addMember(id, { signal: signal.signal })
    change.catch(() => undefined)
  }

  /** Restarts all nodes and heals the network, after which they must converge. */
  async #recover(): Promise<void> {
    this.#network.heal()
    for (const id of this.#all) if (!this.#members.has(id)) await this.#start(id)
    const final = `final ${this.#next}`
    const isDone = () => {
      const voters = [...this.#voters()]
      return voters.length > 0 && voters.every(({ machine }) => machine.items.includes(final))
    }
    for (let ms = 0; ms < 60_000; ms += 50) {
      await this.#clock.advance(50)
      const leader = [...this.#members.values()].find(({ node }) => node.isLeader)
      if (leader && !leader.machine.items.includes(final)) {
        await this.#let(leader.node.propose(Buffer.from(final)).catch(() => undefined))
      }
      if (isDone()) return
    }
    throw new Error('no convergence within a minute after healing')
  }

  /** The members of the leader's configuration. */
  *#voters(): Generator<Member> {
    const leader = [...this.#members.values()].find(({ node }) => node.isLeader)
    for (const { id } of leader?.node.status().configuration.servers ?? []) {
      const member = this.#members.get(id)
      if (member) yield member
    }
  }

  #check(): void {
    const [first] = [...this.#voters()].map(({ machine }) => machine.items)
    assert.ok(first)
    // Any member may be ahead of the first one: the final command is proposed again if its outcome is unknown.
    const histories = [...this.#members.values()].map(({ machine }) => machine.items)
    const longest = histories.reduce((a, b) => (b.length > a.length ? b : a))
    for (const items of histories)
      assert.deepEqual(items, longest.slice(0, items.length), 'the state machines diverged')
    for (const [item, place] of this.done)
      assert.equal(first[place], item, 'an acknowledged item is at the wrong position')
    for (const item of this.refused) assert.ok(!first.includes(item), `${item} was refused, and happened`)
    const known = new Set(first.filter((item) => item.startsWith('item')))
    const twice = first.filter((item, i) => item.startsWith('item') && first.indexOf(item) !== i)
    assert.deepEqual(twice, [], 'an item was applied twice')
    for (const item of known)
      assert.ok(this.done.has(item) || this.unknown.has(item), `${item} was applied although it was rejected`)
  }

  async #let<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const mark = () => {
      isSettled = true
    }
    promise.then(mark, mark)
    for (let i = 0; !isSettled; i++) {
      if (i > 10_000) throw new Error('a promise never settles')
      await this.#clock.advance(10)
      await settle()
    }
    return promise
  }
}
