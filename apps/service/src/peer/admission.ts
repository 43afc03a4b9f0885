import { isClusterError, type PeerId } from '@cluster/interface'
import type { Configuration, Request } from '@cluster/raft'
import { pause } from '@cluster/runtime'
import { type AskDeps, askToJoin, RETRY_MS, type Target } from './join.ts'
import type { LogStatuses } from './log-statuses.ts'

const RPC_TIMEOUT_MS = 30_000

/**
 * Gets a peer without a log admitted to a cluster.
 *
 * If the cluster already lists the peer, the peer has lost its log and the record of its votes. It must not vote again
 * until it has caught up (docs/raft.md). A leader running this release enforces that by demoting it to a non-voter. A
 * Go leader, or one running an older release, would count its vote immediately. Such a leader is recognized by the
 * missing group in its messages. In its cluster, the peer first has itself removed and then joins as a new peer.
 */
export class Admission {
  readonly target: Target
  readonly #deps: AskDeps & { readonly logStatuses: LogStatuses }
  readonly #isToldToJoin: boolean
  readonly #legacyLeader = Promise.withResolvers<PeerId>()
  /** Whether to also accept messages from leaders that send no group. */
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

  /** The peerset of the cluster, if it already lists this peer. */
  get lists(): Configuration | undefined {
    const { clusterPeers } = this.target.info
    if (!clusterPeers.includes(this.#deps.self)) return undefined
    return { servers: clusterPeers.map((id) => ({ id, suffrage: 'voter' })) }
  }

  /** True until the peer has joined. Until then, a removal in its log refers to an earlier membership. */
  get isJoining(): boolean {
    return this.#isJoining
  }

  /** Whether raft may accept a message. Only consulted while the peer has no peerset. */
  readonly admits = ({ from, group }: Request): boolean => {
    const { clusterId, cluster } = this.target
    if (!cluster.has(from) && (group === undefined || group !== clusterId)) return false
    if (group !== undefined || this.#acceptsLegacyLeaders) return true
    // Ignore the message while a join is in progress. The leader will retry, and if it is still rejected then, this
    // peer has to be removed and rejoin.
    if (!this.#isJoining) this.#legacyLeader.resolve(from)
    return false
  }

  /** Resolves once the cluster has accepted this peer, or its leader will do so automatically. Throws JOIN_REFUSED. */
  async ask(signal: AbortSignal): Promise<void> {
    const { self, logStatuses, logger } = this.#deps
    const { peer, info } = this.target
    // If the target does not reply now, fall back on its earlier reply.
    const reply = await logStatuses.ask(peer, signal).catch((err: unknown): undefined => {
      logger.debug(`cannot get the log status of ${peer}`, { err })
    })
    signal.throwIfAborted()
    const isListed = reply?.status.members.some(({ id }) => id === self) ?? info.clusterPeers.includes(self)
    if (!isListed) this.#acceptsLegacyLeaders = true
    if (isListed && reply?.supportsLogStatus === false) await this.#rejoin(peer, signal)
    else if (this.#isToldToJoin) await askToJoin(this.#deps, this.target, signal)
    this.#isJoining = false
  }

  /** Rejoins when a leader that sends no group contacts this peer. Never resolves otherwise. Throws JOIN_REFUSED. */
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
   * Removes this peer from the peerset. If a majority of the members reject the call as unauthorized, it has already
   * been removed.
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
        await remote.rmPeer(peer, self, { signal: AbortSignal.any([signal, AbortSignal.timeout(RPC_TIMEOUT_MS)]) })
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
