import { isClusterError, type PeerId } from '@cluster/interface'
import type { Configuration, Request } from '@cluster/raft'
import { pause, within } from '@cluster/runtime'
import type { LogStatuses } from '../membership/log-statuses.ts'
import { type AskDeps, askToJoin, RETRY_MS, type Target } from './join.ts'

const RPC_TIMEOUT_MS = 30_000

/**
 * Gets this peer admitted to a cluster when it has no raft log.
 *
 * If the cluster already lists this peer, the peer has lost its log and the record of its votes. It must not vote again
 * until it has caught up (docs/internals/raft.md). A leader running this release enforces that by demoting the peer to
 * a non-voter.
 *
 * A legacy leader, which is a Go peer, would count the vote immediately. Legacy leaders are recognized by their raft messages,
 * which carry no cluster id (`group`). Under a legacy leader, this peer first has itself removed from the peerset and
 * then joins as a new peer.
 */
export class Admission {
  readonly target: Target
  readonly #deps: AskDeps & { readonly logStatuses: LogStatuses }
  readonly #isToldToJoin: boolean
  readonly #legacyLeader = Promise.withResolvers<PeerId>()
  /** Whether to also accept raft messages that have no cluster id. Leaders send such messages if they run Go. */
  #acceptsLegacyLeaders = false
  #isJoining = true

  constructor(
    deps: AskDeps & { readonly logStatuses: LogStatuses },
    target: Target,
    { isToldToJoin }: { isToldToJoin: boolean },
  ) {
    this.#deps = deps
    this.target = target
    this.#isToldToJoin = isToldToJoin
  }

  /** The peerset of the cluster that this peer is joining. Undefined unless that peerset already includes this peer. */
  get lists(): Configuration | undefined {
    const { clusterPeers } = this.target.info
    if (!clusterPeers.includes(this.#deps.self)) return undefined
    return { servers: clusterPeers.map((id) => ({ id, suffrage: 'voter' })) }
  }

  /**
   * True until the join has completed. During the join, this peer may receive an old log entry that removed it from an
   * earlier membership. Such an entry must not stop the peer.
   */
  get isJoining(): boolean {
    return this.#isJoining
  }

  /**
   * Whether raft may accept an incoming message, based on its sender and cluster id. This is no longer called once this
   * peer has received a peerset.
   */
  readonly admits = ({ from, group }: Request): boolean => {
    const { clusterId, cluster } = this.target
    if (!cluster.has(from) && (group === undefined || group !== clusterId)) return false
    if (group !== undefined || this.#acceptsLegacyLeaders) return true
    // Reject the message. It comes from a leader that runs Go, and such a leader cannot tell that this peer has lost
    // its log. If this peer is in the middle of a join, nothing more is needed, because the leader will resend the
    // message. Otherwise, wake up `rejoinIfNeeded`, which makes this peer leave the cluster and join it again.
    if (!this.#isJoining) this.#legacyLeader.resolve(from)
    return false
  }

  /**
   * Asks the cluster to add this peer, and resolves once it has been added. Resolves without asking if the leader is
   * going to readmit this peer anyway. `listed` returns the peerset in the local log, if that includes this peer. Throws
   * JOIN_REFUSED.
   */
  async ask(signal: AbortSignal, listed?: () => readonly PeerId[]): Promise<void> {
    const { self, logStatuses, logger } = this.#deps
    const { peer, info } = this.target
    // Request the current peerset from the member through which this peer joins. If the request fails, use the peerset
    // that the member reported earlier.
    const reply = await logStatuses.ask(peer, signal).catch((err: unknown): undefined => {
      logger.debug(`cannot get the log status of ${peer}`, { err })
    })
    signal.throwIfAborted()
    const isListed = reply?.status.members.some(({ id }) => id === self) ?? info.clusterPeers.includes(self)
    if (!isListed) this.#acceptsLegacyLeaders = true
    if (isListed && reply?.supportsLogStatus === false) await this.#rejoin(peer, signal)
    else if (this.#isToldToJoin) await askToJoin(this.#deps, this.target, signal, listed)
    this.#isJoining = false
  }

  /**
   * Makes this peer leave the cluster and join it again if it is contacted by a leader that runs Go. Such a leader
   * cannot detect that this peer has lost its log. Never resolves if no such leader makes contact. Throws JOIN_REFUSED.
   */
  async rejoinIfNeeded(signal: AbortSignal): Promise<void> {
    const leader = await this.#legacyLeader.promise
    this.#deps.logger.info(`the leader ${leader} cannot detect that this peer has lost its log: leaving and rejoining`)
    await this.#rejoin(leader, signal)
  }

  async #rejoin(first: PeerId, signal: AbortSignal): Promise<void> {
    this.#isJoining = true
    await this.#leave(first, signal)
    this.#acceptsLegacyLeaders = true
    await askToJoin(this.#deps, this.target, signal)
    this.#isJoining = false
  }

  /**
   * Asks the members in turn to remove this peer from the peerset, until a call succeeds. Also stops asking if a
   * majority of the members reject the call as unauthorized, which means that this peer has already been removed.
   */
  async #leave(first: PeerId, signal: AbortSignal): Promise<void> {
    const { self, remote, clock, logger } = this.#deps
    const members = [...new Set([first, ...this.target.cluster])].filter((peer) => peer !== self)
    const rejectedBy = new Set<PeerId>()
    let leader: PeerId | undefined
    for (let attempt = 0; rejectedBy.size <= members.length / 2; attempt++) {
      const peer: PeerId = leader ?? members[attempt % members.length] ?? first
      leader = undefined
      try {
        await within(clock, RPC_TIMEOUT_MS, { signal }, (call) => remote.rmPeer(peer, self, call))
        logger.info('this peer was removed from the peerset and can now rejoin without its log')
        return
      } catch (err) {
        signal.throwIfAborted()
        if (isClusterError(err, 'RPC_NOT_AUTHORIZED')) rejectedBy.add(peer)
        else if (isClusterError(err, 'NOT_LEADER')) leader = err.data.leader
        else logger.debug(`${peer} did not remove this peer from the peerset`, { err })
        await pause(clock, RETRY_MS, signal)
      }
    }
  }
}
