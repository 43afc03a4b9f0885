import { ACCOUNTS_VERSION } from '@cluster/accounts'
import type { LogOptions } from '@cluster/interface'
import { type AbortOptions, type Clock, ClusterError, type PeerId } from '@cluster/interface'
import type { StateStores } from '@cluster/pinset'
import { levelStores, memoryStores } from '@cluster/pinset'
import { FileStorage, MemoryDisk, MemoryNetwork, MemoryStorage, RaftNode, type RaftStorage } from '@cluster/raft'
import { systemClock } from '@cluster/runtime'
import { eventually, MemoryLogger, SeededRandom, settle, VirtualClock } from '@cluster/testkit'
import { onTestFinished } from 'vitest'
import { PinState } from '../../src/log/pin-state.ts'
import { Absence } from '../../src/session/absence.ts'
import { CommitWatch } from '../../src/session/commit-watch.ts'
import { Freshness } from '../../src/session/freshness.ts'
import type { LeaderService } from '../../src/session/leader-writes.ts'
import { Membership } from '../../src/session/membership.ts'
import { RaftConsensus } from '../../src/session/raft-consensus.ts'
import { VoterPolicy } from '../../src/session/voter-policy.ts'
import type { VoterRecord } from '../../src/storage/voter-record.ts'

export interface Peer {
  readonly id: PeerId
  readonly state: PinState
  readonly raft: RaftNode
  readonly membership: Membership
  readonly consensus: RaftConsensus
  readonly freshness: Freshness
  readonly absence: Absence
  readonly policy: VoterPolicy | undefined
}

/** A peer's settings for the choice of voters. */
export interface Voting {
  readonly maxVoters?: number
  readonly neverVote?: boolean
  readonly tags?: Record<string, string>
}

export interface GroupOptions {
  /** Overrides for the default raft settings. */
  readonly raft?: Omit<ConstructorParameters<typeof RaftNode>[1], 'id'>
  readonly waitForLeaderMs?: number
  /** Returns a peer's data directory. If this option is omitted, all state is kept in memory. */
  readonly folderOf?: (id: PeerId) => string
  readonly seed?: number
  /** If this returns undefined or is omitted, the peer behaves like a Go peer, in which every member votes. */
  readonly votingOf?: (id: PeerId) => Voting | undefined
}

/** An in-process cluster in virtual time: raft over a memory network, plus RPC calls subject to the same partitions. */
export class Group {
  readonly clock: Clock
  readonly network = new MemoryNetwork()
  readonly logger = new MemoryLogger()
  readonly peers = new Map<PeerId, Peer>()
  /** Calls to the leader, as `from->to method`. */
  readonly calls: string[] = []
  /** Runs before a call is handled. Throwing fails the call. */
  intercept: (from: PeerId, to: PeerId, method: keyof LeaderService) => Promise<void> | void = () => undefined
  /** Carries a call that `intercept` has let through. `deliver` hands it to the leader, and resolves to the reply. */
  carry: <T>(deliver: () => Promise<T>, to: PeerId) => Promise<T> = (deliver) => deliver()
  /** Whether the leaders run release 2.0.0, which cannot check the term of a write. */
  hasOldLeaders = false
  readonly #options: GroupOptions
  readonly #disks = new Map<PeerId, { raft: MemoryDisk; state: StateStores }>()
  readonly #voterRecords = new Map<PeerId, VoterRecord>()
  readonly #isolated = new Set<PeerId>()
  readonly #onCut = new Set<() => void>()
  readonly #virtual = new VirtualClock()
  #seed: number

  constructor(options: GroupOptions = {}) {
    this.#options = options
    this.clock = options.folderOf === undefined ? this.#virtual : systemClock
    this.#seed = options.seed ?? 1
    onTestFinished(() => this.#stopAll())
  }

  static async start(ids: readonly PeerId[], options: GroupOptions = {}): Promise<Group> {
    const group = new Group(options)
    for (const id of ids) await group.add(id, ids)
    return group
  }

  /**
   * Starts a peer. The peer either bootstraps a cluster of `voters`, restarts from its existing state, or waits to be
   * added to a cluster.
   */
  async add(id: PeerId, voters: readonly PeerId[] = []): Promise<Peer> {
    const { storage, stores } = this.#filesOf(id)
    const state = await PinState.open({ stores, clock: this.clock, logger: this.logger })
    const watch = new CommitWatch(this.network.transport(id))
    const deps = { storage, transport: watch.transport, stateMachine: state, clock: this.clock, logger: this.logger }
    const raft = new RaftNode({ ...deps, random: new SeededRandom(this.#seed++) }, { id, ...this.#options.raft })
    const servers = voters.map((voter) => ({ id: voter, suffrage: 'voter' as const }))
    if (servers.length > 0) await raft.bootstrap({ servers })
    await raft.start()
    const isConnected = (peer: PeerId) => this.#reaches(id, peer)
    const policy = this.#policyOf(raft)
    const voting = policy && { policy, clock: this.clock }
    const membership = new Membership({ raft, watch, isConnected, voting, logger: this.logger })
    const consensus = new RaftConsensus({
      raft,
      membership,
      state,
      policy,
      remote: this.#remoteOf(id),
      clock: this.clock,
      logger: this.logger,
      waitForLeaderMs: this.#options.waitForLeaderMs ?? 15_000,
      retryDelayMs: 200,
    })
    const freshness = new Freshness({ raft, watch, clock: this.clock })
    const readBarrier = (options: AbortOptions) => consensus.readBarrier(options)
    const absence = new Absence({ raft, membership, watch, freshness, readBarrier, clock: this.clock })
    const peer = { id, state, raft, membership, consensus, freshness, absence, policy }
    this.peers.set(id, peer)
    return peer
  }

  at(id: PeerId): Peer {
    const peer = this.peers.get(id)
    if (peer === undefined) throw new Error(`${id} is not running`)
    return peer
  }

  /** Stops a peer cleanly, transferring leadership. */
  async stop(id: PeerId): Promise<void> {
    const { consensus, raft, state, freshness, policy } = this.at(id)
    consensus.stop()
    await policy?.stop()
    freshness.stop()
    await this.outcome(raft.stop())
    await state.close()
    this.peers.delete(id)
    this.#cut()
  }

  isolate(id: PeerId): void {
    this.#isolated.add(id)
    this.network.isolate(id)
    this.#cut()
  }

  heal(): void {
    this.#isolated.clear()
    this.network.heal()
  }

  async untilLeader(): Promise<Peer> {
    let leader: Peer | undefined
    await this.until(() => {
      const leaders = [...this.peers.values()].filter(({ id, raft }) => raft.isLeader && !this.#isolated.has(id))
      leader = leaders.find(({ raft }) => raft.status().commit > 1)
      return leader !== undefined
    })
    if (leader === undefined) throw new Error('the leader has gone')
    return leader
  }

  async untilFollower(): Promise<Peer> {
    const leader = await this.untilLeader()
    const follower = [...this.peers.values()].find((peer) => peer !== leader && !this.#isolated.has(peer.id))
    if (follower === undefined) throw new Error('there is no follower')
    await this.until(() => follower.raft.leader === leader.id)
    return follower
  }

  /** Advances time until `check` holds. */
  async until(check: () => boolean, limitMs = 60_000): Promise<void> {
    if (this.clock === systemClock) {
      await eventually(check, { timeoutMs: 10_000, intervalMs: 5 })
      return
    }
    for (let ms = 0; ms < limitMs; ms += 10) {
      if (check()) return
      await this.#virtual.advance(10)
      // Let real event-loop iterations run: the stores do asynchronous work that virtual time does not drive.
      for (let i = 0; i < 4; i++) await settle()
    }
    throw new Error(`not within ${limitMs} ms of virtual time`)
  }

  /** Pauses all peers, as if their processes were stopped. Only for groups that run in virtual time. */
  pause(ms: number): void {
    this.#virtual.skip(ms)
  }

  /** Advances the virtual clock. Only for groups that run in virtual time. */
  advance(ms: number): Promise<void> {
    return this.#virtual.advance(ms)
  }

  /** Advances time until the promise settles. */
  async outcome<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const mark = () => {
      isSettled = true
    }
    promise.then(mark, mark)
    await this.until(() => isSettled)
    return promise
  }

  #policyOf(raft: RaftNode): VoterPolicy | undefined {
    const { id } = raft
    const voting = this.#options.votingOf?.(id)
    if (voting === undefined) return undefined
    return new VoterPolicy({
      ...voting,
      raft,
      tags: () => voting.tags ?? {},
      clock: this.clock,
      logger: this.logger,
      record: this.#voterRecords.get(id) ?? { replaceable: [] },
      save: async (record) => void this.#voterRecords.set(id, record),
      ask: async (peer, message) => {
        await undefined
        if (!this.#reaches(id, peer)) throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
        const { policy } = this.at(peer)
        if (policy === undefined) throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Consensus.Standing' })
        return policy.answer(id, message)
      },
    })
  }

  #filesOf(id: PeerId): { storage: RaftStorage; stores: StateStores } {
    const folder = this.#options.folderOf?.(id)
    if (folder !== undefined) {
      const storage = new FileStorage({ folder, nodeId: id, logger: this.logger, segmentBytes: 1 << 20 })
      return { storage, stores: levelStores(`${folder}/state`) }
    }
    const disks = this.#disks.get(id) ?? { raft: new MemoryDisk(), state: memoryStores() }
    this.#disks.set(id, disks)
    return { storage: new MemoryStorage(disks.raft), stores: disks.state }
  }

  #cut(): void {
    for (const look of [...this.#onCut]) look()
  }

  #reaches(from: PeerId, to: PeerId): boolean {
    return this.peers.has(to) && !this.#isolated.has(from) && !this.#isolated.has(to)
  }

  #remoteOf(from: PeerId): LeaderServiceOf {
    const reach = async (to: PeerId, method: keyof LeaderService): Promise<LeaderService> => {
      this.calls.push(`${from}->${to} ${method}`)
      await undefined
      if (!this.#reaches(from, to)) throw new ClusterError('PEER_UNREACHABLE', { peer: to, attempts: [] })
      await this.intercept(from, to, method)
      return this.at(to).consensus.asLeader
    }
    const send = async <T>(
      to: PeerId,
      method: keyof LeaderService,
      run: (leader: LeaderService) => Promise<T>,
    ): Promise<T> => {
      const leader = await reach(to, method)
      const why = 'the connection closed'
      const isLost = () => !this.#reaches(from, to) || this.peers.get(to)?.consensus.asLeader !== leader
      return orLost(
        this.carry(() => run(leader), to),
        new ClusterError('RPC_LOST', { peer: to, method, why }),
        this.#onCut,
        isLost,
      )
    }
    const call = <T>(
      to: PeerId,
      method: keyof LeaderService,
      options: AbortOptions | undefined,
      run: (leader: LeaderService) => Promise<T>,
    ) => cancellable(send(to, method, run), options)
    const copies = (items: readonly Uint8Array[]) => items.map((item) => Uint8Array.from(item))
    return {
      write: async (to, write, options) =>
        this.hasOldLeaders
          ? undefined
          : call(to, 'write', options, (leader) => leader.write({ ...write, items: copies(write.items) })),
      logPin: (to, pin, options) => call(to, 'logPin', options, (leader) => leader.logPin(pin, fieldsOf(options))),
      logUnpin: (to, pin, options) =>
        call(to, 'logUnpin', options, (leader) => leader.logUnpin(pin, fieldsOf(options))),
      logEntries: (to, entries, options) =>
        call(to, 'logEntries', options, (leader) => leader.logEntries(copies(entries))),
      logCommands: (to, commands, options) =>
        call(to, 'logCommands', options, (leader) => leader.logCommands(commands)),
      accountsVersion: async () => ACCOUNTS_VERSION,
      addPeer: (to, peer, options) => call(to, 'addPeer', options, (leader) => leader.addPeer(peer)),
      rmPeer: (to, peer, options) => call(to, 'rmPeer', options, (leader) => leader.rmPeer(peer)),
      readIndex: (to, options) => call(to, 'readIndex', options, (leader) => leader.readIndex()),
    }
  }

  async #stopAll(): Promise<void> {
    for (const id of [...this.peers.keys()]) await this.stop(id)
  }
}

const fieldsOf = ({ decidedAt, operation }: LogOptions = {}): LogOptions => ({ decidedAt, operation })

/** Like the RPC client, rejects with the signal's reason regardless of the call's outcome. */
const cancellable = <T>(call: Promise<T>, { signal }: AbortOptions = {}): Promise<T> =>
  new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason)
    if (signal?.aborted) abort()
    signal?.addEventListener('abort', abort, { once: true })
    call.then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort))
  })

/**
 * Returns the reply to a call, or rejects with `lost` if a partition separates the peers first. The callee still runs
 * the call in that case.
 */
const orLost = <T>(call: Promise<T>, lost: Error, onCut: Set<() => void>, isLost: () => boolean): Promise<T> =>
  new Promise((resolve, reject) => {
    const look = () => {
      if (isLost()) finish(() => reject(lost))
    }
    const finish = (settle: () => void) => {
      onCut.delete(look)
      settle()
    }
    onCut.add(look)
    call.then(
      (value) => finish(() => resolve(value)),
      (err: unknown) => finish(() => reject(err)),
    )
    look()
  })

type LeaderServiceOf = ConstructorParameters<typeof RaftConsensus>[0]['remote']
