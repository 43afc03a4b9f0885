import { setMaxListeners } from 'node:events'
import { hasKnownHash, isIntact } from '@cluster/connector-kit'
import {
  type AbortOptions,
  type BlockRun,
  type CidText,
  type Clock,
  ClusterError,
  isAllocatedTo,
  isClusterError,
  type PeerId,
  type Pin,
  type ReadAhead,
  type ReplicaSource,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { ExpiringSet, pinnedHere } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { Deadline, nearestFirst, unlessAborted } from '@cluster/runtime'
import { cidFromBytes, isIdentity, parseCid } from '@cluster/runtime/forms'
import { lru } from '@cluster/runtime/lru'
import { type Demand, ReadBudget } from '@cluster/runtime/read-budget'
import type { CID } from 'multiformats/cid'
import { type BlockFromDeps, blocksFrom } from './block-from.ts'
import { firstResult, HEDGE_MS } from './hedge.ts'
import { Link, type Request, type Window } from './link.ts'

const HOLDER_TIMEOUT_MS = 15_000
/** For a peer that the pin is not allocated to. It has the block only during a move or an upload. */
const OTHER_TIMEOUT_MS = 2_000
/** IPFS would search forever for a block that no node has. */
const NETWORK_TIMEOUT_MS = 30_000
/** After a block that only IPFS has found, this many go to IPFS first, so that not each is asked of every member. */
const NETWORK_BLOCKS = 64
/** A run takes longer than one block, and costs more to ask for twice. */
const RUN_HEDGE_MS = 1_000
/** A pin asks at most this many members that are not known to hold it. */
const GUESSED_MAX = 4
const SLOW_TTL_MS = 10_000
const REFUSAL_TTL_MS = 60_000
const REMOTE_WINDOW: Window = { min: 512 << 10, max: 4 << 20 }
const LOCAL_WINDOW: Window = { min: 16 << 20, max: 16 << 20 }
const IPFS_WINDOW: Window = { min: 4 << 20, max: 4 << 20 }
const REMEMBERED_MAX = 4_096
/** With these errors, IPFS has not searched for the block. */
const NOT_SEARCHED = ['PEER_FULL', 'BUSY', 'IPFS_UNREACHABLE'] as const

const ENDED = new Error('the pin has ended')

export interface BlockReaderDeps extends BlockFromDeps {
  readonly members: () => readonly PeerId[]
  readonly isConnected: (peer: PeerId) => boolean
  readonly policy: Pick<ConsensusPolicy, 'distrusts'>
  readonly ipfs: Pick<IpfsPort, 'blockGetRun' | 'sourceCount'>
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

/** Returns a run from the first peer that has its first block, or an empty one. It never has IPFS fetch a block. */
export interface Pulling {
  readonly pull: (cids: readonly CidText[], bytesMax: number, demand: Demand) => Promise<BlockRun>
}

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

/** The peer that had the last block of a DAG. */
interface Hint {
  peer: PeerId | undefined
}

/** The state of the reads of one DAG. */
interface Session {
  /** `pinning` is like `others`, but gives up early, since IPFS can fetch the blocks too. */
  readonly reach: Reach | 'pinning'
  readonly pin: Pin | undefined
  readonly hint: Hint
  /** For `pinning`: the members that have reported the content. */
  readonly holders?: () => readonly PeerId[]
  /** The peers that have lacked a block, or that another had to stand in for. They get no more share of a pin's runs. */
  readonly passedOver: Set<PeerId>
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
  open(reach: 'network', pin?: Pin): SearchBlock & Pulling
  open(reach: Reach, pin?: Pin): ReadBlock & Pulling
  open(reach: Reach, pin?: Pin): ReadBlock & Pulling {
    const session = this.#sessionOf(reach, pin)
    const read = async (cid: CID, demand: Demand = {}, isSkippable = false) => {
      demand.signal?.throwIfAborted()
      if (isIdentity(cid)) return cid.multihash.digest
      return reach === 'network'
        ? this.#fromAnywhere(session, cid, demand, isSkippable)
        : this.#fromCluster(session, cid, demand)
    }
    const pull: Pulling['pull'] = (...args) => this.#pull(session, ...args)
    return Object.assign(read, { pull })
  }

  /** Returns the source from which a connector pulls the blocks of pins. Disposing of it cancels its reads. */
  forPinning(pin: Pin | undefined, holders: () => readonly PeerId[], options: AbortOptions): ReadAhead & Disposable {
    const session = { ...this.#sessionOf('pinning', pin), holders }
    const ended = new AbortController()
    const signal = options.signal === undefined ? ended.signal : AbortSignal.any([options.signal, ended.signal])
    setMaxListeners(0, signal)
    const pull: Pulling['pull'] = (...args) => this.#pull(session, ...args)
    const { readAhead } = this.budget.open(() => Promise.reject(ENDED), { signal, pull })
    return { ...readAhead, [Symbol.dispose]: () => ended.abort(ENDED) }
  }

  /** Returns the source from which a connector repairs this peer's replica of a pin. */
  copiesOf(pin: Pin): ReplicaSource {
    const read = this.open('others', pin)
    return async function* (cid, options) {
      const copy = await read(parseCid(cid), options).catch(() => void options.signal.throwIfAborted())
      if (copy !== undefined) yield copy
    }
  }

  #sessionOf(reach: Session['reach'], pin: Pin | undefined): Session {
    const hint = (pin && this.#hints.get(pin.cid)) ?? { peer: undefined }
    if (pin !== undefined) this.#hints.set(pin.cid, hint)
    // A repair has no other source, so each attempt tries every peer again.
    const skipped = reach === 'others' ? new Set<PeerId>() : this.#refusing
    return { reach, pin, hint, skipped, passedOver: new Set(), networkBlocks: 0, hasGivenUp: false, silent: new Set() }
  }

  async #pull(session: Session, cids: readonly CidText[], bytesMax: number, demand: Demand): Promise<BlockRun> {
    if (session.networkBlocks > 0) return []
    const found = await this.#fromPeers({ ...session, skipped: this.#refusing }, cids, bytesMax, demand)
    return 'unanswered' in found ? [] : found
  }

  async #fromCluster(session: Session, cid: CID, demand: Demand): Promise<Uint8Array | undefined> {
    const found = await this.#blockFromPeers(session, cid, demand)
    if (found instanceof Uint8Array) return found
    if (found.unanswered.length === 0) return undefined
    const refuses = (peer: PeerId) => this.#refusing.had(peer)
    // A holder that refuses the call still has an IPFS node, and so may a peer that has stopped during an upload.
    const mayFetch = session.pin === undefined || found.unanswered.some(refuses)
    if (session.reach !== 'cluster' || !mayFetch)
      throw unavailable(cid, 'a peer that may have the block does not respond')
    const request = { bytesMax: 0, timeoutMs: HOLDER_TIMEOUT_MS, demand, signal: demand.signal }
    try {
      const [data] = await this.#ipfsLink.run(request, async ({ signal }) => [
        await this.#throughIpfs(session, cid, { signal }),
      ])
      return data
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
    const found = early ?? (await this.#blockFromPeers(session, cid, demand))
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

  async #blockFromPeers(session: Session, cid: CID, demand: Demand): Promise<Uint8Array | Miss> {
    const found = await this.#fromPeers(session, [cidFromBytes(cid.bytes)], 0, demand)
    return 'unanswered' in found ? found : found[0]
  }

  async #fromPeers(
    session: Session,
    cids: readonly CidText[],
    bytesMax: number,
    demand: Demand,
  ): Promise<FoundRun | Miss> {
    const { clock, self } = this.#deps
    const { reach, pin, hint, skipped, silent } = session
    const peers = this.#candidates(session, cids)
    const lacking: PeerId[] = []
    const requests = new Map<PeerId, Request>()
    const call = async (peer: PeerId, signal: AbortSignal) => {
      const startedAt = clock.monotonic()
      const timeoutMs = this.#mayHold(session, peer) ? HOLDER_TIMEOUT_MS : OTHER_TIMEOUT_MS
      const request = { bytesMax, timeoutMs, demand, signal }
      requests.set(peer, request)
      try {
        const run = await this.#linkTo(peer).run(request, (to) => blocksFrom(this.#deps, peer, cids, to))
        if (run === 'unsupported') return void skipped.add(peer)
        this.#refusing.delete(peer)
        const missed = peer === self ? cids[run.indexOf(undefined)] : undefined
        if (missed !== undefined) this.#onLocalMiss({ cid: missed, pin: pin?.cid })
        if (run.includes(undefined)) session.passedOver.add(peer)
        if (!isFound(run)) return void lacking.push(peer)
        hint.peer = peer
        // However long it took, no other peer was faster.
        this.#slow.delete(peer)
        return run
      } catch (err) {
        if (signal.aborted || isClusterError(err, 'BUSY')) return undefined
        // A repair goes on after a block that nobody has, and must not wait for a dead peer at each.
        const silentMs = Math.min(clock.monotonic() - startedAt, this.#linkTo(peer).silentMs)
        if ((reach === 'others' || session.hasGivenUp) && silentMs >= OTHER_TIMEOUT_MS) silent.add(peer)
        return void this.#slow.add(peer)
      }
    }
    const isOverdue = (peer: PeerId) => {
      const request = requests.get(peer)
      const isLate =
        request !== undefined && this.#linkTo(peer).isOverdue(request, cids.length > 1 ? RUN_HEDGE_MS : HEDGE_MS)
      if (isLate) this.#slow.add(peer)
      return isLate
    }
    const asked = peers.filter((peer) => !skipped.has(peer) && !silent.has(peer))
    const run = await firstResult(asked, { clock, call, isOverdue, signal: demand.signal })
    demand.signal?.throwIfAborted()
    for (const peer of [...requests.keys()].slice(0, -1)) session.passedOver.add(peer)
    if (run !== undefined) return run
    const holders = peers.filter((peer) => this.#mayHold(session, peer))
    const unanswered = holders.filter((peer) => !lacking.includes(peer))
    return { unanswered, hasAnswer: unanswered.length < holders.length }
  }

  /** The likeliest peers first. A meta pin has no allocations, so any member may hold a block of sharded content. */
  #candidates(session: Session, cids: readonly CidText[]): readonly PeerId[] {
    const { self, members, isConnected, policy } = this.#deps
    const { reach, pin, hint, holders, passedOver } = session
    if (reach === 'local') return [self]
    const sharing = holders?.().filter((peer) => !passedOver.has(peer)) ?? []
    const all = new Set([
      ...sharing.sort((a, b) => this.#linkTo(a).expectedMs - this.#linkTo(b).expectedMs),
      ...(pin !== undefined && pinnedHere(pin, self) ? [self] : []),
      ...(hint.peer === undefined ? [] : [hint.peer]),
      ...(holders?.() ?? []),
      ...nearestFirst(pin?.allocations ?? [], self),
      self,
      ...members(),
    ])
    if (reach === 'others' || reach === 'pinning') all.delete(self)
    const isSlow = (peer: PeerId) => this.#slow.has(peer) || (peer !== self && !isConnected(peer))
    const { fast = [], slow = [] } = Object.groupBy(all, (peer) => (isSlow(peer) ? 'slow' : 'fast'))
    const isWorthAsking = (peer: PeerId, i: number) =>
      reach !== 'pinning' || this.#mayHold(session, peer) || i < Math.min(fast.length, GUESSED_MAX)
    const isVerifiable = (peer: PeerId) =>
      peer === self || !policy.distrusts(peer) || cids.every((cid) => hasKnownHash(parseCid(cid)))
    return [...fast, ...slow].filter(isWorthAsking).filter(isVerifiable)
  }

  /** Whether the answer of a peer is worth waiting for. For content without a pin, IPFS is the likelier source. */
  #mayHold({ reach, pin, hint, holders }: Session, peer: PeerId): boolean {
    if (reach === 'others' || peer === hint.peer) return true
    if (holders !== undefined) return holders().includes(peer)
    return pin === undefined ? reach !== 'network' : isAllocatedTo(pin, peer)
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

type FoundRun = readonly [Uint8Array, ...BlockRun]
const isFound = (run: BlockRun): run is FoundRun => run[0] !== undefined

function noCopy(cid: CID, unanswered: readonly PeerId[], cause?: unknown): ClusterError {
  const others = unanswered.length > 0 ? `, but these may have one and do not respond: ${unanswered.join(', ')}` : ''
  return unavailable(cid, `no reachable peer has an intact copy of this block${others}`, cause)
}

/** The cause stays out of the message, which strangers read. */
const unavailable = (cid: CID, why: string, cause?: unknown) =>
  new ClusterError('CONTENT_UNAVAILABLE', { cid: cid.toString(), why }, { cause })
