// biome-ignore-all lint/style/noRestrictedImports: a connector gets the combined pin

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
import type { Deadline } from '@cluster/runtime'
import { peerIdFromString } from '@libp2p/peer-id'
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

/** Dials an origin as if it were a provider. `isGuarded` allows only the public IP addresses to which it leads. */
async function dialLikeProvider(
  { exchange, clock, strangers }: OriginDeps,
  { node, address, isGuarded }: { node: PeerId; address: MultiaddrText; isGuarded: boolean },
  signal: AbortSignal | undefined,
): Promise<void> {
  // A node that cannot be dialed may connect by itself, as the clients of a pinning service do.
  exchange.ask(strangers, node)
  if (exchange.peers.includes(node)) return
  const [{ AddressGuard }, { Dialer }] = await Promise.all([
    import('./network/address-guard.ts'),
    import('./network/dialer.ts'),
  ])
  const guard = new AddressGuard(false)
  const dialer = new Dialer(exchange.libp2p, guard, clock)
  try {
    await (isGuarded
      ? dialer.dialStranger(peerIdFromString(node), [address], signal)
      : dialer.dialConfigured(address, signal))
  } finally {
    guard.stop()
  }
}

/** Connects to the origins of a pin, and reports those that cannot be dialed. */
export function connectOrigins(pin: Pin, deps: OriginDeps, options: PinCallOptions): Promise<void> {
  const { exchange, clock, config, strangers } = deps
  const dial: DialOrigin = async (address) => {
    const node = address.split('/p2p/').at(-1) ?? ''
    if (node === exchange.id) return undefined
    if (config.network === 'private' && !exchange.isTrusted(node)) return { reason: 'untrusted' }
    try {
      const isGuarded = !config.allow_private_addresses && isOfAccount(pin, address)
      if (isGuarded || address.includes('/p2p-circuit')) {
        await dialLikeProvider(deps, { node, address, isGuarded }, options.signal)
        return undefined
      }
      using deadline = deps.deadline()
      const { signal } = deadline
      // libp2p merges concurrent dials of one node, and fails them all if the first has no usable address.
      if (!(await exchange.libp2p.isDialable(multiaddr(address), { signal }))) {
        // The node may connect by itself.
        exchange.ask(strangers, node)
        if (exchange.peers.includes(node)) return undefined
        return { reason: address.startsWith('/dnsaddr/') ? 'no-address' : 'transport' }
      }
      const dialed = exchange.dialSource(address, strangers, signal)
      await exchange.relayUnlessDialed([address], Promise.allSettled([dialed]))
      if (!exchange.peers.includes(node)) await dialed
      return undefined
    } catch (err) {
      return failureOf(address, err)
    }
  }
  return dialOrigins(pin, dial, clock, options)
}
