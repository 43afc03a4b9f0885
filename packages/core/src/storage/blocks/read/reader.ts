import { hasKnownHash, isIntact } from '@cluster/connector-kit'
import {
  type AbortOptions,
  type CidText,
  type Clock,
  ClusterError,
  isAllocatedTo,
  isClusterError,
  type PeerId,
  type Pin,
  type ReplicaSource,
} from '@cluster/interface'
import { isIdentity, parseCid } from '@cluster/interface/forms'
import { Deadline, nearestFirst, unlessAborted } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import { type Demand, ReadBudget } from '@cluster/runtime/read-budget'
import type { CID } from 'multiformats/cid'
import type { ConsensusPolicy } from '../../../common/consensus-policy.ts'
import { ExpiringSet } from '../../../common/expiring-set.ts'
import type { IpfsPort } from '../../../common/ipfs/index.ts'
import { pinnedHere } from '../../../common/pinned-here.ts'
import { type BlockFromDeps, blockFrom } from '../../../common/rpc/block-from.ts'
import { firstResult, HEDGE_MS } from './hedge.ts'
import { Link, type Window } from './link.ts'

const HOLDER_TIMEOUT_MS = 15_000
/** For a peer that the pin is not allocated to. It has the block only during a move or an upload. */
const OTHER_TIMEOUT_MS = 2_000
/** IPFS would search forever for a block that no node has. */
const NETWORK_TIMEOUT_MS = 30_000
/** After a block that only IPFS has found, this many go to IPFS first, so that not each is asked of every member. */
const NETWORK_BLOCKS = 64
/** A peer that returns other blocks is busy rather than stuck, and gets this long. Hedging would add to the load. */
const BUSY_HEDGE_MS = 2_000
const SLOW_TTL_MS = 10_000
const REFUSAL_TTL_MS = 60_000
/**
 * Raft's heartbeats queue behind the blocks on a peer's connection. A call counts as at least `CALL_BYTES_MIN`, so
 * reads take at most 32 of the RPC's 256 slots.
 */
const REMOTE_WINDOW: Window = { min: 512 << 10, max: 4 << 20 }
const LOCAL_WINDOW: Window = { min: 16 << 20, max: 16 << 20 }
const IPFS_WINDOW: Window = { min: 4 << 20, max: 4 << 20 }
const CALL_BYTES_MIN = 128 << 10
const REMEMBERED_MAX = 4_096
/** With these errors, IPFS has not searched for the block. */
const NOT_SEARCHED = ['PEER_FULL', 'BUSY', 'IPFS_UNREACHABLE'] as const

export interface BlockReaderDeps extends BlockFromDeps {
  readonly members: () => readonly PeerId[]
  readonly isConnected: (peer: PeerId) => boolean
  readonly policy: Pick<ConsensusPolicy, 'distrusts'>
  readonly ipfs: Pick<IpfsPort, 'blockGet' | 'sourceCount'>
  /** Has IPFS fetch a block, which it then stores. Throws PEER_FULL. */
  readonly fetchBlock: (cid: CidText, options: AbortOptions) => Promise<Uint8Array>
  readonly clock: Clock
}

/**
 * Where blocks may come from.
 *
 * - `local`: this peer's disk.
 * - `others`: the disks of the other members.
 * - `cluster`: the disks of all members, through IPFS for those that cannot be asked.
 * - `network`: also any node that IPFS finds.
 */
type Reach = 'local' | 'others' | 'cluster' | 'network'

/**
 * Returns a verified block, or undefined if every peer that may hold it has answered that it does not. IPFS answers for
 * the peers that cannot be asked. Throws CONTENT_UNAVAILABLE if a peer has not answered, and with the reach `network`
 * the errors of IPFS.
 */
type ReadBlock = (cid: CID, demand?: Demand) => Promise<Uint8Array | undefined>

/**
 * With `isSkippable`, the caller can go on without the block. The read then throws CONTENT_UNAVAILABLE if a holder has
 * answered that it lacks the block, and no other source returns it. Any other error is an outage.
 */
type SearchBlock = (cid: CID, demand?: Demand, isSkippable?: boolean) => Promise<Uint8Array>

/** What the possible holders of a block have answered, if no peer has returned it. */
interface Miss {
  /** Those that have not said that they lack it. */
  readonly unanswered: readonly PeerId[]
  readonly hasAnswer: boolean
}

/** IPFS has returned a block that does not match its CID. */
class CorruptBlockError extends Error {}

interface LocalMiss {
  readonly cid: CidText
  readonly pin: CidText | undefined
}

/** The peer that had the last block of a DAG, and the likely size of the next. */
interface Hint {
  peer: PeerId | undefined
  bytes: number
}

/** The state of the reads of one DAG. */
interface Session {
  readonly reach: Reach
  readonly pin: Pin | undefined
  readonly hint: Hint
  /** The peers that are not asked. */
  readonly skipped: Pick<ExpiringSet, 'has' | 'add'>
  /** The number of blocks for which IPFS is asked first. */
  networkBlocks: number
  /** Set once IPFS has searched in vain for a skippable block. The next ones must not take a timeout each. */
  hasGivenUp: boolean
  /** The peers that have timed out since then, or during a repair. They are not asked either. */
  readonly silent: Set<PeerId>
}

/**
 * Reads blocks from whichever peer has an intact copy. It stores none, except for those that only IPFS can fetch. Who
 * may read a block is the caller's decision.
 */
export class BlockReader {
  /** The memory of all downloads from this peer. */
  readonly budget: ReadBudget
  readonly #deps: BlockReaderDeps
  readonly #links = lru<Link>(REMEMBERED_MAX)
  readonly #ipfsLink: Link
  readonly #hints = lru<Hint>(REMEMBERED_MAX)
  readonly #slow: ExpiringSet
  /** Go peers, and in crdt mode the peers that do not trust this one. */
  readonly #refusing: ExpiringSet
  #onLocalMiss: (miss: LocalMiss) => void = () => {}

  constructor(deps: BlockReaderDeps) {
    this.budget = new ReadBudget(deps.clock)
    this.#deps = deps
    this.#ipfsLink = new Link(deps.clock, IPFS_WINDOW)
    this.#slow = new ExpiringSet(deps.clock, SLOW_TTL_MS)
    this.#refusing = new ExpiringSet(deps.clock, REFUSAL_TTL_MS)
  }

  /** Sets the listener for the blocks of which this peer has no intact copy, whether or not it should have one. */
  onLocalMiss(listener: (miss: LocalMiss) => void): void {
    this.#onLocalMiss = listener
  }

  /** Returns a reader for the blocks of one DAG. Without its pin, any member may hold them. */
  open(reach: 'network', pin?: Pin): SearchBlock
  open(reach: Reach, pin?: Pin): ReadBlock
  open(reach: Reach, pin?: Pin): ReadBlock {
    const hint = (pin && this.#hints.get(pin.cid)) ?? { peer: undefined, bytes: CALL_BYTES_MIN }
    if (pin !== undefined) this.#hints.set(pin.cid, hint)
    // A repair has no other source, so each attempt tries every peer again.
    const skipped = reach === 'others' ? new Set<PeerId>() : this.#refusing
    const session: Session = { reach, pin, hint, skipped, networkBlocks: 0, hasGivenUp: false, silent: new Set() }
    return async (cid, demand = {}, isSkippable = false) => {
      demand.signal?.throwIfAborted()
      if (isIdentity(cid)) return cid.multihash.digest
      return reach === 'network'
        ? this.#fromAnywhere(session, cid, demand, isSkippable)
        : this.#fromCluster(session, cid, demand)
    }
  }

  /** Returns the source from which a connector repairs this peer's replica of a pin. */
  copiesOf(pin: Pin): ReplicaSource {
    const read = this.open('others', pin)
    return async function* (cid, options) {
      const copy = await read(parseCid(cid), options).catch(() => void options.signal.throwIfAborted())
      if (copy !== undefined) yield copy
    }
  }

  async #fromCluster(session: Session, cid: CID, demand: Demand): Promise<Uint8Array | undefined> {
    const found = await this.#fromPeers(session, cid, demand)
    if (found instanceof Uint8Array) return found
    if (found.unanswered.length === 0) return undefined
    const refuses = (peer: PeerId) => this.#refusing.had(peer)
    // A holder that refuses the call still has an IPFS node, and so may a peer that has stopped during an upload.
    const mayFetch = session.pin === undefined || found.unanswered.some(refuses)
    if (session.reach !== 'cluster' || !mayFetch)
      throw unavailable(cid, 'a peer that may have the block does not respond')
    const request = { bytes: CALL_BYTES_MIN, timeoutMs: HOLDER_TIMEOUT_MS, demand, signal: demand.signal }
    try {
      return await this.#ipfsLink.run(request, (to) => this.#throughIpfs(session, cid, to))
    } catch (cause) {
      demand.signal?.throwIfAborted()
      if (found.unanswered.every(refuses) && !NOT_SEARCHED.some((code) => isClusterError(cause, code))) return undefined
      throw unavailable(cid, 'IPFS could not fetch that block from the peers that cannot be asked', cause)
    }
  }

  async #fromAnywhere(session: Session, cid: CID, demand: Demand, isSkippable: boolean): Promise<Uint8Array> {
    const fetched = session.networkBlocks-- > 0 ? this.#fromNetwork(session, cid, demand) : undefined
    const early = await fetched?.catch(() => {
      session.networkBlocks = 0
    })
    const found = early ?? (await this.#fromPeers(session, cid, demand))
    if (found instanceof Uint8Array) return found
    const { unanswered, hasAnswer } = found
    const maySkip = isSkippable && hasAnswer
    // Only IPFS can ask a Go peer.
    if (maySkip && session.hasGivenUp && !unanswered.some((peer) => this.#refusing.had(peer)))
      throw noCopy(cid, unanswered)
    try {
      const data = await (fetched ?? this.#fromNetwork(session, cid, demand, unanswered))
      session.networkBlocks = NETWORK_BLOCKS
      return data
    } catch (err) {
      const isTimeout = isClusterError(err, 'IPFS_NO_PROGRESS')
      if (!maySkip || !(isTimeout || err instanceof CorruptBlockError || isClusterError(err, 'PEER_FULL'))) throw err
      session.hasGivenUp ||= isTimeout
      throw noCopy(cid, unanswered, err)
    }
  }

  /** A search takes no room in a window, where content that nobody has would hold up the rest. */
  async #fromNetwork(
    session: Session,
    cid: CID,
    { signal }: Demand,
    unanswered: readonly PeerId[] = [],
  ): Promise<Uint8Array> {
    const { ipfs, clock } = this.#deps
    const down = unanswered.filter((peer) => !this.#refusing.had(peer))
    const cause = down.length > 0 && {
      why: `the peers that should have it, or their IPFS nodes, do not respond: ${down.join(', ')}`,
    }
    const expired = () =>
      new ClusterError('IPFS_NO_PROGRESS', {
        cid: `${cid}`,
        afterMs: NETWORK_TIMEOUT_MS,
        asked: ipfs.sourceCount(),
        ...cause,
      })
    using deadline = new Deadline(clock, NETWORK_TIMEOUT_MS, { signal, expired })
    return await unlessAborted(this.#throughIpfs(session, cid, { signal: deadline.signal }), deadline.signal)
  }

  async #throughIpfs({ pin }: Session, cid: CID, options: AbortOptions): Promise<Uint8Array> {
    const data = await this.#deps.fetchBlock(cid.toString(), options)
    // Kubo returns a block from its disk without checking it.
    if (isIntact(cid, data)) return data
    this.#onLocalMiss({ cid: cid.toString(), pin: pin?.cid })
    throw new CorruptBlockError(
      `block ${cid} is corrupt on this peer, and no other peer has returned a copy: bring back a peer that has one, or add the content again`,
    )
  }

  async #fromPeers(session: Session, cid: CID, demand: Demand): Promise<Uint8Array | Miss> {
    const { clock } = this.#deps
    const { reach, skipped, silent } = session
    const peers = this.#candidates(session, cid)
    const lacking: PeerId[] = []
    const call = async (peer: PeerId, signal: AbortSignal) => {
      const startedAt = clock.monotonic()
      try {
        const data = await this.#ask(session, peer, cid, demand, signal)
        if (data !== 'unsupported') {
          this.#refusing.delete(peer)
          if (data === undefined) lacking.push(peer)
          return data
        }
        skipped.add(peer)
      } catch (err) {
        if (signal.aborted || isClusterError(err, 'BUSY')) return undefined
        // A repair goes on after a block that nobody has, and must not wait for a dead peer at each.
        const silentMs = Math.min(clock.monotonic() - startedAt, this.#linkTo(peer).silentMs)
        if ((reach === 'others' || session.hasGivenUp) && silentMs >= OTHER_TIMEOUT_MS) silent.add(peer)
      }
      this.#slow.add(peer)
      return undefined
    }
    const asked = peers.filter((peer) => !skipped.has(peer) && !silent.has(peer))
    const data = await firstResult(asked, { clock, call, isOverdue: this.#isOverdue, signal: demand.signal })
    demand.signal?.throwIfAborted()
    if (data !== undefined) return data
    const holders = peers.filter((peer) => this.#mayHold(session, peer))
    const unanswered = holders.filter((peer) => !lacking.includes(peer))
    return { unanswered, hasAnswer: unanswered.length < holders.length }
  }

  /** The likeliest peers first. A meta pin has no allocations, so any member may hold a block of sharded content. */
  #candidates({ reach, pin, hint }: Session, cid: CID): readonly PeerId[] {
    const { self, members, isConnected, policy } = this.#deps
    if (reach === 'local') return [self]
    const all = new Set([
      ...(pin !== undefined && pinnedHere(pin, self) ? [self] : []),
      ...(hint.peer === undefined ? [] : [hint.peer]),
      ...nearestFirst(pin?.allocations ?? [], self),
      self,
      ...members(),
    ])
    if (reach === 'others') all.delete(self)
    const isSlow = (peer: PeerId) => this.#slow.has(peer) || (peer !== self && !isConnected(peer))
    const { fast = [], slow = [] } = Object.groupBy(all, (peer) => (isSlow(peer) ? 'slow' : 'fast'))
    return [...fast, ...slow].filter((peer) => peer === self || hasKnownHash(cid) || !policy.distrusts(peer))
  }

  /** Whether the answer of a peer is worth waiting for. For content without a pin, IPFS is the likelier source. */
  #mayHold({ reach, pin, hint }: Session, peer: PeerId): boolean {
    if (reach === 'others' || peer === hint.peer) return true
    return pin === undefined ? reach !== 'network' : isAllocatedTo(pin, peer)
  }

  async #ask(session: Session, peer: PeerId, cid: CID, demand: Demand, signal: AbortSignal) {
    const { pin, hint } = session
    const timeoutMs = this.#mayHold(session, peer) ? HOLDER_TIMEOUT_MS : OTHER_TIMEOUT_MS
    const request = { bytes: hint.bytes, timeoutMs, demand, signal }
    const data = await this.#linkTo(peer).run(request, (to) => blockFrom(this.#deps, peer, cid, to))
    if (data instanceof Uint8Array) {
      hint.peer = peer
      // One small block between the chunks of a file lowers the estimate only by half.
      hint.bytes = Math.max(CALL_BYTES_MIN, data.length, Math.floor(request.bytes / 2))
    } else if (peer === this.#deps.self) this.#onLocalMiss({ cid: cid.toString(), pin: pin?.cid })
    return data
  }

  readonly #isOverdue = (peer: PeerId, elapsedMs: number): boolean => {
    if (this.#linkTo(peer).silentMs < HEDGE_MS && elapsedMs < BUSY_HEDGE_MS) return false
    this.#slow.add(peer)
    return true
  }

  #linkTo(peer: PeerId): Link {
    const { self, clock } = this.#deps
    const known = this.#links.get(peer)
    if (known !== undefined) return known
    const link = new Link(clock, peer === self ? LOCAL_WINDOW : REMOTE_WINDOW)
    this.#links.set(peer, link)
    return link
  }
}

function noCopy(cid: CID, unanswered: readonly PeerId[], cause?: unknown): ClusterError {
  const others = unanswered.length > 0 ? `, but these may have one and do not respond: ${unanswered.join(', ')}` : ''
  return unavailable(cid, `no reachable peer has an intact copy of this block${others}`, cause)
}

/** The cause stays out of the message, which strangers read. */
const unavailable = (cid: CID, why: string, cause?: unknown) =>
  new ClusterError('CONTENT_UNAVAILABLE', { cid: cid.toString(), why }, { cause })
