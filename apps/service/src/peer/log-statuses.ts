import type { LogStatusHandler, RemotePeers, RequestLogStatus } from '@cluster/core'
import { ClusterError, isClusterError, type PeerId } from '@cluster/interface'
import { type Configuration, type LogStatus, newerLogStatus, type RaftStatus } from '@cluster/raft'

/** The most peers whose answers are kept. Anybody with the secret can send one, and no cluster has so many peers. */
const WORDS_MAX = 1_000
const ANSWER_MS = 5_000

export interface LogStatusesDeps {
  readonly requestLogStatus: RequestLogStatus
  readonly remote: Pick<RemotePeers, 'id'>
  /** The last index in the log of a peer that does not support this call. Undefined if it is not known. */
  readonly lastIndexOf?: (peer: PeerId) => Promise<number | undefined>
}

export interface Answer {
  readonly word: LogStatus
  /** Whether the peer supports this call. Then its raft messages also have a group. */
  readonly isOurs: boolean
}

/** Finds out which peers have a log. In each call, both sides tell each other about their own log. */
export class LogStatuses {
  /** The answers of other peers, for the decision how this peer starts. */
  readonly heard = new Map<PeerId, LogStatus>()
  readonly #deps: LogStatusesDeps
  readonly #listeners = new Set<() => void>()
  #isDecided = false
  #own: () => LogStatus = () => {
    throw new ClusterError('STARTING', {})
  }

  constructor(deps: LogStatusesDeps) {
    this.#deps = deps
  }

  /** Sets what this peer tells others. */
  say(own: () => LogStatus): void {
    this.#own = own
  }

  /** Call this when it is decided how this peer starts. It still answers others, but does not keep their answers. */
  decided(): void {
    this.#isDecided = true
    this.heard.clear()
  }

  /** Calls the listener after each answer of another peer. Gives the function that removes it. */
  onHeard(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  readonly tell: LogStatusHandler = (from, theirs) => {
    const own = this.#own()
    this.#hear(from, theirs)
    return own
  }

  /**
   * Go peers and those of the first release do not support this call. Then the answer is made from their peerset and
   * the last index in their log. If the index is not known, the peer counts as a member with a log. Throws
   * PEER_UNREACHABLE, STARTING.
   */
  async ask(peer: PeerId, ended: AbortSignal): Promise<Answer> {
    const signal = AbortSignal.any([ended, AbortSignal.timeout(ANSWER_MS)])
    const answer = (await this.#askOurs(peer, signal)) ?? (await this.#askOther(peer, signal))
    this.#hear(peer, answer.word)
    return answer
  }

  async #askOurs(peer: PeerId, signal: AbortSignal): Promise<Answer | undefined> {
    try {
      return { word: await this.#deps.requestLogStatus(peer, this.#own(), { signal }), isOurs: true }
    } catch (err) {
      if (isClusterError(err, 'RPC_NOT_AUTHORIZED') || isClusterError(err, 'RPC_FAILED')) return undefined
      throw err
    }
  }

  async #askOther(peer: PeerId, signal: AbortSignal): Promise<Answer> {
    const { remote, lastIndexOf } = this.#deps
    const { clusterPeers } = await remote.id(peer, { signal })
    if (clusterPeers.length === 0) throw new ClusterError('STARTING', {})
    const members = clusterPeers.map((id) => ({ id, suffrage: 'voter' }) as const)
    const log = (await lastIndexOf?.(peer)) === 1 ? 'founding' : 'member'
    return { word: { log, group: undefined, members, isNew: false }, isOurs: false }
  }

  #hear(from: PeerId, word: LogStatus): void {
    if (this.#isDecided || (!this.heard.has(from) && this.heard.size >= WORDS_MAX)) return
    this.heard.set(from, newerLogStatus(this.heard.get(from), word))
    for (const listener of this.#listeners) listener()
  }
}

/**
 * The standing of a peer whose log is open. `waits` is the peerset of the cluster that it joins, if that cluster lists
 * the peer already.
 */
export function logStatusOf(
  { memory, group, configuration, lastIndex, snapshotIndex }: RaftStatus,
  { isNew, waits }: { isNew: boolean; waits: Configuration | undefined },
): LogStatus {
  const { servers } = configuration.servers.length > 0 || waits === undefined ? configuration : waits
  if (memory !== 'whole') return { log: servers.length > 0 ? 'lost' : 'none', group, members: servers, isNew: false }
  const log = lastIndex <= 1 && snapshotIndex === 0 ? 'founding' : 'member'
  return { log, group, members: servers, isNew }
}
