/**
 * All that differs between a cluster with a leader (raft) and one without (crdt), and what `follower_mode` means in each.
 * No other file tests the mode: it asks for the rule that it needs.
 */

import {
  type AbortOptions,
  type Clock,
  ClusterError,
  type ConsensusSession,
  isClusterError,
  type PeerId,
  type PinsetSync,
} from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import type { ClusterSettings } from './settings/cluster.ts'

/** How long a request waits for a provider without a leader to merge the writes that it has heard of. */
const SYNC_WAIT_MS = 10_000

/** When the local pinset can be relied on. */
interface PinsetRules {
  /** Which writes are still on their way to or from this peer. */
  readonly sync: PinsetSync
  /** Resolves when the pinset has the writes that were acknowledged before the call, as far as this peer can tell. */
  catchUp(options: AbortOptions): Promise<void>
  /** Resolves when the pinset lacks no write that this peer has heard of. Asks no other peer. Throws NOT_SYNCED. */
  awaitKnownWrites(options: AbortOptions): Promise<void>
  /**
   * Resolves when the pinset has the writes that this peer missed while it was away, as far as it can tell. A peer that
   * is cut off while it runs cannot tell. Throws CATCHING_UP, NOT_SYNCED.
   */
  applyMissed(options: AbortOptions): Promise<void>
  /** Whether the pinset says nothing yet about what is not pinned, although reads are served. */
  isInFirstSync(): boolean
  /** Whether the tracker can start before the pinset has arrived. If not, what precedes its start is a replay. */
  readonly startsUnsynced: boolean
  /** Whether the peers can prove that the cluster once had a certain pinset. */
  readonly provesFormerPinsets: boolean
  /** Names the writes in the local pinset, so that another peer can wait for them. */
  position(): { readonly index: number; readonly version?: string }
  /** The peers on which an index of the pinset means the same as here, and those of them that form its majorities. */
  logPeers(): { readonly members: readonly PeerId[]; readonly voters: readonly PeerId[] }
  /** Whether a peer may be the only one to have a write that it has acknowledged. */
  mayHaveUnsharedWrites(peer: PeerId): boolean
  /** Whether this peer acknowledges writes that are only on its own disk, whatever the number of peers. */
  readonly commitsAlone: boolean
  /** What a user can do while the pinsets of two peers differ. */
  readonly fixForDifferingPinsets: string
}

/** Who belongs to the cluster, and who is believed. */
interface PeerRules {
  /** `unknown`: the peer is never known to be gone for good. If `storagePeers` lacks it, it may just be offline. */
  membershipOf(peer: PeerId): 'member' | 'non-member' | 'unknown'
  /** Whether peers can be invited and removed, and can leave. If not, an absent one can only be retired. */
  readonly changesMembers: boolean
  /** Whether a peer learns of another only from its metrics, and so never knows that it has heard from all. */
  readonly findsPeersByMetrics: boolean
  /** Whether a peer may store pins, but is believed about nothing else. */
  distrusts(peer: PeerId): boolean
  /** Whether pins can be allocated to such peers, whose replicas cannot replace those of trusted ones. */
  readonly storesOnUntrustedPeers: boolean
  /** Whether a call has failed because the other peer does not trust this one. */
  isRefusal(err: unknown): boolean
}

/** Who does the work of the whole cluster. */
interface DutyRules {
  /** Whether writes need a majority of the voters, so that stopping a peer can block them. */
  readonly needsQuorum: boolean
  /** Whether this peer offers to reallocate pins. */
  mayCoordinate(): boolean
  /** Whether a peer can withdraw that offer without any change in its ping. */
  readonly rolesChangeUnannounced: boolean
  /** The peers that move pins, given those that offer to and the coordinator. */
  movers(candidates: readonly PeerId[], coordinator: PeerId | undefined): readonly PeerId[]
  /** The peers of which a majority must agree that a time has passed. */
  clockVoters(): readonly PeerId[]
  /** After this many runs, every peer unpins an expired pin, and not only the closest one. */
  readonly expiryTakeoverRuns: number | undefined
  /** Whether a write of a shard wins over its concurrent unpin, so that the unpin need not see that write. */
  readonly pinWinsOverUnpin: boolean
  /** A cluster of up to this many peers gossips its metrics. A larger one relays them through its leader. */
  readonly gossipPeersMax: number
}

/** What this peer leaves to others in follower mode. */
interface FollowerRules {
  /** Whether this peer changes the pinset, for users or on its own. */
  readonly mayWrite: boolean
  /** Whether the statuses that this peer shows include those of other peers. */
  readonly showsOtherPeers: boolean
  /** Whether this peer surveys the replicas of other peers, and raises alerts about them. */
  readonly watchesOtherPeers: boolean
  /** Whether this peer makes sure that others have a replica before it unpins or collects its own copy. */
  readonly confirmsBeforeDeleting: boolean
  /** Whether another peer may make this one collect garbage. */
  readonly allowsRemoteGc: boolean
}

export interface ConsensusPolicy extends PinsetRules, PeerRules, DutyRules, FollowerRules {}

export interface PolicyDeps {
  readonly self: PeerId
  readonly consensus: Pick<
    ConsensusSession,
    'applyMissed' | 'peers' | 'pinset' | 'readBarrier' | 'readiness' | 'status' | 'sync'
  >
  readonly settings: Pick<ClusterSettings, 'followerMode'>
  readonly clock: Clock
}

export const policyOf = (deps: PolicyDeps): ConsensusPolicy =>
  deps.consensus.sync === undefined ? withLeader(deps) : withoutLeader(deps, deps.consensus.sync)

/** A log is applied in order, and a write is acknowledged only once a quorum has it. */
export const ALWAYS_SYNCED: PinsetSync = {
  isSynced: true,
  isInMinority: false,
  whenSynced: async () => {},
  version: () => '',
  unpublished: () => [],
  publish: () => {},
  includes: async () => true,
}

function withLeader({ consensus, settings: { followerMode } }: PolicyDeps): ConsensusPolicy {
  const { peers } = consensus
  return {
    sync: ALWAYS_SYNCED,
    // Without a read barrier, this covers only the writes from before this peer started. A Go leader has none at all.
    async catchUp(options) {
      try {
        await (consensus.readBarrier ? consensus.readBarrier(options) : consensus.readiness.whenCaughtUp(options))
      } catch (err) {
        if (!isClusterError(err, 'NO_CONSISTENT_READ')) throw err
      }
    },
    awaitKnownWrites: async () => {},
    applyMissed: async (options) =>
      consensus.applyMissed ? consensus.applyMissed(options) : consensus.readiness.assertCaughtUp(),
    isInFirstSync: () => false,
    startsUnsynced: false,
    provesFormerPinsets: true,
    position: () => ({ index: consensus.pinset.appliedIndex() }),
    logPeers: () => ({ members: peers.storagePeers(), voters: peers.voters() }),
    mayHaveUnsharedWrites: () => false,
    commitsAlone: false,
    fixForDifferingPinsets: 'wait a moment; with --consistent, the queried peer catches up first',

    membershipOf: (peer) => (peers.storagePeers().includes(peer) ? 'member' : 'non-member'),
    changesMembers: true,
    findsPeersByMetrics: false,
    distrusts: () => false,
    storesOnUntrustedPeers: false,
    isRefusal: () => false,

    needsQuorum: true,
    mayCoordinate: () => !followerMode,
    rolesChangeUnannounced: false,
    movers: (_, coordinator) => (coordinator === undefined ? [] : [coordinator]),
    clockVoters: () => peers.voters(),
    expiryTakeoverRuns: undefined,
    pinWinsOverUnpin: false,
    // Gossip among so few costs little, and depends on no single peer.
    gossipPeersMax: 5,

    // A follower is a member like any other.
    mayWrite: !followerMode,
    showsOtherPeers: !followerMode,
    watchesOtherPeers: true,
    confirmsBeforeDeleting: true,
    allowsRemoteGc: true,
  }
}

function withoutLeader(deps: PolicyDeps, sync: PinsetSync): ConsensusPolicy {
  const { self, consensus, settings, clock } = deps
  const { followerMode } = settings
  const { peers } = consensus
  const awaitKnownWrites = async ({ signal }: AbortOptions) => {
    if (sync.isSynced) return
    const expired = () => new ClusterError('NOT_SYNCED', { missingNodes: consensus.status().sync?.missingNodes ?? 0 })
    using deadline = new Deadline(clock, SYNC_WAIT_MS, { signal, expired })
    await sync.whenSynced({ signal: deadline.signal })
  }
  return {
    sync,
    catchUp: awaitKnownWrites,
    awaitKnownWrites,
    applyMissed: awaitKnownWrites,
    isInFirstSync: () => !sync.isSynced && consensus.status().sync?.isFirstSync === true,
    startsUnsynced: true,
    // Peers apply the same writes in different orders.
    provesFormerPinsets: false,
    position: () => ({ index: 0, version: sync.version() }),
    logPeers: () => ({ members: [self], voters: [self] }),
    mayHaveUnsharedWrites: (peer) => peers.isTrusted(peer),
    commitsAlone: !followerMode,
    fixForDifferingPinsets: 'wait until both peers are synced; if the difference stays, check `trusted_peers` on both',

    membershipOf: () => 'unknown',
    changesMembers: false,
    findsPeersByMetrics: true,
    distrusts: (peer) => !peers.isTrusted(peer),
    storesOnUntrustedPeers: true,
    isRefusal: (err) => isClusterError(err, 'RPC_NOT_AUTHORIZED'),

    needsQuorum: false,
    // A peer that has never been synced would plan with a part of the pinset.
    mayCoordinate: () => !followerMode && consensus.status().ready,
    rolesChangeUnannounced: true,
    movers: (candidates) => candidates,
    clockVoters: () => peers.storagePeers().filter((peer) => peers.isTrusted(peer)),
    // The closest peer may never act: it may be a Go follower, not be synced, or trust other peers.
    expiryTakeoverRuns: 2,
    pinWinsOverUnpin: true,
    gossipPeersMax: Number.POSITIVE_INFINITY,

    // The other peers refuse a follower's calls.
    mayWrite: !followerMode,
    showsOtherPeers: !followerMode,
    watchesOtherPeers: !followerMode,
    // The coordinator confirms before it takes a follower's allocation, and a follower is the source of no upload.
    confirmsBeforeDeleting: !followerMode,
    // The IPFS node of a follower belongs to its owner, who may keep unpinned content there.
    allowsRemoteGc: !followerMode,
  }
}
