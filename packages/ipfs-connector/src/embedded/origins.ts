import { type DialOrigin, dialOrigins } from '@cluster/connector-kit'
import {
  ADMIN_ACCOUNT,
  type Clock,
  type MultiaddrText,
  ownPinOf,
  type PeerId,
  type Pin,
  type PinCallOptions,
  requestersOf,
} from '@cluster/interface'
import { type Deadline, unlessAborted } from '@cluster/runtime'
import { multiaddr } from '@multiformats/multiaddr'
import type { EmbeddedConfig } from './config.ts'
import type { Exchange } from './exchange.ts'
import { failureOf } from './network/router.ts'

interface OriginDeps {
  readonly exchange: Exchange
  readonly clock: Clock
  readonly config: Pick<EmbeddedConfig, 'network' | 'allow_private_addresses'>
  /** The nodes, beside the trusted ones, that get the wants of the pin. */
  readonly strangers: Set<PeerId>
  readonly deadline: () => Deadline
}

/** Whether an origin may come from an account. The pin does not say which request has named it. */
const isOfAccount = (pin: Pin, address: MultiaddrText): boolean =>
  requestersOf(pin).some((account) => account !== ADMIN_ACCOUNT) && !ownPinOf(pin)?.origins.includes(address)

/** Dials a node only at the public IP addresses to which `address` leads. */
async function dialPublic({ libp2p, peers }: Exchange, node: PeerId, address: MultiaddrText, signal: AbortSignal) {
  if (peers.includes(node)) return
  const { AddressGuard } = await import('./network/address-guard.ts')
  const guard = new AddressGuard(false)
  const checked = await unlessAborted(guard.dialable(node, [address]), signal).finally(() => guard.stop())
  await libp2p.dial(
    checked.map((each) => multiaddr(each)),
    { signal },
  )
}

/** Connects to the origins of a pin, and reports those that cannot be dialed. */
export function connectOrigins(pin: Pin, deps: OriginDeps, options: PinCallOptions): Promise<void> {
  const { exchange, clock, config, strangers } = deps
  const { network } = config
  const guardsAccounts = network !== undefined && !config.allow_private_addresses
  const dial: DialOrigin = async (address) => {
    const node = address.split('/p2p/').at(-1) ?? ''
    if (node === exchange.id) return undefined
    if (network === 'private' && !exchange.isTrusted(node)) return { reason: 'untrusted' }
    try {
      using deadline = deps.deadline()
      const { signal } = deadline
      if (guardsAccounts && isOfAccount(pin, address)) {
        // A node with a private address may connect by itself, as the clients of a pinning service do.
        exchange.ask(strangers, node)
        await dialPublic(exchange, node, address, signal)
        return undefined
      }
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
      return failureOf(address, err)
    }
  }
  return dialOrigins(pin, dial, clock, options)
}
