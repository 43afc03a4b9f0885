import { keyOf } from '@cluster/connector-kit'
import {
  type Clock,
  ClusterError,
  type PeerId,
  type Readiness,
  type StateChange,
  type StateReader,
} from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { ExpiringSet } from '@cluster/peer-kit'
import type { BlockOwner, BlockOwners, RemotePeers } from '@cluster/peer-kit/rpc'
import { callOrDefault } from '@cluster/peer-kit/rpc'
import { callAll, Deadline, pause, Semaphore, unlessAborted, within } from '@cluster/runtime'
import { lru } from '@cluster/runtime/lru'
import type { CID } from 'multiformats/cid'
import { HolderSets } from './holder-sets.ts'
import type { OwnerLookup } from './owner-lookup.ts'
import type { ServedPins } from './served-pins.ts'

/** About 6 MB. */
const OWNERS_CACHED = 32_768
const UNKNOWN_TTL_MS = 1_000
/** Limits on the lookups that exist, and on those that have calls in flight. */
const LOOKUPS_MAX = 1_024
const CONCURRENCY = 32
const REPLY_TIMEOUT_MS = 1_500
/** A peer that has let a call time out is still asked, but for a while it does not hold up the result. */
const SILENT_TIMEOUT_MS = 200
const SILENT_TTL_MS = 30_000
const REFUSAL_TTL_MS = 60_000
const INDEX_WAIT_MS = 5_000
const FIRST_POLL_MS = 20
const LAST_POLL_MS = 500
const CATCH_UP_MS = 1_000
const SCAN_WAIT_MS = 1_000

export interface LocatorDeps {
  readonly self: PeerId
  readonly members: () => readonly PeerId[]
  readonly state: Pick<StateReader, 'list'>
  readonly policy: Pick<ConsensusPolicy, 'distrusts' | 'catchUp' | 'isInFirstSync'>
  readonly readiness: Pick<Readiness, 'isCaughtUp'>
  readonly remote: Pick<RemotePeers, 'blockOwners'>
  readonly clock: Clock
}

/** The state of one lookup. */
interface Search {
  readonly cid: CID
  /** The peers that have the block, and do not know its pins yet. */
  readonly indexing: Set<PeerId>
  /** The peers whose last call has failed or timed out, except for those that could never answer. */
  readonly unanswered: Set<PeerId>
  /** The peers that know that none of their pins includes the block. */
  readonly ruledOut: Set<PeerId>
  /** Owners that other peers have named, and that this peer's pinset does not confirm. */
  readonly unconfirmed: BlockOwner[]
}

/** Finds a served pin that includes a block: in the pinset, among the links seen lately, or by asking the members. */
export class Locator {
  readonly #deps: LocatorDeps
  readonly #served: Pick<ServedPins, 'pinOf'>
  readonly #local: OwnerLookup
  readonly #holders: HolderSets
  readonly #owners = lru<BlockOwner>(OWNERS_CACHED)
  readonly #lookups = new Map<string, Promise<BlockOwner | undefined>>()
  readonly #slots = new Semaphore(CONCURRENCY)
  readonly #unknown: ExpiringSet
  readonly #silent: ExpiringSet
  readonly #refusing: ExpiringSet

  constructor(deps: LocatorDeps, served: Pick<ServedPins, 'pinOf'>, local: OwnerLookup) {
    this.#deps = deps
    this.#served = served
    this.#local = local
    this.#holders = new HolderSets(deps)
    this.#unknown = new ExpiringSet(deps.clock, UNKNOWN_TTL_MS)
    this.#silent = new ExpiringSet(deps.clock, SILENT_TTL_MS)
    this.#refusing = new ExpiringSet(deps.clock, REFUSAL_TTL_MS)
  }

  /** Returns undefined if no served pin includes the block. Throws CONTENT_UNAVAILABLE if that is not known yet, or BUSY. */
  async locate(cid: CID, signal: AbortSignal | undefined): Promise<BlockOwner | undefined> {
    const key = keyOf(cid)
    const seen = this.#owners.get(key)
    if (seen !== undefined && (await this.#served.pinOf(seen)) !== undefined) return seen
    if (this.#unknown.has(key)) return undefined
    return unlessAborted(this.#lookups.get(key) ?? this.#start(key, cid), signal)
  }

  /** Call this with the links of a block that belongs to a recursive pin. */
  remember(pin: BlockOwner['pin'], links: readonly CID[]): void {
    for (const link of links) this.#owners.set(keyOf(link), { pin, codec: link.code, isRoot: false })
  }

  apply(changes: readonly StateChange[]): void {
    this.#holders.apply(changes)
    this.#unknown.clear()
  }

  #start(key: string, cid: CID): Promise<BlockOwner | undefined> {
    if (this.#lookups.size >= LOOKUPS_MAX)
      throw new ClusterError('BUSY', { queue: 'gateway lookup', limit: LOOKUPS_MAX })
    const lookup = this.#search({
      cid,
      indexing: new Set(),
      unanswered: new Set(),
      ruledOut: new Set(),
      unconfirmed: [],
    })
      .then((owner) => {
        if (owner === undefined) this.#unknown.add(key)
        else this.#owners.set(key, owner)
        return owner
      })
      .finally(() => this.#lookups.delete(key))
    this.#lookups.set(key, lookup)
    return lookup
  }

  async #search(search: Search): Promise<BlockOwner | undefined> {
    const { self, members, policy, clock } = this.#deps
    // An untrusted peer could say that any block belongs to a pin, and so have this peer serve its own content.
    const others = members().filter((peer) => peer !== self && !policy.distrusts(peer) && !this.#refusing.has(peer))
    let owner = (await this.#ask([self], search)) ?? (await this.#ask(others, search))
    const endsAt = clock.monotonic() + INDEX_WAIT_MS
    for (let ms = FIRST_POLL_MS; owner === undefined && search.indexing.size > 0; ms = Math.min(2 * ms, LAST_POLL_MS)) {
      if (clock.monotonic() >= endsAt) throw unavailable(search.cid, 'the peers that have it are indexing their pins')
      await pause(clock, ms)
      owner = await this.#ask([...search.indexing], search)
    }
    if (owner === undefined && search.unconfirmed.length > 0) owner = await this.#afterCatchingUp(search)
    if (owner === undefined && search.unanswered.size > 0 && !(await this.#isRuledOut(search)))
      throw unavailable(search.cid, 'a peer that may have it does not respond')
    return owner
  }

  /** Whether each pin has a holder that rules the block out, or only holders that can never be asked. */
  async #isRuledOut({ ruledOut }: Search): Promise<boolean> {
    const { policy, readiness, clock } = this.#deps
    if (!readiness.isCaughtUp || policy.isInFirstSync()) return false
    const result = this.#holders.every((holders) =>
      holders.length === 0
        ? ruledOut.size > 0
        : holders.some((peer) => ruledOut.has(peer)) || holders.every((peer) => this.#refusing.had(peer)),
    )
    using deadline = new Deadline(clock, SCAN_WAIT_MS)
    return await unlessAborted(result, deadline.signal).catch(() => false)
  }

  #ask(peers: readonly PeerId[], search: Search): Promise<BlockOwner | undefined> {
    const { clock } = this.#deps
    return this.#slots.run(async () => {
      const call = (peer: PeerId) => this.#call(peer, search.cid)
      for await (const reply of callAll(peers, call, { clock, limitMs: 0 })) {
        if ('error' in reply) {
          if (!this.#refusing.had(reply.peer)) search.unanswered.add(reply.peer)
          continue
        }
        if (reply.value === 'unsupported') continue
        search.unanswered.delete(reply.peer)
        if (reply.value.isRuledOut) search.ruledOut.add(reply.peer)
        if (reply.value.isIndexing) search.indexing.add(reply.peer)
        else search.indexing.delete(reply.peer)
        const owner = await this.#confirmed(reply.value.owners)
        if (owner !== undefined) return owner
        search.unconfirmed.push(...reply.value.owners)
      }
      return undefined
    })
  }

  async #call(peer: PeerId, cid: CID): Promise<BlockOwners | 'unsupported'> {
    const { self, remote, clock } = this.#deps
    const wasSilent = this.#silent.has(peer)
    using deadline = new Deadline(clock, wasSilent ? SILENT_TIMEOUT_MS : REPLY_TIMEOUT_MS)
    const { signal } = deadline
    try {
      const asking =
        peer === self
          ? this.#local.answer(cid, { signal })
          : callOrDefault(remote, 'blockOwners', peer, cid.toString(), { signal })
      const reply = await unlessAborted(asking, signal)
      this.#silent.delete(peer)
      if (reply === 'unsupported') this.#refusing.add(peer)
      else this.#refusing.delete(peer)
      return reply
    } catch (err) {
      if (deadline.hasPassed && !wasSilent) this.#silent.add(peer)
      throw err
    }
  }

  async #confirmed(owners: readonly BlockOwner[]): Promise<BlockOwner | undefined> {
    for (const owner of owners) if ((await this.#served.pinOf(owner)) !== undefined) return owner
    return undefined
  }

  /** Either this peer has not applied a new pin yet, or the other has not applied its removal. */
  async #afterCatchingUp({ cid, unconfirmed }: Search): Promise<BlockOwner | undefined> {
    const { policy, readiness, clock } = this.#deps
    // Without a quorum, the local pinset decides.
    await within(clock, CATCH_UP_MS, {}, (options) => policy.catchUp(options)).catch(() => undefined)
    const owner = await this.#confirmed(unconfirmed)
    if (owner === undefined && (!readiness.isCaughtUp || policy.isInFirstSync()))
      throw unavailable(cid, 'this peer is still catching up with the pinset')
    return owner
  }
}

const unavailable = (cid: CID, why: string) => new ClusterError('CONTENT_UNAVAILABLE', { cid: cid.toString(), why })
