import {
  ClusterError,
  type ConsensusProvider,
  type ConsensusSession,
  type DecidePin,
  type PeerId,
  type PeerSet,
  type Pin,
  type SessionHooks,
  type WriteOptions,
} from '@cluster/interface'
import { encodePinRecord, pinWrite } from '@cluster/pinset'
import { MemoryState } from '@cluster/pinset/harness'
import { quorumRefusal } from '@cluster/raft'
import { unlessAborted } from '@cluster/runtime'
import { VirtualClock } from '@cluster/testkit'

export interface ProviderOptions {
  /** The optional capabilities to leave out. */
  readonly without?: readonly ('conditionalWrites' | 'readBarrier')[]
  /** Like crdt: no leader, no membership and no optional capabilities. A peer is not synced while it lags. */
  readonly isLeaderless?: boolean
  /** Whether the peer starts as if it had run before. */
  readonly isRestart?: boolean
  /** The peer becomes ready when this resolves. */
  readonly ready: Promise<void>
}

export type MemorySession = ConsensusSession & { readonly pinset: MemoryState }
type Write = (peer: PeerId) => void

const PEERS_MAX = 100
const nothing = async () => {}

/** A consensus provider for peers in one process. It commits each write immediately on every member. */
export class MemoryConsensus {
  readonly members: PeerId[] = []
  /** Members that store pins, but do not count towards the quorum. */
  readonly nonVoters = new Set<PeerId>()
  readonly untrusted = new Set<PeerId>()
  /** Peers that are cut off from all others. */
  readonly down = new Set<PeerId>()
  /** Peers that stay connected but do nothing, like a suspended process. */
  readonly frozen = new Set<PeerId>()
  /** For each broken link, the time at which it broke. */
  readonly #cuts = new Map<string, number>()
  /** The peers that lag behind, each with the committed writes that it applies at its next read barrier. */
  readonly lagging = new Map<PeerId, Write[]>()
  readonly log: string[] = []
  readonly clock = new VirtualClock()
  hasLeader = true
  /** The leader that all peers report. By default, it is the lowest ID that is not down. */
  leader: PeerId | undefined
  /** If set, the next write fails as if the leader had changed, and this callback runs before the write is retried. */
  beforeRetry: (() => Promise<unknown>) | undefined
  #sorted: Record<'of' | 'peers', readonly PeerId[]> = { of: [], peers: [] }
  readonly #awaitingSync = new Map<PeerId, (() => void)[]>()
  readonly #replicas = new Map<PeerId, SessionHooks & { pinset: MemoryState }>()

  /** The provider of one peer. */
  provider(self: PeerId, options: ProviderOptions): ConsensusProvider<MemorySession> {
    return {
      folder: undefined,
      start: nothing,
      prepare: nothing,
      open: async (hooks) => {
        const session = this.#open(self, hooks, options)
        return options.isLeaderless ? this.#withoutLeader(self, hooks, session) : session
      },
      stop: nothing,
    }
  }

  /** Breaks the link between two peers. Gossip still gets through, by way of the others. */
  cut(a: PeerId, b: PeerId): void {
    for (const link of [a + b, b + a]) this.#cuts.set(link, this.clock.monotonic())
    for (const peer of [a, b]) if (this.#cutOffAt(peer) !== undefined) this.lagging.set(peer, [])
  }

  heal(): void {
    for (const peer of this.members) if (this.#cutOffAt(peer) !== undefined) this.sync(peer)
    this.#cuts.clear()
  }

  isLinked(a: PeerId, b: PeerId): boolean {
    return !this.down.has(a) && !this.down.has(b) && !this.#cuts.has(a + b)
  }

  #cutOffAt(peer: PeerId): number | undefined {
    return this.#cuts.get(peer + this.leader)
  }

  #leaderOf(self: PeerId): PeerId | undefined {
    if (this.#cutOffAt(self) !== undefined) return undefined
    return this.leader ?? this.#sortedMembers().find((peer) => !this.down.has(peer) && !this.frozen.has(peer))
  }

  /** Applies the writes that a lagging peer has missed. */
  sync(peer: PeerId): void {
    for (const write of this.lagging.get(peer) ?? []) write(peer)
    this.lagging.delete(peer)
    for (const resolve of this.#awaitingSync.get(peer)?.splice(0) ?? []) resolve()
  }

  #withoutLeader(self: PeerId, hooks: SessionHooks, session: MemorySession): MemorySession {
    const { conditionalWrites: _, readBarrier: __, ...rest } = session
    const isSynced = () => !this.lagging.has(self)
    const applied = () => this.log.length - (this.lagging.get(self)?.length ?? 0)
    const waiting: (() => void)[] = []
    this.#awaitingSync.set(self, waiting)
    // Indexes are local.
    session.pinset.skipTo(1_000 * (PEERS_MAX - this.#awaitingSync.size))
    const refusal = () => new ClusterError('NO_MEMBERSHIP', {})
    return {
      ...rest,
      sync: {
        get isSynced() {
          return isSynced()
        },
        whenSynced: async (options) => {
          if (!isSynced()) await unlessAborted(new Promise<void>((resolve) => waiting.push(resolve)), options?.signal)
        },
        version: () => `${applied()}`,
        isInMinority: false,
        unpublished: () => [],
        publish: () => {},
        includes: async (version) => Number(version) <= applied(),
      },
      peers: {
        storagePeers: () => [self, ...(hooks.presentPeers?.('ping') ?? [])].sort(),
        voters: () => [],
        isTrusted: (peer) => peer === self || !this.untrusted.has(peer),
        add: nothing,
        remove: () => Promise.reject(refusal()),
        removalRefusal: refusal,
      },
      status: () => ({
        ...session.status(),
        role: 'peer',
        leader: undefined,
        cluster: undefined,
        sync: {
          state: isSynced() ? 'synced' : 'syncing',
          heads: 1,
          height: applied(),
          missingNodes: this.log.length - applied(),
        },
      }),
    }
  }

  #open(self: PeerId, hooks: SessionHooks, { without = [], isRestart, ready }: ProviderOptions): MemorySession {
    const pinset = new MemoryState()
    this.#replicas.set(self, { ...hooks, pinset })
    hooks.journal.opened(isRestart ? 1 : 0)
    const peers = this.#peerSet(self)
    const logPin = (pin: Pin | DecidePin, options?: WriteOptions) => this.#write(self, 'pin', pin, options)
    const logUnpin = (pin: Pin | DecidePin, options?: WriteOptions) => this.#write(self, 'unpin', pin, options)
    const readBarrier = async () => {
      this.#commit(self, 'read')
      for (const write of this.lagging.get(self)?.splice(0) ?? []) write(self)
    }
    return {
      pinset,
      peers,
      logPin,
      logUnpin,
      ...(!without.includes('conditionalWrites') && { conditionalWrites: { logPin, logUnpin } }),
      ...(!without.includes('readBarrier') && { readBarrier }),
      readiness: { isCaughtUp: true, whenCaughtUp: nothing, assertCaughtUp: () => {} },
      service: {
        logPin,
        logUnpin,
        addPeer: peers.add,
        rmPeer: peers.remove,
        readIndex: () => readBarrier().then(() => pinset.appliedIndex()),
        comparePinset: async (theirs) => theirs,
      },
      status: () => ({
        ready: true,
        role: 'leader',
        leader: this.#leaderOf(self),
        appliedIndex: pinset.appliedIndex(),
        commitIndex: pinset.appliedIndex(),
        leaderContactMs: this.clock.monotonic() - (this.#cutOffAt(self) ?? this.clock.monotonic()),
        cluster: 'c1',
      }),
      stateAge: () => ({ appliedIndex: pinset.appliedIndex(), ageMs: 0 }),
      divergence: () => undefined,
      alerts: () => [],
      start: nothing,
      whenReady: () => ready,
      onFatal: () => {},
      onRemoved: () => {},
      stop: nothing,
      close: nothing,
    }
  }

  /** Sorts only after a change, since this is called for every metric. */
  #sortedMembers(): readonly PeerId[] {
    const { members } = this
    const { of } = this.#sorted
    if (of.length !== members.length || of.some((peer, i) => peer !== members[i]))
      this.#sorted = { of: [...members], peers: members.toSorted() }
    return this.#sorted.peers
  }

  #peerSet(self: PeerId): PeerSet {
    const voters = () => this.members.filter((peer) => !this.nonVoters.has(peer)).sort()
    return {
      storagePeers: () => this.#sortedMembers(),
      voters,
      isTrusted: (peer) => this.members.includes(peer) && !this.untrusted.has(peer),
      add: async (peer) => {
        this.#commit(self, `add ${peer}`)
        if (!this.members.includes(peer)) this.members.push(peer)
      },
      remove: async (peer) => {
        this.#commit(self, `rm ${peer}`)
        if (this.members.includes(peer)) this.members.splice(this.members.indexOf(peer), 1)
      },
      removalRefusal: (peer, isReachable) => quorumRefusal(voters(), peer, isReachable),
    }
  }

  async #write(self: PeerId, type: 'pin' | 'unpin', written: Pin | DecidePin, options: WriteOptions = {}) {
    const decide = async () => (typeof written === 'function' ? written({}) : written)
    let decided = await decide()
    const { beforeRetry } = this
    if (decided !== undefined && beforeRetry !== undefined) {
      this.beforeRetry = undefined
      await beforeRetry()
      decided = await decide()
    }
    if (decided === undefined) return
    const pin = { ...decided, userAllocations: [] }
    this.#commit(self, `${type} ${pin.cid}`, (peer) => {
      const replica = this.#replicas.get(peer)
      if (replica === undefined) return
      const { pinset, journal } = replica
      const before = pinset.pins.get(pin.cid)
      const write = pinWrite({ type, pin, operation: options.operation }, pinset.appliedIndex() + 1)
      journal.record(write, before && encodePinRecord(before))
      if (type === 'pin') pinset.pin(pin)
      else pinset.unpin(pin.cid)
    })
  }

  #commit(self: PeerId, line: string, write: Write = () => {}): void {
    if (!this.hasLeader || this.down.has(self) || this.#cutOffAt(self) !== undefined)
      throw new ClusterError('NO_LEADER', { waitedMs: 0, missing: [] })
    this.log.push(line)
    for (const peer of this.members) {
      const later = this.lagging.get(peer)
      if (later === undefined) write(peer)
      else later.push(write)
    }
  }
}
