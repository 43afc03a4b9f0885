import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { networkInterfaces } from 'node:os'
import { errorText, type Logger, type MultiaddrText, type PeerId, type Startable } from '@cluster/interface'
import { withoutLoopback } from '@cluster/peerstore'
import multicastDns from 'multicast-dns'

/** The service name that Go peers query (docs/internals/go/network.md#mdns). */
const SERVICE = '_ipfs-cluster-discovery._udp.local'
const TTL_S = 120
const MDNS_GROUP = '224.0.0.251'
const MDNS_PORT = 5353
const QUERY_INTERVAL_MS = 10_000
/**
 * Minimum interval between mDNS responses (RFC 6762, section 6). Every peer receives every response. Without this
 * limit, each peer in a cluster of 200 would receive 4,000 responses per second.
 */
const RESPONSE_INTERVAL_MS = 1_000
/** A string in a TXT record holds at most 255 bytes. Longer addresses are omitted. */
const TXT_BYTES_MAX = 255

export interface MdnsDeps {
  self: PeerId
  /** The addresses of this peer, each ending in /p2p/<self>. */
  addresses: () => readonly MultiaddrText[]
  onPeer: (addresses: readonly MultiaddrText[]) => void
  logger: Logger
  /** Opens the mDNS socket. Defaults to this machine's local network. */
  openNetwork?: () => multicastDns.MulticastDNS
}

/**
 * Discovers peers on the local network and advertises this one. js-libp2p's mDNS is not used because its responses have
 * no address record, and Go peers ignore such responses (docs/internals/go/network.md#mdns). Discovered peers still need the
 * secret to connect.
 */
export class MdnsDiscovery implements Startable {
  readonly #deps: MdnsDeps
  /** A random instance name. Go also uses a random one, of 32 to 63 characters. */
  readonly #instance = randomBytes(20).toString('hex')
  #mdns: multicastDns.MulticastDNS | undefined
  #timer: NodeJS.Timeout | undefined
  #respondedMs = Number.NEGATIVE_INFINITY
  /** Set while a rate-limited response is pending. */
  #pendingResponse: NodeJS.Timeout | undefined

  constructor(deps: MdnsDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    const { logger, openNetwork = openLocalNetwork } = this.#deps
    const mdns = openNetwork()
    this.#mdns = mdns
    // Some networks have no multicast, for example in containers. That is not fatal, since peers can be dialed by
    // address. Every query would fail with the same error, so log it only once.
    let isLogged = false
    const onError = (err: unknown): void => {
      if (!isLogged)
        logger.warn('mDNS is unavailable; peers can only be reached at known addresses', { err: errorText(err) })
      isLogged = true
    }
    mdns.on('error', onError)
    mdns.on('warning', (err) => logger.debug('mDNS', { err: errorText(err) }))
    mdns.on('query', (query) => this.#onQuery(query))
    mdns.on('response', (response) => this.#read(response))
    const sendQuery = () =>
      mdns.query({ questions: [{ name: SERVICE, type: 'PTR' }] }, (err) => {
        if (err) onError(err)
      })
    mdns.on('ready', sendQuery)
    this.#timer = setInterval(sendQuery, QUERY_INTERVAL_MS)
    this.#timer.unref()
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    clearTimeout(this.#pendingResponse)
    const mdns = this.#mdns
    this.#mdns = undefined
    if (mdns !== undefined) await new Promise<void>((resolve) => mdns.destroy(() => resolve()))
  }

  #onQuery(query: multicastDns.QueryPacket): void {
    if (this.#pendingResponse !== undefined || !query.questions?.some(({ name }) => name === SERVICE)) return
    const waitMs = this.#respondedMs + RESPONSE_INTERVAL_MS - performance.now()
    if (waitMs <= 0) {
      this.#sendResponse()
      return
    }
    this.#pendingResponse = setTimeout(() => {
      this.#pendingResponse = undefined
      this.#sendResponse()
    }, waitMs)
    this.#pendingResponse.unref()
  }

  #sendResponse(): void {
    this.#respondedMs = performance.now()
    const addresses = this.#deps.addresses().filter((address) => /^\/ip[46]\/[^/]+\/tcp\/\d+\/p2p\//.test(address))
    const [first] = withoutLoopback(addresses)
    if (first === undefined) return
    const instance = `${this.#instance}.${SERVICE}`
    const host = `${this.#instance}.local`
    const [, version = 'ip4', ip = '', , port = '0'] = first.split('/')
    this.#mdns?.respond({
      answers: [{ name: SERVICE, type: 'PTR', ttl: TTL_S, data: instance }],
      additionals: [
        { name: instance, type: 'SRV', ttl: TTL_S, data: { port: Number(port), target: host, priority: 0, weight: 0 } },
        { name: instance, type: 'TXT', ttl: TTL_S, data: addresses.map((a) => `dnsaddr=${a}`).filter(fits) },
        { name: host, type: version === 'ip6' ? 'AAAA' : 'A', ttl: TTL_S, data: ip },
      ],
    })
  }

  #read(response: multicastDns.ResponsePacket): void {
    const records = [...(response.answers ?? []), ...(response.additionals ?? [])]
    const found = records.flatMap((record) =>
      record.type === 'TXT' && record.name.endsWith(SERVICE)
        ? [record.data].flat().flatMap((text) => {
            const line = text.toString()
            return line.startsWith('dnsaddr=/') ? [line.slice('dnsaddr='.length)] : []
          })
        : [],
    )
    // Accept only IP addresses from mDNS responses, because any machine on the network can send a response. A forged
    // hostname would do lasting harm: the peerstore file keeps hostnames forever, in place of the peer's IP addresses.
    const others = found.filter((address) => /^\/ip[46]\/.*\/p2p\//.test(address) && !address.endsWith(this.#deps.self))
    // Use the discovered peer's loopback addresses only if it has no others, because that peer may run on another
    // machine.
    if (others.length > 0) this.#deps.onPeer(withoutLoopback(others))
  }
}

/**
 * Opens the mDNS socket. The OS sends multicast over the default route. If there is no default route, nothing would be
 * sent, so this function then selects the first network interface explicitly. It tests for a route by connecting a UDP
 * socket, which sends no packets.
 */
function openLocalNetwork(): multicastDns.MulticastDNS {
  const socket = createSocket({ type: 'udp4', reuseAddr: true })
  const mdns = multicastDns({ socket })
  // The multicast-dns library selects a network interface just before it emits this event. Override that choice here.
  mdns.on('networkInterface', () => {
    const probe = createSocket('udp4')
    probe.connect(MDNS_PORT, MDNS_GROUP, (err?: Error) => {
      probe.close()
      const nic = Object.values(networkInterfaces())
        .flat()
        .find((each) => each?.family === 'IPv4' && !each.internal)
      if (err && nic !== undefined) socket.setMulticastInterface(nic.address)
    })
  })
  return mdns
}

const fits = (text: string): boolean => Buffer.byteLength(text) <= TXT_BYTES_MAX
