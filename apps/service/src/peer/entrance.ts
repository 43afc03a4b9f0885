import { isClusterError, type PeerId } from '@cluster/interface'
import type { Configuration, Request } from '@cluster/raft'
import { pause } from '@cluster/runtime'
import { type AskDeps, askToJoin, RETRY_MS, type Target } from './join.ts'
import type { LogStatuses } from './log-statuses.ts'

const ANSWER_MS = 30_000

/**
 * Brings a peer without a log into a cluster.
 *
 * If the cluster already lists the peer, it has lost its log, and with it its votes. It must not vote again before it
 * has the log (docs/raft.md). A leader of this release ensures that: it takes the vote away until the peer has caught
 * up. A Go leader, or one of an older release, would count the vote at once. It can be recognized because its messages
 * have no group. In such a cluster the peer is first removed, and then joins like a new one.
 */
export class Entrance {
  readonly target: Target
  readonly #deps: AskDeps & { readonly standings: LogStatuses }
  readonly #isToldToJoin: boolean
  readonly #knocked = Promise.withResolvers<PeerId>()
  /** Whether messages of leaders without a group are accepted, too. */
  #isOpenToAll = false
  #isAsking = true

  constructor(
    deps: AskDeps & { readonly standings: LogStatuses },
    target: Target,
    { isToldToJoin }: { isToldToJoin: boolean },
  ) {
    this.#deps = deps
    this.target = target
    this.#isToldToJoin = isToldToJoin
  }

  /** The peerset of the cluster, if it lists this peer already. */
  get lists(): Configuration | undefined {
    const { clusterPeers } = this.target.info
    if (!clusterPeers.includes(this.#deps.self)) return undefined
    return { servers: clusterPeers.map((id) => ({ id, suffrage: 'voter' })) }
  }

  /** True until the peer has joined. If its log says meanwhile that it was removed, this is about an earlier membership. */
  get isAsking(): boolean {
    return this.#isAsking
  }

  /** Whether raft accepts a message. This is asked as long as the peer has no peerset. */
  readonly admits = ({ from, group }: Request): boolean => {
    const { clusterId, cluster } = this.target
    if (!cluster.has(from) && (group === undefined || group !== clusterId)) return false
    if (group !== undefined || this.#isOpenToAll) return true
    // While the peer is joining, there is nothing to do. The leader will send again, and if it is still refused then,
    // the peer must be removed first.
    if (!this.#isAsking) this.#knocked.resolve(from)
    return false
  }

  /** Resolves when the cluster has accepted this peer, or if its leader will do so by itself. Throws JOIN_REFUSED. */
  async ask(signal: AbortSignal): Promise<void> {
    const { self, standings, logger } = this.#deps
    const { peer, info } = this.target
    // If the target does not answer now, its earlier answer is used.
    const answer = await standings.ask(peer, signal).catch((err: unknown): undefined => {
      logger.debug(`cannot ask ${peer} for its log`, { err })
    })
    signal.throwIfAborted()
    const isListed = answer?.word.members.some(({ id }) => id === self) ?? info.clusterPeers.includes(self)
    if (!isListed) this.#isOpenToAll = true
    if (isListed && answer?.isOurs === false) await this.#enterAnew(peer, signal)
    else if (this.#isToldToJoin) await askToJoin(this.#deps, this.target, signal)
    this.#isAsking = false
  }

  /** Waits for a message of a leader without a group, and joins anew then. Otherwise never resolves. Throws JOIN_REFUSED. */
  async askAgainIfNeeded(signal: AbortSignal): Promise<void> {
    const leader = await this.#knocked.promise
    this.#deps.logger.info(`the leader ${leader} cannot tell that the log of this peer is lost`)
    await this.#enterAnew(leader, signal)
  }

  async #enterAnew(first: PeerId, signal: AbortSignal): Promise<void> {
    this.#isAsking = true
    await this.#leave(first, signal)
    this.#isOpenToAll = true
    await askToJoin(this.#deps, this.target, signal)
    this.#isAsking = false
  }

  /** Removes this peer from the peerset. If more than half of the members refuse the call, they do not list it any more. */
  async #leave(first: PeerId, signal: AbortSignal): Promise<void> {
    const { self, remote, clock, logger } = this.#deps
    const members = [...new Set([first, ...this.target.cluster])].filter((peer) => peer !== self)
    const refusing = new Set<PeerId>()
    let leader: PeerId | undefined
    for (let turn = 0; refusing.size <= members.length / 2; turn++) {
      const peer: PeerId = leader ?? members[turn % members.length] ?? first
      leader = undefined
      try {
        await remote.rmPeer(peer, self, { signal: AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]) })
        logger.info('the cluster has taken this peer out, and can let it in without its log')
        return
      } catch (err) {
        signal.throwIfAborted()
        if (isClusterError(err, 'RPC_NOT_AUTHORIZED')) refusing.add(peer)
        else if (isClusterError(err, 'NOT_LEADER')) leader = err.data.leader
        else logger.debug(`${peer} has not taken this peer out`, { err })
        await pause(clock, RETRY_MS, signal)
      }
    }
  }
}
