import { CODE_P2P, CODE_P2P_CIRCUIT, type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { HTTP, HTTPS } from '@multiformats/multiaddr-matcher'
import { multiaddrToUri } from '@multiformats/multiaddr-to-uri'

const MAX_ADDRESSES = 32
const MAX_ADDRESS_LENGTH = 400

const dropOrder = (address: string): number =>
  address.includes('/udp/') ? 2 : Number(address.includes('/p2p-circuit'))

/** Bounds the addresses that a stranger lists. UDP is dropped first, and then relays. */
export const boundAddresses = (addresses: readonly string[]): string[] =>
  [...new Set(addresses)]
    .filter((address) => address.length <= MAX_ADDRESS_LENGTH)
    .sort((a, b) => dropOrder(a) - dropOrder(b))
    .slice(0, MAX_ADDRESSES)

/** Undefined if the text is malformed, or has a protocol that libp2p does not know. */
export function parseAddress(text: string): Multiaddr | undefined {
  try {
    return multiaddr(text)
  } catch {
    return undefined
  }
}

/** An address without its final `/p2p/ID`. Undefined if it ends in the ID of another node. */
export function withoutNode(address: Multiaddr | undefined, id: string): Multiaddr | undefined {
  const last = address?.getComponents().at(-1)
  if (last?.code !== CODE_P2P) return address
  return last.value === id ? address?.decapsulateCode(CODE_P2P) : undefined
}

/** The relay in `ADDRESS/p2p/RELAY/p2p-circuit[/p2p/NODE]`. Its address ends in its ID. */
export function relayOf(address: Multiaddr): { id: string; address: string } | undefined {
  const parts = address.getComponents()
  const at = parts.findIndex(({ code }) => code === CODE_P2P_CIRCUIT)
  const [relay, after] = [parts[at - 1], parts.slice(at + 1)]
  if (relay?.code !== CODE_P2P || relay.value === undefined || after.some(({ code }) => code !== CODE_P2P))
    return undefined
  // With nothing but an ID, libp2p would look the relay's addresses up.
  return at > 1 ? { id: relay.value, address: `${multiaddr(parts.slice(0, at))}` } : undefined
}

/** The URL to which libp2p's transports would connect. Its host is the `sni`, if there is one. */
export function urlOf(address: Multiaddr): URL | undefined {
  if (address.getComponents().some(({ name }) => name === 'udp')) return undefined
  try {
    return new URL(multiaddrToUri(address, { assumeHttp: false }))
  } catch {
    return undefined
  }
}

/** The URL of an HTTP multiaddress. */
export function gatewayOf(text: string): string | undefined {
  const address = parseAddress(text)?.decapsulateCode(CODE_P2P)
  const parts = address?.getComponents().filter(({ name }) => name !== 'sni') ?? []
  // The matchers know no `sni`, and would also take a libp2p node on port 80 or 443 for a web server.
  if (address === undefined || !['http', 'https'].includes(parts.at(-1)?.name ?? '')) return undefined
  return [HTTP, HTTPS].some((form) => form.exactMatch(multiaddr(parts))) ? urlOf(address)?.origin : undefined
}
