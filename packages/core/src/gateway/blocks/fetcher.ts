import { hasKnownHash, isIntact } from '@cluster/connector-kit'
import { type AbortOptions, type Clock, ClusterError, isAllocatedTo, type PeerId, type Pin } from '@cluster/interface'
import { nearestFirst, within } from '@cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Capacity } from '../../capacity/capacity.ts'
import type { ConsensusPolicy } from '../../common/consensus-policy.ts'
import { type BlockFromDeps, blockFrom } from '../../rpc/block-from.ts'
import { lacksMethod } from '../../rpc/lacks-method.ts'
import { pinnedHere } from '../../tracker/pinned-here.ts'
import { ExpiringSet } from './expiring-set.ts'
import { firstResult, HEDGE_MS } from './hedge.ts'
import { lru } from './lru.ts'
import { Semaphore } from './semaphore.ts'

const HOLDER_TIMEOUT_MS = 15_000
/** For a peer that the pin is not allocated to. It has the block only during a move or an upload. */
const OTHER_TIMEOUT_MS = 2_000
/** A peer that returns other blocks is busy rather than stuck, and gets this long. Hedging would add to the load. */
const BUSY_HEDGE_MS = 2_000
const SLOW_TTL_MS = 10_000
const REFUSAL_TTL_MS = 60_000
/**
 * Limits the bytes that are expected from one peer at a time, since raft's heartbeats queue behind them on the same
 * connection. A call counts as at least `CALL_BYTES_MIN`, so the gateway takes at most 32 of the RPC's 256 slots.
 */
const REMOTE_BYTES_MAX = 4 << 20
const LOCAL_BYTES_MAX = 16 << 20
const CALL_BYTES_MIN = 128 << 10
const IPFS_CONCURRENCY = 32
const REMEMBERED_MAX = 4_096

export interface FetcherDeps extends BlockFromDeps {
  readonly members: () => readonly PeerId[]
  readonly isConnected: (peer: PeerId) => boolean
  readonly policy: Pick<ConsensusPolicy, 'distrusts'>
  readonly capacity: Pick<Capacity, 'forDownload'>
  readonly clock: Clock
}

interface Link {
  readonly slots: Semaphore
  repliedAt: number
}

/** Reads the blocks of pins from the peers that hold them, and stores none. */
export class Fetcher {
  readonly #deps: FetcherDeps
  readonly #onLocalMiss: (pin: Pin, cid: CID) => void
  readonly #links = lru<Link>(REMEMBERED_MAX)
  /** For each pin, the peer that had its last block, and the likely size of the next. */
  readonly #last = lru<{ readonly peer: PeerId; readonly bytes: number }>(REMEMBERED_MAX)
  readonly #slow: ExpiringSet
  /** Go peers, and in crdt mode the peers that do not trust this one. */
  readonly #refusing: ExpiringSet
  readonly #ipfsSlots = new Semaphore('gateway fetch', IPFS_CONCURRENCY)

  constructor(deps: FetcherDeps, onLocalMiss: (pin: Pin, cid: CID) => void) {
    this.#deps = deps
    this.#onLocalMiss = onLocalMiss
    this.#slow = new ExpiringSet(deps.clock, SLOW_TTL_MS)
    this.#refusing = new ExpiringSet(deps.clock, REFUSAL_TTL_MS)
  }

  /** Returns a verified block. Throws CONTENT_UNAVAILABLE. */
  async fetch(pin: Pin, cid: CID, isLocal: boolean): Promise<Uint8Array> {
    const { self, clock } = this.#deps
    const peers = isLocal ? [self] : this.#candidates(pin, cid)
    let why = isLocal ? 'this peer does not have the block' : 'no peer has the block'
    const call = (peer: PeerId, signal: AbortSignal) =>
      this.#ask(peer, pin, cid, signal).catch((err: unknown) => {
        if (signal.aborted) return undefined
        if (lacksMethod(err)) this.#refusing.add(peer)
        else this.#slow.add(peer)
        // The cause stays out of the message, which strangers read.
        if (isAllocatedTo(pin, peer)) why = 'a peer that may have the block does not respond'
        return undefined
      })
    const asked = peers.filter((peer) => !this.#refusing.has(peer))
    const data = await firstResult(asked, { clock, call, isOverdue: this.#isOverdue })
    if (data !== undefined) return data
    if (peers.some((peer) => this.#refusing.has(peer) && isAllocatedTo(pin, peer))) return this.#throughIpfs(cid)
    throw new ClusterError('CONTENT_UNAVAILABLE', { cid: cid.toString(), why })
  }

  /** The likeliest peers first. A meta pin has no allocations, so any member may hold a block of sharded content. */
  #candidates(pin: Pin, cid: CID): readonly PeerId[] {
    const { self, members, isConnected, policy } = this.#deps
    const last = this.#last.get(pin.cid)?.peer
    const all = new Set([
      ...(pinnedHere(pin, self) ? [self] : []),
      ...(last === undefined ? [] : [last]),
      ...nearestFirst(pin.allocations, self),
      self,
      ...members(),
    ])
    const isSlow = (peer: PeerId) => this.#slow.has(peer) || (peer !== self && !isConnected(peer))
    const { fast = [], slow = [] } = Object.groupBy(all, (peer) => (isSlow(peer) ? 'slow' : 'fast'))
    return [...fast, ...slow].filter((peer) => peer === self || hasKnownHash(cid) || !policy.distrusts(peer))
  }

  async #ask(peer: PeerId, pin: Pin, cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { self, clock } = this.#deps
    const link = this.#linkTo(peer)
    const expected = Math.max(CALL_BYTES_MIN, this.#last.get(pin.cid)?.bytes ?? 0)
    const read = (to: AbortOptions) => link.slots.run(expected, () => blockFrom(this.#deps, peer, cid, to), to.signal)
    const data = await within(clock, isAllocatedTo(pin, peer) ? HOLDER_TIMEOUT_MS : OTHER_TIMEOUT_MS, { signal }, read)
    link.repliedAt = clock.monotonic()
    // One small block between the chunks of a file lowers the estimate only by half.
    if (data !== undefined) this.#last.set(pin.cid, { peer, bytes: Math.max(data.length, Math.floor(expected / 2)) })
    else if (peer === self) this.#onLocalMiss(pin, cid)
    return data
  }

  readonly #isOverdue = (peer: PeerId, elapsedMs: number): boolean => {
    const isBusy = this.#deps.clock.monotonic() - this.#linkTo(peer).repliedAt < HEDGE_MS
    if (isBusy && elapsedMs < BUSY_HEDGE_MS) return false
    this.#slow.add(peer)
    return true
  }

  #linkTo(peer: PeerId): Link {
    const known = this.#links.get(peer)
    if (known !== undefined) return known
    const slots = new Semaphore('gateway read', peer === this.#deps.self ? LOCAL_BYTES_MAX : REMOTE_BYTES_MAX)
    const link = { slots, repliedAt: Number.NEGATIVE_INFINITY }
    this.#links.set(peer, link)
    return link
  }

  /** The last resort: a holder that refuses the call still has an IPFS node. This peer's node then stores the block. */
  async #throughIpfs(cid: CID): Promise<Uint8Array> {
    const { capacity, clock } = this.#deps
    const read = async (to: AbortOptions) => (await capacity.forDownload(to)).blockGet(cid.toString(), to)
    const unavailable = (why: string, cause?: unknown) =>
      new ClusterError('CONTENT_UNAVAILABLE', { cid: cid.toString(), why }, { cause })
    const data = await within(clock, HOLDER_TIMEOUT_MS, {}, (to) =>
      this.#ipfsSlots.run(1, () => read(to), to.signal),
    ).catch((cause: unknown) => {
      throw unavailable('IPFS could not fetch the block from its holders', cause)
    })
    if (!isIntact(cid, data)) throw unavailable("this peer's copy of the block is corrupt")
    return data
  }
}
