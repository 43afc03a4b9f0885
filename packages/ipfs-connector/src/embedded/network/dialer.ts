import { type Clock, errorText } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { Connection, PeerId } from '@libp2p/interface'
import { CODE_P2P, multiaddr } from '@multiformats/multiaddr'
import type { Host } from '../exchange.ts'
import { type AddressGuard, isPublicIp } from './address-guard.ts'
import { relayOf } from './addresses.ts'
import { DialQueue } from './dial-queue.ts'
import { Undialable } from './router.ts'

const DIAL_TIMEOUT_MS = 15_000
/** A node has two dialers. Together they stay below libp2p's 100 dials, so that members never wait for strangers. */
const MAX_DIALS = 40
/** The relays that are tried for one node. Kubo has two. */
const MAX_RELAYS = 3

/** Dials by address only. A dial by peer ID would use whatever addresses the node has claimed through identify. */
export class Dialer {
  readonly #libp2p: Host
  readonly #guard: AddressGuard
  readonly #clock: Clock
  readonly #dials = new DialQueue(MAX_DIALS)

  constructor(libp2p: Host, guard: AddressGuard, clock: Clock) {
    this.#libp2p = libp2p
    this.#guard = guard
    this.#clock = clock
  }

  async dialConfigured(address: string, signal?: AbortSignal): Promise<Connection> {
    const last = multiaddr(address.trim()).getComponents().at(-1)
    return await this.#connect(last?.code === CODE_P2P ? last.value : undefined, [address.trim()], signal)
  }

  /** Dials of a lower `rank` go first. */
  async dialStranger(id: PeerId, addresses: readonly string[], outer?: AbortSignal, rank = 0): Promise<Connection> {
    const open = this.#libp2p.getConnections(id).find(({ status, limits }) => status === 'open' && !limits)
    if (open !== undefined) return open
    return await this.#dials.run(rank, outer, async (signal) => {
      const checked = await this.#timed(signal, () => this.#guard.dialable(`${id}`, addresses))
      return await this.#connect(`${id}`, checked, signal)
    })
  }

  /** Tries the direct addresses, and then one relay after another. */
  async #connect(id: string | undefined, addresses: readonly string[], signal?: AbortSignal): Promise<Connection> {
    const direct = addresses.filter((address) => relayOf(multiaddr(address)) === undefined)
    const relayed = addresses.flatMap((address) => relayOf(multiaddr(address)) ?? [])
    if (id === undefined || relayed.length === 0) return await this.#dial(addresses, signal)
    const errors: unknown[] = []
    const failed = (err: unknown) => {
      signal?.throwIfAborted()
      errors.push(err)
      return undefined
    }
    const dialed = direct.length > 0 ? await this.#dial(direct, signal).catch(failed) : undefined
    if (dialed !== undefined) return dialed
    const { relays } = this.#libp2p.services.internals
    for (const [relayId, group] of [...Map.groupBy(relayed, (relay) => relay.id)].slice(0, MAX_RELAYS)) {
      try {
        const relayAddresses = group.map(({ address }) => address)
        const relay = await this.#dial(relayAddresses, signal)
        // Even a configured node chooses the addresses for hole punching itself.
        const connection = await relays.dialThrough(relay, id, { allows: isPublicIp, signal })
        if (connection !== undefined) return connection
      } catch (err) {
        failed(
          new Error(`through the relay ${relayId}: ${errorText(err instanceof AggregateError ? err.errors[0] : err)}`),
        )
        continue
      }
      // The node has answered, so another relay would change nothing.
      throw new Undialable('relay-only')
    }
    throw new AggregateError(errors, 'neither a direct dial nor a relay has reached the node')
  }

  #dial(addresses: readonly string[], signal?: AbortSignal): Promise<Connection> {
    const targets = addresses.map((address) => multiaddr(address))
    return this.#timed(signal, (options) => this.#libp2p.dial(targets, options))
  }

  #timed<T>(signal: AbortSignal | undefined, call: (options: { signal: AbortSignal }) => Promise<T>): Promise<T> {
    return within(this.#clock, DIAL_TIMEOUT_MS, signal ? { signal } : {}, call)
  }
}
