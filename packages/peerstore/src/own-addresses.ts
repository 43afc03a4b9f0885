import { isLoopback, type MultiaddrText, type PeerId } from '@cluster/interface'

/** Adds the id of the peer to its address. The address may already have the id of another peer: that of a relay. */
export const withPeerId = (address: MultiaddrText, peer: PeerId): MultiaddrText =>
  address.endsWith(`/p2p/${peer}`) ? address : `${address}/p2p/${peer}`

/**
 * Removes addresses of another peer that cannot work from here. Its loopback addresses work only on the same machine,
 * that is if the connection to it is over loopback. Go's identify does the same.
 */
export const usableFrom = (
  addresses: readonly MultiaddrText[],
  connectedAt: MultiaddrText,
): readonly MultiaddrText[] =>
  isLoopback(connectedAt) ? addresses : addresses.filter((address) => !isLoopback(address))

/** The addresses of a peer without loopback ones. If it has only these, they are kept. */
export function withoutLoopback(addresses: readonly MultiaddrText[]): readonly MultiaddrText[] {
  const others = addresses.filter((address) => !isLoopback(address))
  return others.length > 0 ? others : addresses
}

const machineOf = (address: MultiaddrText): string | undefined => /^\/ip[46]\/[^/]+/.exec(address)?.[0]

/**
 * Guesses addresses of a peer behind NAT or a port mapping. Such a peer knows only its private addresses (`told`), and
 * others see it at another IP address (`seen`). This combines that address with the ports of the peer, since mostly the
 * port is the same outside.
 */
export function withPortMapping(
  told: readonly MultiaddrText[],
  seen: readonly MultiaddrText[],
): readonly MultiaddrText[] {
  const named = new Set(told.map(machineOf))
  const machines = new Set(seen.filter((address) => !isLoopback(address)).map(machineOf))
  const ports = new Set(told.flatMap((address) => /^\/ip[46]\/[^/]+(\/tcp\/\d+\/p2p\/[^/]+)$/.exec(address)?.[1] ?? []))
  return [...machines].flatMap((machine) =>
    machine === undefined || named.has(machine) ? [] : [...ports].map((port) => machine + port),
  )
}

/**
 * The known addresses of a peer that have the IP address at which it is connected. Empty if the peer itself tells an
 * address with this IP. It is needed for peers behind a router or in a cloud: they do not know their public address,
 * and the ones that they tell cannot be reached from outside.
 */
export const seenAt = (
  known: readonly MultiaddrText[],
  told: readonly MultiaddrText[],
  connectedAt: MultiaddrText,
): readonly MultiaddrText[] => {
  const machine = machineOf(connectedAt)
  if (machine === undefined || told.some((address) => machineOf(address) === machine)) return []
  return known.filter((address) => machineOf(address) === machine)
}
