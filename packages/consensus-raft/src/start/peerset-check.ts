import type { Clock, ErrorData, Logger, MultiaddrText, PeerId, Timer } from '@cluster/interface'
import { inRotation, nearestFirst, within } from '@cluster/runtime'
import type { RaftRemote } from '../remote.ts'

const INTERVAL_MS = 500
const RPC_TIMEOUT_MS = 5_000
/** Maximum number of members asked per poll. Each reply lists all members, so asking all would cost their square. */
const ASKED_PER_POLL = 8

export interface PeersetCheckDeps {
  self: PeerId
  remote: Pick<RaftRemote, 'id'>
  members: () => readonly PeerId[]
  isConnected: (peer: PeerId) => boolean
  addressesOf: (peer: PeerId) => readonly MultiaddrText[]
  onMismatch: (mismatch: Mismatch) => void
  /** The number of earlier checks. Each check starts with other members. */
  round?: number
  clock: Clock
  logger: Logger
}

/** The difference between the peerset of a member and that of this peer. */
export type Mismatch = ErrorData<'PEERSET_MISMATCH'>

/**
 * Compares this peer's peerset with that of each other member during startup. A mismatch has one of these causes:
 *
 * - On a first start, the peers were configured with different lists. They will never form one cluster.
 * - The other peer belongs to a different cluster and will never vote for this peer.
 * - This peer was removed while it was offline. It has no other way to find out.
 */
export class PeersetCheck {
  readonly #deps: PeersetCheckDeps
  /** The request made to each peer. Failed requests are removed, so that they are retried. */
  readonly #requests = new Map<PeerId, Promise<void>>()
  readonly #stop = new AbortController()
  #timer: Timer | undefined
  #polls = 0

  constructor(deps: PeersetCheckDeps) {
    this.#deps = deps
    this.#poll()
  }

  /**
   * Requests the peersets of more connected members, and resolves when all requests so far have succeeded or failed.
   * This can take longer than the leader election.
   */
  async settled(): Promise<void> {
    this.#requestMore()
    await Promise.all(this.#requests.values())
  }

  end(): void {
    this.#stop.abort()
    this.#timer?.cancel()
  }

  #poll(): void {
    this.#requestMore()
    this.#timer = this.#deps.clock.schedule(INTERVAL_MS, () => this.#poll())
  }

  #requestMore(): void {
    const { self, members, isConnected, round = 0 } = this.#deps
    const unasked = nearestFirst(members(), self).filter((peer) => !this.#requests.has(peer) && isConnected(peer))
    for (const peer of inRotation(unasked, ASKED_PER_POLL, round + this.#polls++))
      this.#requests.set(peer, this.#request(peer))
  }

  async #request(peer: PeerId): Promise<void> {
    const { remote, clock, logger } = this.#deps
    try {
      const { clusterPeers } = await within(clock, RPC_TIMEOUT_MS, this.#stop, (call) => remote.id(peer, call))
      if (clusterPeers.length > 0) this.#compare(peer, clusterPeers)
      else this.#requests.delete(peer)
    } catch (err) {
      this.#requests.delete(peer)
      if (!this.#stop.signal.aborted) logger.debug(`cannot get the peerset of ${peer}`, { err })
    }
  }

  #compare(peer: PeerId, theirs: readonly PeerId[]): void {
    const { self, members, addressesOf, onMismatch } = this.#deps
    const ours = members()
    // Equal peersets also count as a mismatch if this peer is in neither. That happens when this peer's log already
    // contains the entry that removed it.
    const isListed = theirs.includes(self)
    if (isListed && theirs.length === ours.length && ours.every((id) => theirs.includes(id))) return
    onMismatch({
      peer,
      onlyHere: ours.filter((id) => !theirs.includes(id)),
      onlyThere: theirs.filter((id) => !ours.includes(id)),
      isListed,
      address: addressesOf(peer)[0] ?? `/p2p/${peer}`,
    })
  }
}
