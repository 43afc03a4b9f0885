import type { Clock, IpfsConnector, Logger, Metric, PeerAddresses, PeerId, Startable } from '@cluster/interface'
import { withoutLoopback, withPortMapping } from '@cluster/peerstore'
import type { PubSubMonitor } from '../monitor/monitor.ts'
import { decodePing } from './identity.ts'
import { Loop } from './loop.ts'

export interface SwarmLinksDeps {
  self: PeerId
  ipfs: Pick<IpfsConnector, 'connectSwarms' | 'swarmPeers' | 'askedPeers'>
  monitor: Pick<PubSubMonitor, 'latest' | 'onMetric'>
  members: () => readonly PeerId[]
  /** The addresses of the cluster peers. */
  addresses: Pick<PeerAddresses, 'addressesOf'>
  /** Milliseconds between two checks of the connections; 0 means never. */
  intervalMs: number
  /** Called when IPFS can ask another member for content. */
  onConnected: () => void
  clock: Clock
  logger: Logger
}

/**
 * Connects the IPFS node of this peer with those of the other members, whose addresses are in their pings. So content
 * is found on the peers that have pinned it, without a search in the network of IPFS. A node that is new or has moved
 * is connected at once.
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
    this.#unsubscribe = this.#deps.monitor.onMetric((metric) => this.#heard(metric))
    await this.#loop.start()
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    await this.#loop.stop()
  }

  /**
   * To be called when the IPFS node of this peer was restarted. Then it has no connections, and needs the others to get
   * content.
   */
  connectNow(): void {
    if (this.#deps.intervalMs > 0) this.#loop.trigger()
  }

  #heard({ name, peer, value }: Metric): void {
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
      const told = ipfsAddresses.map((address) => (address.includes('/p2p/') ? address : `${address}/p2p/${ipfsId}`))
      // The IPFS node is on the machine of its cluster peer. So the addresses of that peer help to reach it.
      return [...withoutLoopback(told), ...withPortMapping(told, addresses.addressesOf(peer))]
    })
    if (found.length === 0) return
    await ipfs.connectSwarms(found, { signal, isLasting: true })
    for (const peer of await askedPeers()) if (!connected.has(peer)) return onConnected()
  }
}
