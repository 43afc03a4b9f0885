import { type CidText, errorText, isClusterError, type LogFields, type Logger } from '@cluster/interface'
import { defaultHistorySettings } from '@cluster/peer-kit'
import type { RaftStatus } from '@cluster/raft'
import { pause } from '@cluster/runtime'
import { SeededRandom } from '@cluster/testkit'
import { defaultSettings } from '../../src/node/default-settings.ts'
import type { PeerSettings } from '../../src/node/peer-adapters.ts'
import { Catalog } from './catalog.ts'
import type { Counter, Counts } from './counters.ts'
import { CHUNK_BYTES, type Dag, dagOf, FILE_CHUNKS } from './dag.ts'
import { DeadlineOracle, GRACE_MS } from './deadline-oracle.ts'
import type { Invariant, Machine } from './environment.ts'
import { Host } from './host.ts'
import type { IpfsSpec } from './ipfs-node.ts'
import { MoveOracle } from './move-oracle.ts'
import { Network } from './network.ts'
import { Oracle } from './oracle.ts'
import { RequestOracle } from './request-oracle.ts'
import { ProcessClock, Scheduler } from './scheduler.ts'
import { hasAutoGc, hasClients, hasLastingFaults, hasUploads, SCRIPTED_SEED, usesCrdt } from './seeds.ts'

export const SECOND = 1_000
export const MINUTE = 60 * SECOND
class Reseedable extends SeededRandom {
  #source: SeededRandom = new SeededRandom(this.seed)

  override next(): number {
    return this.#source.next()
  }

  reseed(seed: number): void {
    this.#source = new SeededRandom(seed)
  }
}

/** The machines, network and virtual time of one run. All randomness derives from the seed. */
export class World {
  readonly random: Reseedable
  readonly scheduler = new Scheduler()
  /** The clock that schedules the simulated operator's commands and the injected faults. */
  readonly clock = new ProcessClock(this.scheduler)
  readonly network = new Network()
  readonly catalog = new Catalog()
  readonly oracle = new Oracle(this)
  readonly requests = new RequestOracle(this)
  readonly moves = new MoveOracle(this)
  /** Set in a run with `auto_gc`. */
  readonly deadlines: DeadlineOracle | undefined
  readonly isCrdt: boolean
  readonly isScripted: boolean
  readonly hasClients: boolean
  readonly settings: PeerSettings
  readonly hosts: Host[] = []
  /** The committed peerset. In crdt mode, which has none, every machine that has ever started. */
  members: readonly Host[] = []
  nonVoters: readonly Host[] = []
  readonly counts: Counts = new Map()
  /** The first violation of each invariant. */
  readonly violations = new Map<Invariant, string>()
  /** When a disk, a process, the network or the pinset last changed. */
  changedAt = 0
  /** When a process, an IPFS node, a link or the peerset last changed. */
  disturbedAt = 0
  /** When the last partition ended. */
  healedAt = Number.NEGATIVE_INFINITY
  readonly #onLine: ((line: string) => void) | undefined
  readonly #domains: readonly string[]
  readonly #tag: string
  readonly #dags = new Map<CidText, Dag>()
  readonly #hasAmpleDisks: boolean
  readonly #names = new Map<string, string>()
  #membersIndex = 0
  /**
   * The time at which each peerset change first appeared in a raft log. If there is no quorum, the change may be
   * committed minutes after that time.
   */
  readonly #proposedAt = new Map<number, number>()

  constructor(seed: number, onLine?: (line: string) => void) {
    this.random = new Reseedable(seed)
    this.#onLine = onLine
    this.hasClients = hasClients(seed)
    this.#hasAmpleDisks = hasUploads(seed) || this.hasClients
    this.deadlines = hasAutoGc(seed) ? new DeadlineOracle(this) : undefined
    this.isCrdt = usesCrdt(seed)
    this.isScripted = seed === SCRIPTED_SEED
    this.#domains = this.random.pick([[''], [''], ['eu', 'us'], ['eu', 'us'], ['eu', 'us', 'asia']])
    this.#tag = this.random.pick(['group', 'region'])
    // A run with lasting faults waits out the grace period, which must then be short.
    this.settings = settingsOf(this.random, this.#tag, hasLastingFaults(seed) ? [1, 1, 2] : [1, 1, 2, 10])
    if (this.isCrdt) this.count('crdtRuns')
    if (this.#domains.length > 1) this.count('runsWithDomains')
  }

  get now(): number {
    return this.scheduler.now
  }

  sleep(ms: number): Promise<void> {
    return pause(this.clock, ms)
  }

  bootstrap(count: number): void {
    const initialPeers: Host[] = []
    while (initialPeers.length < count) initialPeers.push(this.addHost(() => initialPeers))
    this.members = initialPeers
    for (const host of initialPeers) host.start()
  }

  addHost(initialPeers?: () => readonly Host[]): Host {
    const randomSpec = () =>
      this.#hasAmpleDisks ? ampleSpecOf(this.random, this.deadlines ? 1 : 0.4) : specOf(this.random)
    const spec = this.isScripted ? SLOW_SPEC : randomSpec()
    const inTurn = this.#domains[this.hosts.length % this.#domains.length] ?? ''
    const host = new Host(this, spec, this.random.chance(0.8) ? inTurn : this.random.pick(this.#domains), initialPeers)
    this.hosts.push(host)
    if (this.isCrdt) this.members = [...this.hosts]
    this.#names.set(host.id, host.name)
    this.trace(`${host.name} has ${JSON.stringify({ ...spec, domain: host.domain })}`)
    return host
  }

  settingsOf({ name, domain }: Machine): PeerSettings {
    const { settings } = this
    const tags = { metric_ttl: 30 * SECOND, tags: { [this.#tag]: domain || 'default' } }
    const autoGc = this.deadlines && { autoGc: true, history: { ...defaultHistorySettings, gracePeriodMs: GRACE_MS } }
    return { ...settings, tags, cluster: { ...settings.cluster, ...autoGc, peername: name } }
  }

  isMember(host: Host): boolean {
    return this.members.includes(host)
  }

  /** The members that are serving requests. */
  get ready(): readonly Host[] {
    return this.members.filter(({ api }) => api !== undefined)
  }

  get leader(): Host | undefined {
    return this.ready.find(({ api }) => api?.peerStatus().role === 'leader')
  }

  describeFaults(): string {
    const faults = this.members.flatMap(({ name, api, ipfs }) => [
      ...(api === undefined ? [`${name} is down`] : ipfs.isUp ? [] : [`the IPFS of ${name} is down`]),
      ...(ipfs.isReadOnly ? [`${name} is read-only`] : ipfs.hasRoomFor(0) ? [] : [`${name} is full`]),
    ])
    if (this.network.isPartitioned) faults.push(`cut: ${this.network.cuts.join(' ')}`)
    const ids = this.members.map(({ id }) => id).sort()
    return [...faults, `leader: ${this.leader?.name ?? 'none'}`, `by ID: ${ids.join(' ')}`].join(', ')
  }

  /** Whether other peers may have considered this peer unreachable at any point since `time`. */
  wasUnreachableSince(host: Host, time: number): boolean {
    return host.wasDownSince(time) || this.network.isPartitioned || this.healedAt >= time
  }

  #learnMembers({ configuration, configurationIndex, commit }: RaftStatus): void {
    const proposedAt = this.#proposedAt.get(configurationIndex) ?? this.now
    this.#proposedAt.set(configurationIndex, proposedAt)
    if (configurationIndex > commit || configurationIndex <= this.#membersIndex) return
    this.#membersIndex = configurationIndex
    const before = this.members
    this.members = this.hosts.filter((host) => configuration.servers.some(({ id }) => id === host.id))
    const isVoter = (host: Host) =>
      configuration.servers.some(({ id, suffrage }) => id === host.id && suffrage === 'voter')
    this.nonVoters = this.members.filter((host) => !isVoter(host))
    this.disturb(`the members are ${this.members.map(({ name }) => name).join(', ')}`)
    for (const host of before) if (!this.isMember(host)) void this.#decommission(host, proposedAt)
  }

  /** Adopts the latest peerset that any peer knows to be committed. */
  refreshMembers(): void {
    for (const { process } of this.hosts) {
      try {
        if (process?.raftPeer) this.#learnMembers(process.raftPeer.raft.status())
      } catch (err) {
        if (!isClusterError(err, 'STOPPED')) throw err
      }
    }
  }

  /**
   * Wipes a machine that has left the cluster, as an operator would. A removal that succeeded too early then shows up
   * as data loss.
   */
  async #decommission(host: Host, removedAt: number): Promise<void> {
    const lastCopies = this.oracle.lastCopiesOf(host, removedAt)
    this.count('removedPeers')
    await this.sleep(this.random.int(2, 15) * SECOND)
    host.isDead = true
    host.kill()
    host.setIpfsUp(false)
    this.note(undefined, `${host.name} is wiped`)
    this.oracle.wipeRemoved(host, lastCopies, removedAt)
  }

  newDag(chunks = this.random.pick(FILE_CHUNKS), family?: string): Dag {
    const name = `file${this.#dags.size}`
    const dag = dagOf(name, chunks, family)
    this.#dags.set(dag.cid, dag)
    for (const block of dag.blocks) {
      this.catalog.add(block)
      this.#names.set(block.cid, block.cid === dag.cid ? name : `a leaf of ${name}`)
    }
    return dag
  }

  dagOf(cid: CidText): Dag {
    return this.#dags.get(cid) ?? unknown(cid)
  }

  count(counter: Counter, line?: string): void {
    this.counts.set(counter, (this.counts.get(counter) ?? 0) + 1)
    if (line !== undefined) this.trace(line)
  }

  /** Records that something in the simulation has changed just now, which postpones the next health audit. */
  note(counter: Counter | undefined, line?: string): void {
    this.changedAt = this.now
    if (counter !== undefined) this.count(counter)
    if (line !== undefined) this.trace(line)
  }

  /** Like `note`, for a change that can make pins move. */
  disturb(line: string): void {
    this.disturbedAt = this.now
    this.note(undefined, line)
  }

  violate(invariant: Invariant, text: string): void {
    this.trace(`VIOLATION of ${invariant}: ${text}`)
    if (!this.violations.has(invariant)) this.violations.set(invariant, this.#line(text).trimStart())
  }

  trace(text: string): void {
    this.#onLine?.(this.#line(text))
  }

  loggerOf(host: Host): Logger {
    const write =
      (level: string) =>
      (text: string, fields: LogFields = {}) => {
        if (isBug(fields.err)) this.violate('failure', `${host.name} logs ${fields.err.stack}`)
        if (this.#onLine) this.trace(`  ${host.name} ${level}: ${text} ${JSON.stringify(fields, printable)}`)
      }
    const logger: Logger = {
      child: () => logger,
      debugEnabled: () => false,
      debug: (text, fields) => isBug(fields?.err) && write('debug')(text, fields),
      info: write('info'),
      warn: write('warn'),
      error: write('error'),
    }
    return logger
  }

  #line(text: string): string {
    const named = text.replace(/\b(12D3Koo|baf)\w{40,}/g, (id) => this.#names.get(id) ?? id)
    return `${(this.now / SECOND).toFixed(3).padStart(9)} ${named}`
  }
}

/** Whether an error indicates a bug, because no injected fault explains it. */
export const isBug = (err: unknown): err is Error =>
  err instanceof TypeError || err instanceof RangeError || err instanceof ReferenceError

const printable = (_: string, value: unknown): unknown =>
  value instanceof Error ? errorText(value) : typeof value === 'bigint' ? String(value) : value

function unknown(cid: CidText): never {
  throw new RangeError(`${cid} was never added or pinned`)
}

/**
 * The default settings of `ipfs-cluster-service`, but with a shorter grace period and slower heartbeats. Heartbeats
 * would otherwise dominate the run time.
 */
function settingsOf(random: SeededRandom, tag: string, graceMinutes: readonly number[]): PeerSettings {
  const snapshots = random.chance(0.3) && { snapshotThreshold: 8, trailingEntries: 2, snapshotIntervalMs: 10 * SECOND }
  return {
    ...defaultSettings,
    cluster: { ...defaultSettings.cluster, repinGraceMs: random.pick(graceMinutes) * MINUTE },
    raft: { tickMs: 500, heartbeatIntervalMs: 2_000, leaderLeaseMs: 4_500, electionTimeoutMs: 4_500, ...snapshots },
    allocateBy: [`tag:${tag}`, 'freespace'],
    disk: { metric_ttl: 30 * SECOND, metric_type: 'freespace', gc_when_full: true },
    pinQueue: { metric_ttl: 30 * SECOND, weight_bucket_size: 100_000 },
  }
}

/** A node with room for everything, on which a copy takes long enough for an early drop to show. */
const SLOW_SPEC: IpfsSpec = { capacity: 1e11, msPerBlock: 8_000, isDiskVisible: true, pinsHoldUpGc: false }

const specOf = (random: SeededRandom): IpfsSpec => ({
  capacity: random.pick([24, 60, 200, 200, 400, 400]) * CHUNK_BYTES,
  msPerBlock: random.pick([20, 300, 2_000, 8_000]),
  isDiskVisible: random.chance(0.6),
  pinsHoldUpGc: random.chance(0.5),
})

/** A node on which every upload fits, so that none has a reason to fail. */
const ampleSpecOf = (random: SeededRandom, embeddedChance: number): IpfsSpec => ({
  ...specOf(random),
  capacity: 1e11,
  msPerBlock: random.pick([20, 300]),
  ...(random.chance(embeddedChance)
    ? { isEmbedded: true, isDiskVisible: true, pinsHoldUpGc: false }
    : { collectsAfterUnpin: random.chance(0.7) }),
})
