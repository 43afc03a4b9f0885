import { networkInterfaces } from 'node:os'
import { isLoopback } from '@cluster/interface'
import type { ServiceConfig } from './config/schema.ts'

/** The IP addresses of this machine that other machines may be able to reach. Omits IPv6 link-local addresses. */
export const ownIps = (): readonly string[] =>
  Object.values(networkInterfaces())
    .flat()
    .flatMap((each) => (each === undefined || each.internal || /^fe[89ab]/i.test(each.address) ? [] : [each.address]))

const WILDCARD = /^\/(ip4\/0\.0\.0\.0|ip6\/::)(?=\/)/

/** Whether the peer listens on all addresses of its machine. */
export const listensEverywhere = ({ listen_multiaddress }: ServiceConfig['cluster']): boolean =>
  listen_multiaddress.some((address) => WILDCARD.test(address))

/**
 * Returns the addresses at which other peers can reach this one: its announce addresses if set, otherwise its listen
 * addresses. IPv4 comes first.
 */
export function reachableAddresses(
  { announce_multiaddress, listen_multiaddress }: ServiceConfig['cluster'],
  ips: readonly string[],
): readonly string[] {
  if (announce_multiaddress.length > 0) return announce_multiaddress
  const expanded = listen_multiaddress.flatMap((address) => {
    const version = WILDCARD.exec(address)?.[1]?.slice(0, 3)
    if (version === undefined) return [address]
    return ips
      .filter((ip) => ip.includes(':') === (version === 'ip6'))
      .map((ip) => address.replace(WILDCARD, `/${version}/${ip}`))
  })
  return expanded.filter((address) => /\/tcp\/\d+(\/ws)?$/.test(address) && !isLoopback(address))
}
