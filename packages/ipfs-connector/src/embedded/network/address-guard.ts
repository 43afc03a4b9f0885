import { Resolver } from 'node:dns/promises'
import { BlockList, isIP } from 'node:net'
import { isPrivateIp } from '@libp2p/utils'
import { Undialable } from './router.ts'

/** The addresses of one node that are dialed, and the DNS records of one name that are used. */
const MAX_ADDRESSES = 8
/** The DNS names that are resolved for one node. */
const MAX_LOOKUPS = 8
/** No other form is dialed: a relay, or the `sni` of a WebSocket, would name a second, unchecked host. */
const DIALABLE = /^\/(?:ip[46]|dns[46]?)\/([\w.:-]+)(\/tcp\/\d+(?:\/ws)?)$/
const SECURE_WEBSOCKET = /\/tcp\/\d+\/(wss|tls\/(sni\/[^/]+\/)?ws)$/

const subnets = (...list: [string, number][]): BlockList => {
  const blocks = new BlockList()
  for (const [network, prefix] of list) blocks.addSubnet(network, prefix, 'ipv6')
  return blocks
}
/** Excludes the IPv4-mapped and NAT64 forms, however they are spelled. */
const GLOBAL_UNICAST = subnets(['2000::', 3])
/** Teredo and 6to4, which embed IPv4 addresses, and documentation. */
const SPECIAL = subnets(['2001::', 23], ['2002::', 16], ['2001:db8::', 32])
const FIRST_MULTICAST_OCTET = 224

export const isPublicIp = (ip: string): boolean =>
  isIP(ip) === 4
    ? isPrivateIp(ip) === false && Number.parseInt(ip, 10) < FIRST_MULTICAST_OCTET
    : isIP(ip) === 6 && GLOBAL_UNICAST.check(ip, 'ipv6') && !SPECIAL.check(ip, 'ipv6')

export interface Dns {
  resolve4(name: string): Promise<string[]>
  resolve6(name: string): Promise<string[]>
  resolveTxt(name: string): Promise<string[][]>
  cancel(): void
}

/**
 * Decides where an address from a stranger may lead. It resolves names itself and returns IP addresses, so that a name
 * cannot change between the check and the connection.
 */
export class AddressGuard {
  readonly #allowsPrivate: boolean
  readonly #dns: Dns

  /** Unlike `dns.lookup`, a resolver that gets no answer occupies none of the threads that disk I/O needs. */
  constructor(allowsPrivate: boolean, dns: Dns = new Resolver({ timeout: 2_000, tries: 2 })) {
    this.#allowsPrivate = allowsPrivate
    this.#dns = dns
  }

  stop(): void {
    this.#dns.cancel()
  }

  /** The IP addresses of a host that may be called. Throws if there are none. */
  async ipsOf(host: string): Promise<string[]> {
    const ips = isIP(host) === 0 ? await this.#resolve(host) : [host]
    if (ips.length === 0) throw new Error(`cannot resolve ${host}`)
    const allowed = ips.filter((ip) => this.#allowsPrivate || isPublicIp(ip))
    if (allowed.length === 0) throw new Undialable('private-address', host)
    return allowed.slice(0, MAX_ADDRESSES)
  }

  /** The multiaddresses at which a node may be dialed, each ending in its ID. Throws if there are none. */
  async dialable(id: string, addresses: readonly string[]): Promise<string[]> {
    let lookups = 0
    let refusal: unknown = new Undialable('transport', addresses.join(', '))
    const expand = async (address: string): Promise<string[]> => {
      const [, name] = /^\/dnsaddr\/([\w.-]+)$/.exec(address) ?? []
      if (name !== undefined && lookups++ < MAX_LOOKUPS) {
        const records = await this.#dns.resolveTxt(`_dnsaddr.${name}`)
        return await expandAll(records.flatMap((parts) => /^dnsaddr=(.+)$/.exec(parts.join(''))?.[1] ?? []))
      }
      // TLS needs the name, which the WebSocket transport would resolve again.
      if (SECURE_WEBSOCKET.test(address)) return this.#allowsPrivate ? [address] : []
      const [, host, rest] = DIALABLE.exec(address) ?? []
      if (host === undefined || (isIP(host) === 0 && lookups++ >= MAX_LOOKUPS)) return []
      return (await this.ipsOf(host)).map((ip) => `/ip${isIP(ip)}/${ip}${rest}`)
    }
    const expandAll = async (list: readonly string[]): Promise<string[]> => {
      const results = await Promise.allSettled(list.map((address) => expand(address.replace(`/p2p/${id}`, ''))))
      refusal = results.find((result) => result.status === 'rejected')?.reason ?? refusal
      return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
    }
    const found = [...new Set(await expandAll(addresses))]
    if (found.length === 0) throw refusal
    return found.slice(0, MAX_ADDRESSES).map((address) => `${address}/p2p/${id}`)
  }

  async #resolve(name: string): Promise<string[]> {
    if (/(^|\.)localhost\.?$/i.test(name)) return ['127.0.0.1', '::1']
    const lookups = [this.#dns.resolve4(name), this.#dns.resolve6(name)]
    return (await Promise.all(lookups.map((lookup) => lookup.catch(() => [])))).flat()
  }
}
