import { type DialOrigin, dialOrigins } from '@cluster/connector-kit'
import { type Clock, errorText, type PeerId, type Pin, type PinCallOptions } from '@cluster/interface'
import type { Deadline } from '@cluster/runtime'
import { multiaddr } from '@multiformats/multiaddr'
import type { EmbeddedConfig } from './config.ts'
import type { Exchange } from './exchange.ts'

interface OriginDeps {
  readonly exchange: Exchange
  readonly clock: Clock
  readonly network: EmbeddedConfig['network']
  /** The nodes, beside the trusted ones, that get the wants of the pin. */
  readonly strangers: Set<PeerId>
  readonly deadline: () => Deadline
}

/** Connects to the origins of a pin, and reports those that cannot be dialed. */
export function connectOrigins(pin: Pin, deps: OriginDeps, options: PinCallOptions): Promise<void> {
  const { exchange, clock, network, strangers } = deps
  const dial: DialOrigin = async (address) => {
    const node = address.split('/p2p/').at(-1) ?? ''
    if (node === exchange.id) return undefined
    if (network === 'private' && !exchange.isTrusted(node)) return { reason: 'untrusted' }
    try {
      using deadline = deps.deadline()
      const { signal } = deadline
      // libp2p merges concurrent dials of one node, and fails them all if the first has no usable address.
      if (!(await exchange.libp2p.isDialable(multiaddr(address), { signal }))) {
        // The node may connect by itself.
        exchange.ask(strangers, node)
        if (exchange.peers.includes(node)) return undefined
        return { reason: address.startsWith('/dnsaddr/') ? 'no-address' : 'transport' }
      }
      const dialed = network ? exchange.dialSource(address, strangers, signal) : exchange.connect(address, signal)
      await exchange.relayUnlessDialed([address], Promise.allSettled([dialed]))
      if (!exchange.peers.includes(node)) await dialed
      return undefined
    } catch (err) {
      return { reason: 'failed', detail: errorText(err) }
    }
  }
  return dialOrigins(pin, dial, clock, options)
}
