import {
  type AbortOptions,
  type CidText,
  type Clock,
  isClusterError,
  isOneOf,
  type Logger,
  type PeerId,
  type Pin,
} from '@cluster/interface'
import { sizeFromRoot } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { SIZES_PER_CALL } from '@cluster/peer-kit/rpc'
import { Batches, within } from '@cluster/runtime'
import type { StoredSize } from './size-store.ts'

const RPC_TIMEOUT_MS = 2_000
const SKIP_UNREACHABLE_MS = 15_000
/**
 * How long to stop querying a peer that does not support the RPC for pin sizes, such as a Go peer. The peer is then
 * tried again, since it may have been upgraded.
 */
const SKIP_REFUSING_MS = 600_000
const ROOT_TIMEOUT_MS = 500

export interface SizeSourcesDeps {
  ipfs: Pick<IpfsPort, 'blockGet' | 'readBack'>
  remote: Pick<RemotePeers, 'pinSizes'>
  clock: Clock
  logger: Logger
}

/** The ways to look up a size. Each returns undefined on failure, and throws only when aborted. */
export class SizeSources {
  readonly #deps: SizeSourcesDeps
  readonly #batches = new Map<PeerId, Batches<CidText, StoredSize | undefined>>()
  readonly #skippedUntil = new Map<PeerId, number>()

  constructor(deps: SizeSourcesDeps) {
    this.#deps = deps
  }

  /** Computes the size from the root block, if that block is stored locally. */
  async fromRoot(cid: CidText, depth: number, options: AbortOptions): Promise<number | undefined> {
    const { ipfs, clock } = this.#deps
    try {
      const root = await within(clock, ROOT_TIMEOUT_MS, options, (to) => ipfs.blockGet(cid, { ...to, isOffline: true }))
      return sizeFromRoot(cid, depth, root)
    } catch (err) {
      return this.#failed(err, cid, options)
    }
  }

  /** Computes the size by reading all blocks of the local replica. */
  async fromReplica(pin: Pin, options: AbortOptions): Promise<number | undefined> {
    try {
      const read = await this.#deps.ipfs.readBack(pin, { ...options, isWhole: true })
      return read.bad === 0 && read.notChecked === undefined ? read.bytes : undefined
    } catch (err) {
      return this.#failed(err, pin.cid, options)
    }
  }

  /** Whether `peer` may be asked for pin sizes. Returns false for a while after a call to it has failed. */
  mayQuery(peer: PeerId): boolean {
    return (this.#skippedUntil.get(peer) ?? Number.NEGATIVE_INFINITY) <= this.#deps.clock.monotonic()
  }

  /** Requests a pin's size from another peer. Calls in the same event-loop iteration share one request. */
  async fromPeer(peer: PeerId, cid: CidText, depth: number, options: AbortOptions): Promise<number | undefined> {
    const batches = this.#batches.get(peer) ?? this.#batchesFor(peer)
    const size = await batches.call(cid, options)
    return size?.depth === depth ? size.bytes : undefined
  }

  #batchesFor(peer: PeerId): Batches<CidText, StoredSize | undefined> {
    const { remote, clock, logger } = this.#deps
    const batches = new Batches<CidText, StoredSize | undefined>(SIZES_PER_CALL, async (calls, options) => {
      const cids = calls.map(({ arg }) => arg)
      const sizes = await within(clock, RPC_TIMEOUT_MS, options, (to) => remote.pinSizes(peer, cids, to)).catch(
        (err: unknown) => {
          options.signal.throwIfAborted()
          const isRefused = isOneOf(err, ['RPC_FAILED', 'RPC_NOT_AUTHORIZED'])
          this.#skippedUntil.set(peer, clock.monotonic() + (isRefused ? SKIP_REFUSING_MS : SKIP_UNREACHABLE_MS))
          logger.debug('cannot get pin sizes from a peer', { peer, err })
        },
      )
      for (const [i, call] of calls.entries()) call.resolve(sizes?.[i] ?? undefined)
    })
    this.#batches.set(peer, batches)
    return batches
  }

  #failed(err: unknown, cid: CidText, { signal }: AbortOptions): undefined {
    signal?.throwIfAborted()
    if (!isClusterError(err, 'CONTENT_NOT_HERE')) this.#deps.logger.debug('cannot read the size of a pin', { cid, err })
  }
}
