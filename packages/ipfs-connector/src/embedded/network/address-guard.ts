import { Resolver } from 'node:dns/promises'
import { BlockList, isIP } from 'node:net'
import { isPrivateIp } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import { DNSADDR, TCP, WebSockets, WebSocketsSecure } from '@multiformats/multiaddr-matcher'
import { parseAddress, relayOf, urlOf, withoutNode } from './addresses.ts'
import { Undialable } from './router.ts'

/** The direct and the relay addresses of one node that are dialed, and the DNS records of one name that are used. */
const MAX_ADDRESSES = 8
/** The DNS names that are resolved for one node. */
const MAX_LOOKUPS = 8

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
 * cannot change between the check and the connection. Only a secure WebSocket keeps its name, which TLS needs: if the
 * name changes, the new host lacks the certificate, and gets nothing but the start of a TLS handshake.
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
    const allowed = (await this.#allIpsOf(host)).filter((ip) => this.#allows(ip))
    if (allowed.length === 0) throw new Undialable('private-address', host)
    return allowed.slice(0, MAX_ADDRESSES)
  }

  /** The multiaddresses at which a node or its relays may be dialed, each ending in its ID. Throws if there are none. */
  async dialable(id: string, addresses: readonly string[]): Promise<string[]> {
    let lookups = 0
    let refusal: unknown = new Undialable('transport', addresses.join(', '))
    const mayResolve = (host: string) => isIP(host) !== 0 || lookups++ < MAX_LOOKUPS
    const expand = async (text: string, node: string): Promise<string[]> => {
      const address = withoutNode(parseAddress(text), node)
      if (address === undefined) return []
      const relay = relayOf(address)
      if (relay !== undefined) {
        // A relay cannot be behind another relay.
        if (node !== id || relay.id === id) return []
        return (await expand(relay.address, relay.id)).map((checked) => `${checked}/p2p/${relay.id}/p2p-circuit`)
      }
      if (!DNSADDR.exactMatch(address)) return await this.#checked(address, mayResolve)
      const name = `_dnsaddr.${address.getComponents()[0]?.value}`
      const records = mayResolve(name) ? await this.#dns.resolveTxt(name) : []
      const listed = records.flatMap((parts) => /^dnsaddr=(.+)$/.exec(parts.join(''))?.[1] ?? [])
      return await expandAll(listed, node)
    }
    const expandAll = async (list: readonly string[], node: string): Promise<string[]> => {
      const results = await Promise.allSettled(list.map((address) => expand(address, node)))
      refusal = results.find((result) => result.status === 'rejected')?.reason ?? refusal
      return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
    }
    const found = new Set(await expandAll(addresses, id))
    if (found.size === 0) throw refusal
    const kinds = Map.groupBy(found, (address) => address.endsWith('/p2p-circuit'))
    return [...kinds.values()].flatMap((kind) => kind.slice(0, MAX_ADDRESSES).map((address) => `${address}/p2p/${id}`))
  }

  /** Builds new addresses from the checked host and the port, so that no other part, such as `sni`, can name a host. */
  async #checked(address: Multiaddr, mayResolve: (host: string) => boolean): Promise<string[]> {
    const isSecure = WebSocketsSecure.exactMatch(address)
    const isWebSocket = isSecure || WebSockets.exactMatch(address)
    const url = isWebSocket || TCP.exactMatch(address) ? urlOf(address) : undefined
    const host = url?.hostname.replace(/^\[|\]$/g, '')
    if (url === undefined || !host || !mayResolve(host)) return []
    const port = url.port || (isSecure ? 443 : 80)
    if (!isSecure)
      return (await this.ipsOf(host)).map((ip) => `/ip${isIP(ip)}/${ip}/tcp/${port}${isWebSocket ? '/ws' : ''}`)
    // The transport resolves the name again, and may choose any of its addresses.
    if (!(await this.#allIpsOf(host)).every((ip) => this.#allows(ip))) throw new Undialable('private-address', host)
    return [`/${isIP(host) === 0 ? 'dns' : `ip${isIP(host)}`}/${host}/tcp/${port}/tls/ws`]
  }

  #allows(ip: string): boolean {
    return this.#allowsPrivate || isPublicIp(ip)
  }

  async #allIpsOf(host: string): Promise<string[]> {
    const ips = isIP(host) === 0 ? await this.#resolve(host) : [host]
    if (ips.length === 0) throw new Error(`cannot resolve ${host}`)
    return ips
  }

  async #resolve(name: string): Promise<string[]> {
    if (/(^|\.)localhost\.?$/i.test(name)) return ['127.0.0.1', '::1']
    const lookups = [this.#dns.resolve4(name), this.#dns.resolve6(name)]
    return (await Promise.all(lookups.map((lookup) => lookup.catch(() => [])))).flat()
  }
}
