import {
  type Clock,
  errorText,
  type IpfsConnector,
  type IpfsId,
  type Logger,
  type MultiaddrText,
  type PeerId,
  type PingValue,
} from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { SpaceReport } from '../capacity/space-report.ts'
import { isIpfsAway } from '../ipfs-away.ts'
import type { Identity } from '../tracker/listing.ts'

/** Milliseconds to wait for the id of IPFS. A peer that asks for it waits longer. */
const LIMIT_MS = 10_000
/** An answer of IPFS is used for so many milliseconds: it takes longer than the rest of `GET /id`. An error is not kept. */
const FRESH_MS = 1_000

/**
 * The name of this peer, and what was last known of its IPFS. Reading `current` never waits for IPFS: if IPFS hangs,
 * the pings of this peer still have to be sent.
 */
export class OwnIdentity {
  readonly #peername: string
  readonly #ipfs: Pick<IpfsConnector, 'id'>
  readonly #clock: Clock
  readonly #logger: Logger
  #ipfsId: PeerId | undefined
  #ipfsAddresses: readonly MultiaddrText[] = []
  #failed = false
  #asking: Promise<IpfsId> | undefined
  #freshUntil = Number.NEGATIVE_INFINITY

  constructor(peername: string, ipfs: Pick<IpfsConnector, 'id'>, clock: Clock, logger: Logger) {
    this.#peername = peername
    this.#ipfs = ipfs
    this.#clock = clock
    this.#logger = logger
  }

  get current(): Identity {
    return { peername: this.#peername, ipfsId: this.#ipfsId, ipfsAddresses: this.#ipfsAddresses }
  }

  /** The id and addresses of IPFS, at most `FRESH_MS` old. Several callers share one call. Never rejects. */
  askIpfs(): Promise<IpfsId> {
    if (this.#asking === undefined || this.#clock.monotonic() >= this.#freshUntil) {
      // All callers share this call until it has ended.
      this.#freshUntil = Number.POSITIVE_INFINITY
      this.#asking = this.#ask()
    }
    return this.#asking
  }

  async #ask(): Promise<IpfsId> {
    try {
      const answer = await within(this.#clock, LIMIT_MS, {}, (options) => this.#ipfs.id(options))
      this.#freshUntil = this.#clock.monotonic() + (answer.error === '' ? FRESH_MS : 0)
      return answer
    } catch (err) {
      this.#freshUntil = Number.NEGATIVE_INFINITY
      return { id: undefined, addresses: [], error: errorText(err) }
    }
  }

  /** Asks IPFS again. If that fails, the last answer stays. Never throws. */
  async refresh(signal?: AbortSignal): Promise<void> {
    try {
      const ask = (options: { signal: AbortSignal }) => this.#ipfs.id(options)
      const { id, addresses, error } = await within(this.#clock, LIMIT_MS, signal ? { signal } : {}, ask)
      if (error !== '') throw new Error(error)
      this.#ipfsId = id
      const reachable = addresses.filter(isPublicAddress)
      // If IPFS only listens on loopback, peers on the same machine can still reach it there.
      this.#ipfsAddresses = reachable.length > 0 ? reachable : addresses
      this.#failed = false
    } catch (err) {
      if (this.#failed || signal?.aborted || isIpfsAway(err)) return
      this.#failed = true
      this.#logger.warn('cannot get the id of IPFS', { err })
    }
  }
}

/** Whether other machines may reach this address: DNS names and IP addresses, but not loopback and link-local ones. */
export const isPublicAddress = (address: MultiaddrText): boolean => {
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
    space,
  }: Pick<PingValue, 'leavesToOthers' | 'upkeep' | 'isInSync'> & { space?: SpaceReport | undefined },
): string =>
  JSON.stringify({
    ...(peername !== '' && { peer_name: peername }),
    ...(ipfsId !== undefined && { ipfs_id: ipfsId }),
    ...(ipfsAddresses.length > 0 && { ipfs_addresses: ipfsAddresses }),
    ...(leavesToOthers.length > 0 && { leaves_to_others: leavesToOthers }),
    ...(upkeep.length > 0 && { upkeep }),
    ...(isInSync && { in_sync: true }),
    space,
  })

/** Reads the ping of another peer. Fields that are wrong are empty. */
export const decodePing = (value: string | undefined): PingValue => {
  const fields: Record<string, unknown> = {}
  try {
    Object.assign(fields, JSON.parse(value ?? '{}'))
  } catch {
    // The value comes from another peer. If it is not valid, only its fields stay empty.
  }
  const { peer_name: name, ipfs_id: id, ipfs_addresses: addresses, leaves_to_others: left, upkeep } = fields
  return {
    peerName: typeof name === 'string' ? name : '',
    ipfsId: typeof id === 'string' && id !== '' ? id : undefined,
    ipfsAddresses: textsOf(addresses),
    leavesToOthers: textsOf(left),
    upkeep: Array.isArray(upkeep) ? upkeep : [],
    ...(fields.in_sync === true && { isInSync: true }),
  }
}

const textsOf = (value: unknown): readonly string[] =>
  Array.isArray(value) ? value.filter((item) => typeof item === 'string') : []
