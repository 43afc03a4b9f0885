import {
  type Clock,
  errorText,
  type IpfsId,
  type Logger,
  type Monitor,
  type MultiaddrText,
  type PeerId,
  type PingValue,
} from '@cluster/interface'
import { isIpfsUnreachable } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { SpaceReport } from '@cluster/replica'
import { within } from '@cluster/runtime'
import type { LinksReport } from './links-report.ts'

/** This peer's names and addresses, which are included in every status. */
export interface Identity {
  peername: string
  ipfsId: PeerId | undefined
  ipfsAddresses: readonly MultiaddrText[]
}

/**
 * Timeout for the IPFS ID request. It is shorter than the RPC timeout, so that this peer can still reply to a remote
 * caller when IPFS hangs.
 */
const TIMEOUT_MS = 10_000
/** Cache TTL for the IPFS ID, which is the slowest part of `GET /id`. Errors are not cached. */
const CACHE_TTL_MS = 1_000

/**
 * This peer's name and the last known identity of its IPFS node. `current` never waits for IPFS, because pings must
 * still be sent when IPFS hangs.
 */
export class OwnIdentity {
  readonly #peername: string
  readonly #ipfs: Pick<IpfsPort, 'id'>
  readonly #clock: Clock
  readonly #logger: Logger
  #ipfsId: PeerId | undefined
  #ipfsAddresses: readonly MultiaddrText[] = []
  #failed = false
  #request: Promise<IpfsId> | undefined
  #freshUntil = Number.NEGATIVE_INFINITY

  constructor(peername: string, ipfs: Pick<IpfsPort, 'id'>, clock: Clock, logger: Logger) {
    this.#peername = peername
    this.#ipfs = ipfs
    this.#clock = clock
    this.#logger = logger
  }

  get current(): Identity {
    return { peername: this.#peername, ipfsId: this.#ipfsId, ipfsAddresses: this.#ipfsAddresses }
  }

  /**
   * Returns the ID and addresses of the IPFS node. The result is cached for up to `CACHE_TTL_MS`, and concurrent
   * callers share one request. Never rejects.
   */
  ipfsIdentity(): Promise<IpfsId> {
    if (this.#request === undefined || this.#clock.monotonic() >= this.#freshUntil) {
      // Callers share this request until it settles.
      this.#freshUntil = Number.POSITIVE_INFINITY
      this.#request = this.#call()
    }
    return this.#request
  }

  async #call(): Promise<IpfsId> {
    try {
      const reply = await within(this.#clock, TIMEOUT_MS, {}, (options) => this.#ipfs.id(options))
      this.#freshUntil = this.#clock.monotonic() + (reply.error === '' ? CACHE_TTL_MS : 0)
      return reply
    } catch (err) {
      this.#freshUntil = Number.NEGATIVE_INFINITY
      return { id: undefined, addresses: [], error: errorText(err) }
    }
  }

  /** Queries IPFS again, keeping the previous value on failure. Never throws. */
  async refresh(signal?: AbortSignal): Promise<void> {
    try {
      const call = (options: { signal: AbortSignal }) => this.#ipfs.id(options)
      const { id, addresses, error } = await within(this.#clock, TIMEOUT_MS, signal ? { signal } : {}, call)
      if (error !== '') throw new Error(error)
      this.#ipfsId = id
      const reachable = addresses.filter(isPublicAddress)
      // If IPFS only listens on loopback, peers on the same machine can still reach it there.
      this.#ipfsAddresses = reachable.length > 0 ? reachable : addresses
      this.#failed = false
    } catch (err) {
      if (this.#failed || signal?.aborted || isIpfsUnreachable(err)) return
      this.#failed = true
      this.#logger.warn('cannot get the id of IPFS', { err })
    }
  }
}

/** Whether other machines may reach this address: DNS names and IP addresses, but not loopback and link-local ones. */
const isPublicAddress = (address: MultiaddrText): boolean => {
  const [, protocol = '', host = ''] = address.split('/')
  if (protocol.startsWith('dns')) return true
  if (protocol === 'ip4') return !/^(0\.0\.0\.0$|127\.|169\.254\.|2(2[4-9]|[3-5]\d)\.)/.test(host)
  return protocol === 'ip6' && !/^(::1?$|fe[89ab]|ff)/i.test(host)
}

export const encodePing = (
  { peername, ipfsId, ipfsAddresses }: Identity,
  {
    leavesToOthers,
    upkeep,
    isInSync,
    isRelayed,
    isEmbedded,
    pinsCompleted,
    space,
    links,
    ttlMs,
  }: Pick<PingValue, 'leavesToOthers' | 'upkeep' | 'isInSync' | 'isRelayed' | 'isEmbedded' | 'pinsCompleted'> & {
    space?: SpaceReport | undefined
    links?: LinksReport
    /** An unusual TTL, which other peers could otherwise take for a wrong clock. */
    ttlMs?: number | undefined
  },
): string =>
  JSON.stringify({
    ...(peername !== '' && { peer_name: peername }),
    ipfs_id: ipfsId,
    ...(ipfsAddresses.length > 0 && { ipfs_addresses: ipfsAddresses }),
    ...(leavesToOthers.length > 0 && { leaves_to_others: leavesToOthers }),
    ...(upkeep.length > 0 && { upkeep }),
    ...(isInSync && { in_sync: true }),
    ...(isRelayed && { relayed: true }),
    ...(isEmbedded && { embedded: true }),
    pins_completed: pinsCompleted,
    space,
    links,
    ttl_ms: ttlMs,
  })

/** Decodes another peer's ping. Invalid fields are left empty. */
export const decodePing = (value: string | undefined): PingValue => {
  const fields: Record<string, unknown> = {}
  try {
    Object.assign(fields, JSON.parse(value ?? '{}'))
  } catch {
    // A malformed value from another peer is not an error: all fields stay empty.
  }
  const { peer_name: name, ipfs_id: id, ipfs_addresses: addresses, leaves_to_others: left, upkeep } = fields
  return {
    peerName: typeof name === 'string' ? name : '',
    ipfsId: typeof id === 'string' && id !== '' ? id : undefined,
    ipfsAddresses: stringsOf(addresses),
    leavesToOthers: stringsOf(left),
    upkeep: Array.isArray(upkeep) ? upkeep : [],
    ...(fields.in_sync === true && { isInSync: true }),
    ...(fields.relayed === true && { isRelayed: true }),
    ...(fields.embedded === true && { isEmbedded: true }),
    ...(typeof fields.pins_completed === 'number' && { pinsCompleted: fields.pins_completed }),
  }
}

export const hasEmbeddedNode = (monitor: Pick<Monitor, 'latestOf'>, peer: PeerId): boolean =>
  decodePing(monitor.latestOf('ping', peer)?.value).isEmbedded === true

const stringsOf = (value: unknown): readonly string[] =>
  Array.isArray(value) ? value.filter((item) => typeof item === 'string') : []
