import type { RemotePeers } from '@cluster/core'
import type { Clock, ErrorData, Logger, MultiaddrText, PeerId, Timer } from '@cluster/interface'

const INTERVAL_MS = 500
const ANSWER_MS = 5_000

export interface PeersetCheckDeps {
  self: PeerId
  remote: Pick<RemotePeers, 'id'>
  members: () => readonly PeerId[]
  isConnected: (peer: PeerId) => boolean
  addressesOf: (peer: PeerId) => readonly MultiaddrText[]
  onMismatch: (mismatch: Mismatch) => void
  clock: Clock
  logger: Logger
}

/** The difference between the peerset of a member and that of this peer. */
export type Mismatch = ErrorData<'PEERSET_MISMATCH'>

/**
 * Compares the peerset of this peer with that of each other member while it starts. A difference has one of these
 * reasons:
 *
 * - At a first start, the peers were configured with different lists. They will never become one cluster.
 * - The other peer belongs to another cluster, and will never vote for this one.
 * - This peer was removed while it was off. Nobody else tells it.
 */
export class PeersetCheck {
  readonly #deps: PeersetCheckDeps
  /** The peers that were asked. Those without an answer are removed, so that they are asked again. */
  readonly #asked = new Map<PeerId, Promise<void>>()
  readonly #stop = new AbortController()
  #timer: Timer | undefined

  constructor(deps: PeersetCheckDeps) {
    this.#deps = deps
    this.#look()
  }

  /** Resolves when all members that are connected now have answered or failed. A leader may be elected before that. */
  async settled(): Promise<void> {
    this.#askAll()
    await Promise.all(this.#asked.values())
  }

  end(): void {
    this.#stop.abort()
    this.#timer?.cancel()
  }

  #look(): void {
    this.#askAll()
    this.#timer = this.#deps.clock.schedule(INTERVAL_MS, () => this.#look())
  }

  #askAll(): void {
    const { self, members, isConnected } = this.#deps
    for (const peer of members())
      if (peer !== self && !this.#asked.has(peer) && isConnected(peer)) this.#asked.set(peer, this.#ask(peer))
  }

  async #ask(peer: PeerId): Promise<void> {
    const { remote, logger } = this.#deps
    try {
      const signal = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(ANSWER_MS)])
      const { clusterPeers } = await remote.id(peer, { signal })
      if (clusterPeers.length > 0) this.#compare(peer, clusterPeers)
      else this.#asked.delete(peer)
    } catch (err) {
      this.#asked.delete(peer)
      if (!this.#stop.signal.aborted) logger.debug(`cannot ask ${peer} for its peerset`, { err })
    }
  }

  #compare(peer: PeerId, theirs: readonly PeerId[]): void {
    const { self, members, addressesOf, onMismatch } = this.#deps
    const ours = members()
    // Equal peersets are fine only if they have this peer. Its log may have the entry of its own removal.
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
