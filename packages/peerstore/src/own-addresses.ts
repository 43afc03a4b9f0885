import { isLoopback, type MultiaddrText, type PeerId } from '@cluster/interface'

/**
 * Appends the peer id to an address, unless it ends with that id. The address may already contain the id of a relay.
 */
export const withPeerId = (address: MultiaddrText, peer: PeerId): MultiaddrText =>
  address.endsWith(`/p2p/${peer}`) ? address : `${address}/p2p/${peer}`

/**
 * Drops the loopback addresses of a remote peer, since they only work on that peer's machine. They are kept if the
 * connection to the peer itself uses loopback. The identify protocol of go-libp2p does the same.
 */
export const usableFrom = (
  addresses: readonly MultiaddrText[],
  connectedAt: MultiaddrText,
): readonly MultiaddrText[] =>
  isLoopback(connectedAt) ? addresses : addresses.filter((address) => !isLoopback(address))

/** Drops loopback addresses, unless there are no others. */
export function withoutLoopback(addresses: readonly MultiaddrText[]): readonly MultiaddrText[] {
  const others = addresses.filter((address) => !isLoopback(address))
  return others.length > 0 ? others : addresses
}

/** Undefined for a relayed address, whose IP is that of the relay. */
const ipOf = (address: MultiaddrText): string | undefined =>
  address.includes('/p2p-circuit') ? undefined : /^\/ip[46]\/[^/]+/.exec(address)?.[0]

/**
 * Guesses the public addresses of a peer behind NAT or a port mapping. The peer announces only private addresses, while
 * other peers observe it at a different IP. Combines each observed IP with the announced ports, since a mapping usually
 * keeps the port.
 */
export function withPortMapping(
  announced: readonly MultiaddrText[],
  observed: readonly MultiaddrText[],
): readonly MultiaddrText[] {
  const announcedIps = new Set(announced.map(ipOf))
  const observedIps = new Set(observed.filter((address) => !isLoopback(address)).map(ipOf))
  const ports = new Set(
    announced.flatMap((address) => /^\/ip[46]\/[^/]+(\/tcp\/\d+\/p2p\/[^/]+)$/.exec(address)?.[1] ?? []),
  )
  return [...observedIps].flatMap((ip) =>
    ip === undefined || announcedIps.has(ip) ? [] : [...ports].map((port) => ip + port),
  )
}

/**
 * Returns the `known` addresses of a remote peer that have the same IP as the current connection to it (`connectedAt`).
 * Returns none if the peer announces that IP itself. The caller keeps the returned addresses, because a peer behind a
 * router or in a cloud does not know its public IP and announces only private addresses.
 */
export const observedAddresses = (
  known: readonly MultiaddrText[],
  announced: readonly MultiaddrText[],
  connectedAt: MultiaddrText,
): readonly MultiaddrText[] => {
  const ip = ipOf(connectedAt)
  if (ip === undefined || announced.some((address) => ipOf(address) === ip)) return []
  return known.filter((address) => ipOf(address) === ip)
}
