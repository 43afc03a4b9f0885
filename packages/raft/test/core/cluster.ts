import { SeededRandom } from '@cluster/testkit'
import { bootstrapEntry } from '../../src/core/membership.ts'
import { RaftCore } from '../../src/core/raft-core.ts'
import type {
  ConfChange,
  Entry,
  HardState,
  Message,
  NodeId,
  RaftCoreConfig,
  RaftInitialState,
  RaftInput,
  RaftOutput,
  RaftStatus,
  Server,
  SnapshotMeta,
} from '../../src/core/types.ts'

export const defaults: Omit<RaftCoreConfig, 'id' | 'random'> = {
  electionTicks: 10,
  heartbeatTicks: 2,
  leaseTicks: 8,
  appendEntriesMax: 64,
  appendBytesMax: 1 << 20,
  inflightMax: 4,
  tailBytesMax: 1 << 20,
  tailEntriesMax: 1000,
  // Make each election raise the term by one, as in the Raft paper, rather than by a random amount. Tests of the random
  // increase override this setting.
  termSpread: 1,
}

export const blank: RaftInitialState = {
  hardState: { term: 0, vote: undefined },
  snapshot: undefined,
  entries: [],
  applied: 0,
}

export function voters(...ids: NodeId[]): Server[] {
  return ids.map((id) => ({ id, suffrage: 'voter' }))
}

export function bootstrapped(servers: readonly Server[]): RaftInitialState {
  return { ...blank, hardState: { term: 1, vote: undefined, group: '' }, entries: [bootstrapEntry({ servers })] }
}

type MessageOf<T> = Message extends infer M ? (M extends { type: infer U } ? (T extends U ? M : never) : never) : never

const bodies: { [T in Message['type']]: Partial<MessageOf<T>> } = {
  append: { type: 'append', prevIndex: 0, prevTerm: 0, entries: [], commit: 0 },
  'append-response': { type: 'append-response', success: true, lastIndex: 0, noRetryBackoff: false },
  heartbeat: { type: 'heartbeat' },
  'heartbeat-response': { type: 'heartbeat-response', success: true, lastIndex: 0 },
  vote: { type: 'vote', lastIndex: 0, lastTerm: 0, leadershipTransfer: false },
  'pre-vote': { type: 'pre-vote', lastIndex: 0, lastTerm: 0, leadershipTransfer: false },
  'vote-response': { type: 'vote-response', granted: true },
  'pre-vote-response': { type: 'pre-vote-response', granted: true },
  snapshot: { type: 'snapshot' },
  'snapshot-response': { type: 'snapshot-response', success: true, index: 0 },
  'timeout-now': { type: 'timeout-now' },
  'timeout-now-response': { type: 'timeout-now-response' },
}

/** A Raft core with a disk that never fails, and a record of the core's outputs. */
export class TestServer {
  readonly id: NodeId
  readonly core: RaftCore
  disk: { hardState: HardState; snapshot: SnapshotMeta | undefined; log: Entry[] }
  readonly applied: Entry[] = []
  /** The recorded outputs, for assertions. */
  readonly outputs: RaftOutput[] = []
  /** If false, writes stay pending until `sync` is called. */
  syncs = true
  #unsynced: RaftOutput[] = []

  constructor(id: NodeId, initial: RaftInitialState, config: Partial<RaftCoreConfig>) {
    this.id = id
    const random = new SeededRandom([...id].reduce((sum, char) => sum * 31 + char.charCodeAt(0), 7))
    this.core = new RaftCore({ ...defaults, random: () => random.next(), ...config, id }, initial)
    this.disk = { hardState: initial.hardState, snapshot: initial.snapshot, log: [...initial.entries] }
  }

  /** Processes the outputs as a node would, and returns the messages to send. */
  drain(): Message[] {
    const sent: Message[] = []
    for (let output = this.core.takeOutput(); output !== undefined; output = this.core.takeOutput()) {
      this.outputs.push(output)
      sent.push(...output.messages)
      for (const { to, id, term } of output.snapshotsToSend) {
        const meta = this.disk.snapshot
        if (meta !== undefined) sent.push({ type: 'snapshot', id, from: this.id, to, term, meta })
      }
      this.applied.push(...output.committed)
      const last = output.committed.at(-1)
      if (last !== undefined) this.core.applied(last.index)
      this.#unsynced.push(output)
      if (this.syncs) sent.push(...this.sync())
    }
    return sent
  }

  sync(): Message[] {
    const sent: Message[] = []
    for (const output of this.#unsynced.splice(0)) {
      this.#write(output)
      this.core.persisted(output.seq)
      sent.push(...output.messagesAfterPersist)
    }
    return sent
  }

  #write(output: RaftOutput): void {
    const { disk } = this
    if (output.snapshot !== undefined) {
      disk.snapshot = output.snapshot
      disk.log = []
    }
    const { truncateFrom } = output
    if (truncateFrom !== undefined) disk.log = disk.log.filter((entry) => entry.index < truncateFrom)
    disk.log.push(...output.entries)
    disk.hardState = output.hardState ?? disk.hardState
  }

  compact(index: number, keepEntries: number): void {
    const { committedConfiguration: configuration } = this.core.status()
    const configurationIndex = this.applied.findLast((entry) => entry.configuration !== undefined)?.index ?? 0
    const term = this.disk.log.find((entry) => entry.index === index)?.term
    if (term === undefined) throw new RangeError(`${this.id} has no entry ${index}`)
    const meta = { index, term, configuration, configurationIndex }
    this.disk.snapshot = meta
    this.core.step({ type: 'compact', meta, keepEntries })
    const status = this.core.status()
    const base = status.lastIndex - status.tailEntries
    this.disk.log = this.disk.log.filter((entry) => entry.index > base)
  }

  get status(): RaftStatus {
    return this.core.status()
  }

  /**
   * Delivers a message from another server, with defaults for omitted fields, and returns the messages sent in reply.
   */
  receive<T extends Message['type']>(from: NodeId, type: T, fields: Partial<MessageOf<T>> = {}): Message[] {
    const header = { id: 1, from, to: this.id, term: this.status.term }
    // The cast is needed because the compiler cannot tell that `bodies[type]` and `fields` belong to the same message
    // type.
    const message = { ...header, ...bodies[type], ...fields } as Message
    this.core.step({ type: 'message', message })
    return this.drain().filter((sent) => sent.to === from)
  }
}

/** Several cores in one process, and the messages in flight between them. */
export class Cluster {
  readonly servers = new Map<NodeId, TestServer>()
  network: Message[] = []
  #cut = new Set<string>()
  readonly #config: Partial<RaftCoreConfig>

  constructor(ids: readonly NodeId[], config: Partial<RaftCoreConfig> = {}) {
    this.#config = config
    for (const id of ids) this.start(id, bootstrapped(voters(...ids)))
  }

  start(id: NodeId, initial: RaftInitialState): TestServer {
    const server = new TestServer(id, initial, this.#config)
    this.servers.set(id, server)
    return server
  }

  at(id: NodeId): TestServer {
    const server = this.servers.get(id)
    if (server === undefined) throw new RangeError(`no server ${id}`)
    return server
  }

  step(id: NodeId, input: RaftInput): void {
    const server = this.at(id)
    server.core.step(input)
    this.network.push(...server.drain())
  }

  sync(id: NodeId): void {
    const server = this.at(id)
    this.network.push(...server.sync(), ...server.drain())
  }

  tick(id: NodeId, times = 1): void {
    for (let i = 0; i < times; i++) this.step(id, { type: 'tick' })
  }

  cut(...ids: NodeId[]): void {
    for (const a of ids)
      for (const b of this.servers.keys()) for (const link of [`${a}>${b}`, `${b}>${a}`]) this.#cut.add(link)
  }

  cutLink(from: NodeId, to: NodeId): void {
    this.#cut.add(`${from}>${to}`)
  }

  heal(): void {
    this.#cut = new Set()
  }

  /**
   * Delivers the oldest message. A message over a cut link or to a stopped node is lost, and the sender of a lost
   * request is notified.
   */
  deliver(): Message | undefined {
    const message = this.network.shift()
    if (message === undefined) return undefined
    const { from, to, id } = message
    const isLost = this.#cut.has(`${from}>${to}`) || !this.servers.has(to)
    if (!isLost) this.step(to, { type: 'message', message })
    else if (!message.type.endsWith('response')) this.step(from, { type: 'unreachable', to, id })
    else if (this.servers.has(to)) this.step(to, { type: 'unreachable', to: from, id })
    return message
  }

  /** Makes leaders announce their commit index. Returns true if that produced any message. */
  announce(): boolean {
    for (const id of this.servers.keys()) this.step(id, { type: 'announce' })
    return this.network.length > 0
  }

  /** Delivers messages until none is in flight and all servers know the commit index. */
  settle(): void {
    for (let steps = 0; this.network.length > 0 || this.announce(); steps++) {
      if (steps > 20_000) throw new Error('the cluster does not settle')
      this.deliver()
    }
  }

  /** Ticks all servers in lockstep, delivering every message within a tick. */
  run(ticks: number): void {
    for (let i = 0; i < ticks; i++) {
      for (const id of this.servers.keys()) this.tick(id)
      this.settle()
    }
  }

  /** Restarts a server, losing its unsynced writes. */
  restart(id: NodeId): TestServer {
    const { disk, applied } = this.at(id)
    const index = Math.max(disk.snapshot?.index ?? 0, applied.at(-1)?.index ?? 0)
    this.network = this.network.filter((message) => message.from !== id && message.to !== id)
    const server = this.start(id, {
      hardState: disk.hardState,
      snapshot: disk.snapshot,
      entries: disk.log,
      applied: index,
    })
    server.applied.push(...applied)
    return server
  }

  stop(id: NodeId): void {
    this.servers.delete(id)
  }

  elect(id: NodeId): void {
    for (let i = 0; i < 40 && this.at(id).core.status().role !== 'leader'; i++) {
      this.tick(id)
      this.settle()
    }
    if (this.at(id).core.status().role !== 'leader') throw new Error(`${id} was not elected`)
  }

  propose(id: NodeId, ...texts: string[]): void {
    this.step(id, { type: 'propose', context: 1, data: texts.map((text) => new TextEncoder().encode(text)) })
  }

  leader(): NodeId | undefined {
    for (const [id, server] of this.servers) if (server.core.status().role === 'leader') return id
    return undefined
  }
}

/** Creates a group with `a` as its leader and no messages in flight. */
export function leading(...ids: NodeId[]): Cluster {
  const cluster = new Cluster(ids)
  cluster.elect('a')
  cluster.run(4)
  return cluster
}

/** Proposes a membership change on `a`. */
export const change = (cluster: Cluster, type: ConfChange['type'], id: NodeId): void =>
  cluster.step('a', { type: 'conf-change', context: 1, change: { type, id } })

/** The member IDs, with non-voters in parentheses. */
export const members = ({ status }: TestServer): string[] =>
  status.configuration.servers.map(({ id, suffrage }) => (suffrage === 'voter' ? id : `(${id})`))

export function texts(entries: readonly Entry[]): string[] {
  return entries.filter((entry) => entry.type === 0).map((entry) => new TextDecoder().decode(entry.data))
}
