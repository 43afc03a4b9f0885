import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type ConsensusSession,
  errorText,
  type Logger,
  type PeerId,
  type Startable,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { AdmissionCounts, RemotePeers } from '@cluster/peer-kit/rpc'
import { type CallerOptions, ifSupported } from '@cluster/rpc'
import { callAll, type Loop, type Workers } from '@cluster/runtime'
import type { AdmissionRecords } from './admission-records.ts'
import type { PeerConnections } from './trusted-nodes.ts'

/** How often a failed exchange is repeated, and new members are looked for. A run without either sends nothing. */
const INTERVAL_MS = 5_000
/** Two rounds of calls must fit into the ten seconds that a new peer waits for the answer to its token. */
const CALL_TIMEOUT_MS = 3_000

export interface AdmissionSyncDeps {
  readonly self: PeerId
  readonly consensus: Pick<ConsensusSession, 'peers' | 'status'>
  readonly policy: Pick<ConsensusPolicy, 'catchUp'>
  readonly remote: Pick<RemotePeers, 'admissions'>
  readonly connections: PeerConnections | undefined
  readonly isConnected: (peer: PeerId) => boolean
  readonly workers: Workers
  readonly clock: Clock
  readonly logger: Logger
}

/** The members that have answered, and whether each keeps records. Go peers and release 2.0.0 lack the call. */
type Answers = ReadonlyMap<PeerId, boolean>

/** Keeps the members' admission records the same. In an exchange, both sides merge all records of the other. */
export class AdmissionSync implements Startable {
  readonly #deps: AdmissionSyncDeps
  readonly #records: AdmissionRecords
  readonly #loop: Loop
  /** The members with which an exchange has succeeded since they connected, and since the last news of a removal. */
  #synced = new Set<PeerId>()
  /** The first exchange that `hearFromAll` has had with each member since it connected. */
  readonly #heard = new Map<PeerId, Promise<unknown>>()
  #unsubscribe: (() => void) | undefined

  constructor(deps: AdmissionSyncDeps, records: AdmissionRecords) {
    this.#deps = deps
    this.#records = records
    const run = async (signal: AbortSignal) => {
      if (!records.hasEverRemoved) return
      const behind = this.#connected().filter((peer) => !this.#synced.has(peer))
      await this.#exchange(behind, { signal })
    }
    this.#loop = deps.workers.add({ name: 'telling the members of removed peers', intervalMs: INTERVAL_MS, run })
  }

  async start(): Promise<void> {
    this.#unsubscribe = this.#deps.connections?.onConnect((peer) => {
      if (peer === undefined) return
      this.#heard.delete(peer)
      if (this.#synced.delete(peer)) this.#loop.trigger()
    })
    await this.#loop.start()
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    await this.#loop.stop()
    await this.#records.settled()
  }

  /** Serves an exchange that another member has started. */
  async answer(theirs: AdmissionCounts, { from, ...options }: CallerOptions): Promise<AdmissionCounts> {
    await this.#merge(theirs, from, options)
    return this.#records.counts
  }

  /** Asks each connected member once per connection, so that a peer that was down learns what it has missed. */
  async hearFromAll(): Promise<void> {
    const connected = this.#connected()
    const unheard = connected.filter((peer) => !this.#heard.has(peer))
    const exchange = this.#exchange(unheard, {})
    for (const peer of unheard) this.#heard.set(peer, exchange)
    await Promise.all(connected.map((peer) => this.#heard.get(peer)))
  }

  /** Exchanges the records with all connected members. The worker gets to those that do not answer. */
  withAll(options: AbortOptions): Promise<Answers> {
    this.#synced = new Set()
    return this.#exchange(this.#connected(), options)
  }

  /**
   * Like `withAll`, but a majority of the voters must take part, so that a later call on any peer meets one of them. A
   * peer with broken links may reach only the leader, which passes news on. Throws PEER_UNREACHABLE.
   */
  async withQuorum(options: AbortOptions): Promise<void> {
    const { self, consensus } = this.#deps
    const answered = await this.withAll(options)
    const [voters, { leader }] = [consensus.peers.voters(), consensus.status()]
    const silent = voters.filter((peer) => peer !== self && !answered.has(peer))
    if (silent.length * 2 < voters.length || (leader !== undefined && answered.has(leader))) return
    const attempts = silent.map((peer) => ({ address: `/p2p/${peer}`, error: 'no reply' }))
    throw new ClusterError('PEER_UNREACHABLE', { peer: 'a majority of the voters', attempts })
  }

  /** A peer with a full disk still holds the records in memory, and gets them from the others after a restart. */
  save(): Promise<void> {
    return this.#records.save().catch((err: unknown) => this.#deps.logger.error(errorText(err)))
  }

  #connected(): readonly PeerId[] {
    const { self, consensus, isConnected } = this.#deps
    return consensus.peers.storagePeers().filter((peer) => peer !== self && isConnected(peer))
  }

  async #exchange(peers: readonly PeerId[], { signal }: AbortOptions): Promise<Answers> {
    const { remote, clock, logger } = this.#deps
    const answered = new Map<PeerId, boolean>()
    if (peers.length === 0) return answered
    // If news arrives meanwhile, this set is replaced, since these calls do not carry it.
    const [ours, synced] = [this.#records.counts, this.#synced]
    const call = async (peer: PeerId, to: AbortOptions) => {
      const theirs = await ifSupported(remote.admissions(peer, ours, to))
      await this.#merge(theirs ?? {}, peer, to)
      synced.add(peer)
      return theirs !== undefined
    }
    for await (const reply of callAll(peers, call, { clock, signal, limitMs: CALL_TIMEOUT_MS })) {
      if ('value' in reply) answered.set(reply.peer, reply.value)
      else logger.debug('cannot exchange the records of removed peers', { peer: reply.peer, err: reply.error })
    }
    signal?.throwIfAborted()
    return answered
  }

  /** A peer that was down may take a removed one for a member. So it catches up before it believes an admission. */
  async #merge(theirs: AdmissionCounts, from: PeerId, options: AbortOptions): Promise<void> {
    const { policy, consensus } = this.#deps
    const { removals, admissions } = this.#records.newsIn(theirs)
    await this.#apply(removals)
    if (Object.keys(admissions).length === 0) return
    await policy.catchUp(options)
    if (consensus.peers.storagePeers().includes(from)) await this.#apply(admissions)
  }

  async #apply(news: AdmissionCounts): Promise<void> {
    const counts = Object.values(news)
    if (counts.length === 0) return
    this.#records.merge(news)
    if (counts.some((count) => count > 0)) {
      this.#synced = new Set()
      this.#loop.trigger()
    }
    await this.save()
  }
}
