import type { Clock, PeerId, PeerSet, Startable, Timer } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { PubSubMonitor } from './monitor.ts'

/** After a start, the metrics are repeated at these times, since gossip loses them until the peers are connected. */
const REPEAT_AFTER_MS = [1_000, 3_000, 7_000]
/** Every peer receives every announcement, so their minimum interval grows with the cluster. */
const INTERVAL_MIN_MS = 500
const INTERVAL_PER_PEER_MS = 100

export interface AnnouncerDeps {
  readonly self: PeerId
  readonly policy: Pick<ConsensusPolicy, 'findsPeersByMetrics' | 'watchesOtherPeers'>
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'isTrusted'>
  readonly monitor: Pick<PubSubMonitor, 'onMetric' | 'present'>
  readonly clock: Clock
}

/**
 * Without a membership, peers know each other only by their metrics. This task publishes them early when this peer or
 * another is new, so that neither waits for a ping interval.
 */
export class Announcer implements Startable {
  readonly #deps: AnnouncerDeps
  readonly #publish: () => void
  #repeats: readonly Timer[] = []
  #due: Timer | undefined
  #publishedAt = Number.NEGATIVE_INFINITY
  #unsubscribe = () => {}

  constructor(deps: AnnouncerDeps, publish: () => void) {
    this.#deps = deps
    this.#publish = publish
  }

  async start(): Promise<void> {
    const { self, policy, peerSet, monitor, clock } = this.#deps
    if (!policy.findsPeersByMetrics) return
    this.#repeats = REPEAT_AFTER_MS.map((ms) => clock.schedule(ms, () => this.#soon()))
    let known = monitor.present('ping')
    this.#unsubscribe = monitor.onMetric(({ name, peer, valid }) => {
      if (name !== 'ping') return
      const isNew = valid && peer !== self && !known.includes(peer)
      known = monitor.present('ping')
      if (isNew && (policy.watchesOtherPeers || peerSet.isTrusted(peer))) this.#soon()
    })
  }

  async stop(): Promise<void> {
    this.#unsubscribe()
    for (const timer of [...this.#repeats, this.#due]) timer?.cancel()
  }

  #soon(): void {
    const { peerSet, clock } = this.#deps
    const intervalMs = Math.max(INTERVAL_MIN_MS, INTERVAL_PER_PEER_MS * peerSet.storagePeers().length)
    this.#due ??= clock.schedule(Math.max(0, this.#publishedAt + intervalMs - clock.monotonic()), () => {
      this.#due = undefined
      this.#publishedAt = clock.monotonic()
      this.#publish()
    })
  }
}
