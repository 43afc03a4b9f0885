import type {
  AbortOptions,
  Clock,
  Logger,
  Metric,
  Monitor,
  PeerId,
  PeerInfo,
  PeerNetwork,
  PeerSet,
  PinsetSync,
  Startable,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { type Loop, type Workers, within } from '@cluster/runtime'
import { decodePing } from './identity.ts'
import type { PeerNames } from './peer-names.ts'

/** How often the membership is read. It has no event. */
const INTERVAL_MS = 1_000
const CALL_TIMEOUT_MS = 10_000
const CONCURRENT_CALLS = 32
const RETRY_MAX_MS = 60_000
const NODE_ID_MAX = 128

/** The connections to other cluster peers. */
export type PeerConnections = Pick<PeerNetwork['connections'], 'connected' | 'onConnect' | 'isKept'>

interface TrustedNodesDeps {
  self: PeerId
  ipfs: Pick<IpfsPort, 'accessControl'>
  peerSet: Pick<PeerSet, 'storagePeers'>
  policy: Pick<ConsensusPolicy, 'findsPeersByMetrics'> & { readonly sync: Pick<PinsetSync, 'offlinePeers'> }
  monitor: Pick<Monitor, 'onMetric' | 'latestOf'>
  peerNames: Pick<PeerNames, 'nodeOf'>
  remote: { id(peer: PeerId, options: AbortOptions): Promise<Pick<PeerInfo, 'ipfs'>> }
  connections: PeerConnections | undefined
  isConnected: (peer: PeerId) => boolean
  workers: Workers
  clock: Clock
  logger: Logger
}

/**
 * Tells the IPFS node which nodes belong to members (docs/internals/content.md#trusted-nodes). This runs before the peer
 * is ready, because others may need its blocks while it has no quorum.
 */
export class TrustedNodes implements Startable {
  readonly #deps: TrustedNodesDeps
  readonly #loop: Loop
  /** A node is `isCurrent` until its peer reconnects, which it may do with a new repository. */
  readonly #nodes = new Map<PeerId, { readonly node: PeerId; isCurrent: boolean }>()
  readonly #retries = new Map<PeerId, { readonly at: number; readonly afterMs: number }>()
  readonly #calling = new Set<PeerId>()
  #trusted: ReadonlySet<PeerId> = new Set()
  #subscriptions: readonly ((() => void) | undefined)[] = []

  constructor(deps: TrustedNodesDeps) {
    this.#deps = deps
    const run = async (signal: AbortSignal) => this.#update(signal)
    this.#loop = deps.workers.add({ name: 'updating the trusted IPFS nodes', intervalMs: INTERVAL_MS, run })
  }

  async start(): Promise<void> {
    const { ipfs, monitor, connections } = this.#deps
    const access = ipfs.accessControl()
    if (access === undefined) return
    this.#subscriptions = [
      monitor.onMetric((metric) => this.#onMetric(metric)),
      access.onStranger(() => this.#loop.trigger()),
      connections?.onConnect((peer) => peer && this.#onConnect(peer)),
    ]
    await this.#loop.start()
  }

  async stop(): Promise<void> {
    for (const unsubscribe of this.#subscriptions) unsubscribe?.()
    await this.#loop.stop()
  }

  #onMetric({ name, peer, value }: Metric): void {
    if (name === 'ping') this.#learn(peer, decodePing(value).ipfsId)
  }

  #onConnect(peer: PeerId): void {
    const known = this.#nodes.get(peer)
    if (known !== undefined) known.isCurrent = false
    this.#retries.delete(peer)
    this.#loop.trigger()
  }

  /** A peer that cannot reach its node for a moment names none, and keeps the former one. */
  #learn(peer: PeerId, node: PeerId | undefined): void {
    if (node === undefined || node.length > NODE_ID_MAX) return
    this.#nodes.set(peer, { node, isCurrent: true })
    if (!this.#trusted.has(node)) this.#loop.trigger()
  }

  #update(signal: AbortSignal): void {
    const { self, ipfs, peerSet, policy, monitor, peerNames, connections, isConnected, clock } = this.#deps
    // Without a membership, a connected peer has the secret, and so becomes a member by its next ping.
    const connected = policy.findsPeersByMetrics ? (connections?.connected?.() ?? []) : []
    // The Kubo of an offline peer may be running, and be the only source when its pins are reallocated.
    const offline = policy.sync.offlinePeers?.() ?? []
    const peers = new Set([...peerSet.storagePeers(), ...connected, ...offline])
    peers.delete(self)
    // A ping may arrive before the log entry that adds its peer.
    for (const map of [this.#nodes, this.#retries])
      for (const peer of map.keys()) if (!peers.has(peer) && !monitor.latestOf('ping', peer)) map.delete(peer)
    const nodes = new Set([...peers].flatMap((peer) => this.#nodes.get(peer)?.node ?? peerNames.nodeOf(peer) ?? []))
    if (nodes.size !== this.#trusted.size || nodes.values().some((node) => !this.#trusted.has(node))) {
      this.#trusted = nodes
      ipfs.accessControl()?.trust([...nodes])
    }
    const isDue = (peer: PeerId) => !this.#calling.has(peer) && (this.#retries.get(peer)?.at ?? 0) <= clock.monotonic()
    const unknown = [...peers].filter((peer) => !this.#nodes.get(peer)?.isCurrent && isDue(peer) && isConnected(peer))
    if (unknown.length === 0 || !ipfs.accessControl()?.hasStrangers) return
    for (const peer of unknown.slice(0, CONCURRENT_CALLS - this.#calling.size)) void this.#call(peer, signal)
  }

  /** A stranger may be the node of a peer whose next ping is minutes away. */
  async #call(peer: PeerId, signal: AbortSignal): Promise<void> {
    const { remote, clock, logger } = this.#deps
    const afterMs = Math.min(RETRY_MAX_MS, 2 * (this.#retries.get(peer)?.afterMs ?? INTERVAL_MS / 4))
    this.#retries.set(peer, { at: clock.monotonic() + afterMs, afterMs })
    this.#calling.add(peer)
    try {
      const { ipfs } = await within(clock, CALL_TIMEOUT_MS, { signal }, (options) => remote.id(peer, options))
      this.#learn(peer, ipfs.id)
    } catch (err) {
      logger.debug('cannot ask a peer for its IPFS node', { peer, err })
    } finally {
      this.#calling.delete(peer)
    }
  }
}
