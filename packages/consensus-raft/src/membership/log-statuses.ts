import type { Clock } from '@cluster/interface'
import { ClusterError, isOneOf, type PeerId } from '@cluster/interface'
import { type Configuration, type LogStatus, newerLogStatus, type RaftStatus } from '@cluster/raft'
import { within } from '@cluster/runtime'
import type { RaftRemote } from '../remote.ts'
import type { OlderCluster } from '../storage/origin.ts'
import type { LogStatusHandler, PeerLogStatus, RequestLogStatus } from './log-status.ts'

/**
 * Maximum number of peers whose log status is stored. It bounds memory use, since any peer with the cluster secret can
 * send a status. No real cluster is this large.
 */
const STATUSES_MAX = 1_000
const RPC_TIMEOUT_MS = 5_000

export interface LogStatusesDeps {
  readonly self: PeerId
  readonly requestLogStatus: RequestLogStatus
  readonly remote: Pick<RaftRemote, 'id'>
  readonly clock: Clock
  /** Returns the last log index of a peer that does not support the log status call, or undefined if unknown. */
  readonly lastIndexOf?: (peer: PeerId) => Promise<number | undefined>
}

export interface LogStatusReply {
  readonly status: LogStatus
  /**
   * Whether the remote peer supports the log status RPC. Peers that support it also send the cluster id in their raft
   * messages.
   */
  readonly supportsLogStatus: boolean
}

type StatusListener = (from: PeerId, status: PeerLogStatus) => void

/**
 * Finds out which peers have a raft log. In each log status RPC, the caller and the callee both report the state of
 * their own log.
 */
export class LogStatuses {
  /** The statuses received from other peers, used to decide how this peer starts. */
  readonly received = new Map<PeerId, LogStatus>()
  /** The cluster for which this peer has given up a second one. It is reported until this peer has a log again. */
  older: OlderCluster | undefined
  readonly #deps: LogStatusesDeps
  readonly #listeners = new Set<StatusListener>()
  #isDecided = false
  #own: () => PeerLogStatus = () => {
    throw new ClusterError('STARTING', {})
  }

  constructor(deps: LogStatusesDeps) {
    this.#deps = deps
  }

  /** Sets the function that returns this peer's own log status, which is reported to other peers. */
  setOwn(own: () => LogStatus): void {
    this.#own = () => {
      const status = own()
      if (status.log === 'member') this.older = undefined
      return this.older === undefined ? status : { ...status, older: this.older }
    }
  }

  /**
   * Call this once the peer has decided whether to resume, bootstrap or join. Afterwards it still answers log status
   * requests, but no longer stores the statuses of other peers.
   */
  decided(): void {
    this.#isDecided = true
    this.received.clear()
  }

  /** Calls the listener whenever another peer's status arrives. Returns a function that removes the listener. */
  onStatus(listener: StatusListener): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  readonly handleRequest: LogStatusHandler = (from, theirs) => {
    const own = this.#own()
    this.#record(from, theirs)
    return own
  }

  /**
   * Requests a peer's log status. Go peers do not support the call, so their status is
   * inferred from their peerset and last log index. If the index is unknown, the peer is assumed to be a member with a
   * log. Throws PEER_UNREACHABLE, STARTING.
   */
  async ask(peer: PeerId, abort: AbortSignal): Promise<LogStatusReply> {
    const reply = await within(
      this.#deps.clock,
      RPC_TIMEOUT_MS,
      { signal: abort },
      async ({ signal }) => (await this.#requestStatus(peer, signal)) ?? this.#inferStatus(peer, signal),
    )
    this.#record(peer, reply.status)
    return reply
  }

  /** Like `ask`, but infers nothing: resolves to undefined if the peer does not support the call. */
  async exchange(peer: PeerId, signal: AbortSignal): Promise<LogStatus | undefined> {
    const { clock } = this.#deps
    const reply = await within(clock, RPC_TIMEOUT_MS, { signal }, (call) => this.#requestStatus(peer, call.signal))
    if (reply !== undefined) this.#record(peer, reply.status)
    return reply?.status
  }

  async #requestStatus(peer: PeerId, signal: AbortSignal): Promise<LogStatusReply | undefined> {
    const status = await this.#deps.requestLogStatus(peer, this.#own(), { signal }).catch((err: unknown) => {
      // A program's `RequestLogStatus` may report a missing method as any RPC_FAILED.
      if (!isOneOf(err, ['RPC_NOT_AUTHORIZED', 'RPC_FAILED'])) throw err
      return undefined
    })
    return status && { status, supportsLogStatus: true }
  }

  async #inferStatus(peer: PeerId, signal: AbortSignal): Promise<LogStatusReply> {
    const { remote, lastIndexOf } = this.#deps
    const { clusterPeers } = await remote.id(peer, { signal })
    if (clusterPeers.length === 0) throw new ClusterError('STARTING', {})
    const members = clusterPeers.map((id) => ({ id, suffrage: 'voter' }) as const)
    const log = (await lastIndexOf?.(peer)) === 1 ? 'founding' : 'member'
    return { status: { log, group: undefined, members, isNew: false }, supportsLogStatus: false }
  }

  #record(from: PeerId, status: LogStatus): void {
    if (!this.#isDecided && (this.received.has(from) || this.received.size < STATUSES_MAX))
      this.received.set(from, newerLogStatus(this.#deps.self, this.received.get(from), status))
    for (const listener of this.#listeners) listener(from, status)
  }
}

/**
 * Returns the log status that this peer reports to other peers once raft is running. If this peer is joining a cluster
 * that already lists it, `listedIn` is the peerset of that cluster.
 */
export function logStatusOf(
  { memory, group, configuration, lastIndex, snapshotIndex }: RaftStatus,
  { isNew, listedIn }: { isNew: boolean; listedIn: Configuration | undefined },
): LogStatus {
  const { servers } = configuration.servers.length > 0 || listedIn === undefined ? configuration : listedIn
  if (memory !== 'whole') return { log: servers.length > 0 ? 'lost' : 'none', group, members: servers, isNew: false }
  const log = lastIndex <= 1 && snapshotIndex === 0 ? 'founding' : 'member'
  return { log, group, members: servers, isNew }
}
