import type { Clock } from '@cluster/interface'
import { Semaphore, within } from '@cluster/runtime'
import type { Connection, Libp2p, PeerId } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import type { AddressGuard } from './address-guard.ts'

const DIAL_TIMEOUT_MS = 15_000
/** A node has two dialers. Together they stay below libp2p's 100 dials, so that members never wait for strangers. */
const MAX_DIALS = 40

/** Dials by address only. A dial by peer ID would use whatever addresses the node has claimed through identify. */
export class Dialer {
  readonly #libp2p: Libp2p
  readonly #guard: AddressGuard
  readonly #clock: Clock
  readonly #dials = new Semaphore(MAX_DIALS)

  constructor(libp2p: Libp2p, guard: AddressGuard, clock: Clock) {
    this.#libp2p = libp2p
    this.#guard = guard
    this.#clock = clock
  }

  dialConfigured(address: string, signal?: AbortSignal): Promise<Connection> {
    const dial = (options: { signal: AbortSignal }) => this.#libp2p.dial(multiaddr(address.trim()), options)
    return within(this.#clock, DIAL_TIMEOUT_MS, signal ? { signal } : {}, dial)
  }

  async dialStranger(id: PeerId, addresses: readonly string[], signal?: AbortSignal): Promise<Connection> {
    const open = this.#libp2p.getConnections(id).find(({ status, limits }) => status === 'open' && !limits)
    if (open !== undefined) return open
    const dial = async (options: { signal: AbortSignal }) => {
      const checked = (await this.#guard.dialable(`${id}`, addresses)).map((address) => multiaddr(address))
      return await this.#libp2p.dial(checked, options)
    }
    await this.#dials.acquire(signal)
    return await within(this.#clock, DIAL_TIMEOUT_MS, signal ? { signal } : {}, dial).finally(() =>
      this.#dials.release(),
    )
  }
}
