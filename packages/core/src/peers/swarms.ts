import type {
  Clock,
  IpfsConnector,
  Logger,
  Metric,
  Monitor,
  PeerAddresses,
  PeerId,
  Startable,
} from '@cluster/interface'
import { withoutLoopback, withPortMapping } from '@cluster/peerstore'
import { Loop } from '@cluster/runtime'
import { decodePing } from './identity.ts'

export interface SwarmLinksDeps {
  self: PeerId
  ipfs: Pick<IpfsConnector, 'connectSwarms' | 'swarmPeers' | 'askedPeers'>
  monitor: Pick<Monitor, 'latest' | 'onMetric'>
  members: () => readonly PeerId[]
  /** The addresses of the cluster peers. */
  addresses: Pick<PeerAddresses, 'addressesOf'>
  /** Interval between connection checks. 0 disables them. */
  intervalMs: number
  /** Called when IPFS has connected to another member's node and can fetch content from it. */
  onConnected: () => void
  clock: Clock
  logger: Logger
}

/**
 * Connects this peer's IPFS node to the IPFS nodes of the other members, using the addresses in the members' pings.
 * IPFS can then fetch content from those nodes without a provider lookup. If an IPFS node is new or has changed its
 * address, it is dialed immediately.
 */
export class SwarmLinks implements Startable {
  readonly #deps: SwarmLinksDeps
  readonly #loop: Loop
  readonly #seen = new Map<PeerId, string>()
  #unsubscribe: (() => void) | undefined

  constructor(deps: SwarmLinksDeps) {
    this.#deps = deps
    const { intervalMs, clock, logger } = deps
    const run = async (signal: AbortSignal) => {
      await this.#connectMissing(signal)
      return undefined
    }
    this.#loop = new Loop({ name: 'connecting IPFS nodes', intervalMs, clock, logger, run })
  }

  async start(): Promise<void> {
    if (this.#deps.intervalMs === 0) return
    this.#unsubscribe = this.#deps.monitor.onMetric((metric) => this.#onPing(metric))
    await this.#loop.start()
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    await this.#loop.stop()
  }

  /** Call this after the local IPFS node restarts: it has lost its connections and needs them to fetch content. */
  connectNow(): void {
    if (this.#deps.intervalMs > 0) this.#loop.trigger()
  }

  #onPing({ name, peer, value }: Metric): void {
    if (name !== 'ping' || peer === this.#deps.self || this.#seen.get(peer) === value) return
    this.#seen.set(peer, value)
    this.#loop.trigger()
  }

  async #connectMissing(signal: AbortSignal): Promise<void> {
    const { ipfs, monitor, members, addresses, self, onConnected } = this.#deps
    const current = new Set(members())
    for (const peer of this.#seen.keys()) if (!current.has(peer)) this.#seen.delete(peer)
    const pings = monitor.latest('ping').filter(({ peer }) => peer !== self)
    if (pings.length === 0) return
    const askedPeers = async () => new Set(await (ipfs.askedPeers?.({ signal }) ?? ipfs.swarmPeers({ signal })))
    const connected = await askedPeers()
    const found = pings.flatMap(({ peer, value }) => {
      const { ipfsId, ipfsAddresses } = decodePing(value)
      if (ipfsId === undefined || connected.has(ipfsId)) return []
      const announced = ipfsAddresses.map((address) =>
        address.includes('/p2p/') ? address : `${address}/p2p/${ipfsId}`,
      )
      // An IPFS node runs on the same host as its cluster peer, so also try to reach the IPFS node at the IP addresses
      // and hostnames of that cluster peer.
      return [...withoutLoopback(announced), ...withPortMapping(announced, addresses.addressesOf(peer))]
    })
    if (found.length === 0) return
    await ipfs.connectSwarms(found, { signal, isLasting: true })
    for (const peer of await askedPeers()) if (!connected.has(peer)) return onConnected()
  }
}
