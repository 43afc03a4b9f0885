import { BlockList } from 'node:net'
import type { MultiaddrText } from '@cluster/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'

const familyOf = (name: string | undefined): 'ipv4' | 'ipv6' | undefined =>
  name === 'ip4' ? 'ipv4' : name === 'ip6' ? 'ipv6' : undefined

/**
 * Creates a filter that removes the addresses that must not be announced. `hidden` contains those addresses, or whole
 * networks such as `/ip4/10.0.0.0/ipcidr/8`. The filter is needed because libp2p 3 ignores its own option for hiding
 * addresses.
 */
export function announceFilter(hidden: readonly MultiaddrText[]): (addresses: Multiaddr[]) => Multiaddr[] {
  const networks = new BlockList()
  const single = new Set<string>()
  for (const text of hidden) {
    const [ip, cidr] = multiaddr(text).getComponents()
    const family = familyOf(ip?.name)
    if (cidr?.name === 'ipcidr' && ip?.value !== undefined && family !== undefined)
      networks.addSubnet(ip.value, Number(cidr.value), family)
    else single.add(text)
  }
  return (addresses) =>
    addresses.filter((address) => {
      const [ip] = address.getComponents()
      const family = familyOf(ip?.name)
      if (ip?.value !== undefined && family !== undefined && networks.check(ip.value, family)) return false
      return !single.has(address.toString().replace(/\/p2p\/[^/]+$/, ''))
    })
}
