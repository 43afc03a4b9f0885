import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { networkInterfaces } from 'node:os'
import { errorText, type Logger, type MultiaddrText, type PeerId, type Startable } from '@cluster/interface'
import { withoutLoopback } from '@cluster/peerstore'
import multicastDns from 'multicast-dns'

/** The service that Go peers look for (docs/go/network.md#mdns). */
const SERVICE = '_ipfs-cluster-discovery._udp.local'
const TTL_S = 120
const MDNS_GROUP = '224.0.0.251'
const MDNS_PORT = 5353
const QUERY_INTERVAL_MS = 10_000
/**
 * Milliseconds between two answers (RFC 6762, section 6). All peers receive each answer: with 200 peers that ask and
 * answer without a limit, each would receive 4,000 a second.
 */
const ANSWER_INTERVAL_MS = 1_000
/** A text in DNS has at most 255 bytes. Longer addresses are left out. */
const TXT_BYTES_MAX = 255

export interface MdnsDeps {
  self: PeerId
  /** The addresses of this peer, each with /p2p/<self> at its end. */
  addresses: () => readonly MultiaddrText[]
  onPeer: (addresses: readonly MultiaddrText[]) => void
  logger: Logger
  /** By default the network of this machine. */
  openNetwork?: () => multicastDns.MulticastDNS
}

/**
 * Finds peers in the local network, and lets them find this one. The mDNS of js-libp2p is not used, because its answers
 * have no address record, and Go peers ignore such answers (docs/go/network.md#mdns). Peers that are found can only
 * connect if they have the secret.
 */
export class MdnsDiscovery implements Startable {
  readonly #deps: MdnsDeps
  /** Random, as in Go, where this name has 32 to 63 characters. */
  readonly #instance = randomBytes(20).toString('hex')
  #mdns: multicastDns.MulticastDNS | undefined
  #timer: NodeJS.Timeout | undefined
  #answeredMs = Number.NEGATIVE_INFINITY
  /** Set while an answer has to wait. */
  #late: NodeJS.Timeout | undefined

  constructor(deps: MdnsDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    const { logger, openNetwork = openLocalNetwork } = this.#deps
    const mdns = openNetwork()
    this.#mdns = mdns
    // Some networks have no multicast, for example in containers. This is no reason to stop: peers can be found by
    // their addresses. Each question would fail with the same error, so that it is only logged once.
    let isSaid = false
    const onError = (err: unknown): void => {
      if (!isSaid)
        logger.warn('mDNS does not work here; peers are found by their addresses only', { err: errorText(err) })
      isSaid = true
    }
    mdns.on('error', onError)
    mdns.on('warning', (err) => logger.debug('mDNS', { err: errorText(err) }))
    mdns.on('query', (query) => this.#answer(query))
    mdns.on('response', (response) => this.#read(response))
    const ask = () =>
      mdns.query({ questions: [{ name: SERVICE, type: 'PTR' }] }, (err) => {
        if (err) onError(err)
      })
    mdns.on('ready', ask)
    this.#timer = setInterval(ask, QUERY_INTERVAL_MS)
    this.#timer.unref()
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    clearTimeout(this.#late)
    const mdns = this.#mdns
    this.#mdns = undefined
    if (mdns !== undefined) await new Promise<void>((resolve) => mdns.destroy(() => resolve()))
  }

  #answer(query: multicastDns.QueryPacket): void {
    if (this.#late !== undefined || !query.questions?.some(({ name }) => name === SERVICE)) return
    const waitMs = this.#answeredMs + ANSWER_INTERVAL_MS - performance.now()
    if (waitMs <= 0) {
      this.#tell()
      return
    }
    this.#late = setTimeout(() => {
      this.#late = undefined
      this.#tell()
    }, waitMs)
    this.#late.unref()
  }

  #tell(): void {
    this.#answeredMs = performance.now()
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
    // Anybody may answer, so that only IP addresses are accepted. Names would be kept for ever, and would replace the
    // IP addresses in the peerstore file.
    const others = found.filter((address) => /^\/ip[46]\/.*\/p2p\//.test(address) && !address.endsWith(this.#deps.self))
    // Loopback addresses are only used if the peer has no other address: they may be those of another machine.
    if (others.length > 0) this.#deps.onPeer(withoutLoopback(others))
  }
}

/**
 * The system sends multicast over its default route. If there is none, nothing is sent, and the first network interface
 * must be chosen here. To find out, a UDP socket is connected, which sends nothing.
 */
function openLocalNetwork(): multicastDns.MulticastDNS {
  const socket = createSocket({ type: 'udp4', reuseAddr: true })
  const mdns = multicastDns({ socket })
  // The library has chosen an interface just before this event.
  mdns.on('networkInterface', () => {
    const probe = createSocket('udp4')
    probe.connect(MDNS_PORT, MDNS_GROUP, (err?: Error) => {
      probe.close()
      const card = Object.values(networkInterfaces())
        .flat()
        .find((each) => each?.family === 'IPv4' && !each.internal)
      if (err && card !== undefined) socket.setMulticastInterface(card.address)
    })
  })
  return mdns
}

const fits = (text: string): boolean => Buffer.byteLength(text) <= TXT_BYTES_MAX
