/** Taking peers out of service, moving pins, and garbage collection. */

import { parseDuration } from '../../duration.ts'
import type { GcKey, RepoStat } from '../../peer.ts'
import type { AbortOptions, ChangeOptions } from '../../runtime.ts'
import { collected, method, nothing, one, operation, route, signature, stream } from '../operation.ts'
import { argument, DRY_RUN, invalid, LOCAL, type Option, option } from '../parameters.ts'
import { blockedPins, replicaHealth } from '../replica-json.ts'
import * as s from '../schema.ts'

const progressFields = {
  bytesLeft: s.doc(s.count, 'bytes left to copy; pins of unknown size count with the average size'),
  bytesPerSecond: s.optional(s.count, 'the recent rate; absent until a pin has been copied'),
  secondsLeft: s.optional(s.count, 'absent while paused, and without a rate or a limit'),
  isPaused: s.doc(s.boolean, 'no further copies start until `DELETE /moves/pause`'),
}
/** How much is left to copy. Pins of unknown size count with the average size of the others. */
export interface MoveProgress extends s.Struct<typeof progressFields> {}
const progress = s.optional(s.struct(progressFields), 'absent if nothing is left to copy')
const stuck = s.optional(
  blockedPins,
  'reallocated pins that cannot be fetched, because the new peers lack space or no node provides the content',
)
const stall = s.struct({ cause: s.string, fix: s.doc(s.string, 'what an operator can do about it') })
export interface Stall extends s.Infer<typeof stall> {}
const jobFields = {
  completed: s.optional(s.count, 'pins whose move is complete; absent in the last update of a drain or removal'),
  stuck,
  progress,
  stall: s.optional(stall, 'why the work cannot finish by itself, or has made no progress for several seconds'),
}
/** What the updates of a drain, a removal and a rebalance have in common. */
export interface JobProgress extends s.Struct<typeof jobFields> {}
const keptForUndo = s.optional(
  blockedPins,
  'unpinned content that no other peer keeps for undo, and that does not move',
)
const reading = s.optional(s.count, 'pins whose replicas on other peers have yet to be read')

const peerRemoval = s.named('PeerRemoval', () =>
  s.struct({
    isRemoved: s.boolean,
    moved: s.doc(s.count, 'pins reallocated to other peers'),
    pending: s.doc(s.count, 'pins that were reallocated, but are not pinned on the new peers yet'),
    short: s.doc(s.count, 'pins left below their minimum replication factor because no other peer is available'),
    why: s.string,
    reading,
    waitingFor: s.optional(s.string, 'what the removal waits for, such as a quorum; `stall` adds the fix'),
    keptForUndo,
    wasMember: s.optional(s.boolean, 'false if the peer was not a member; absent otherwise'),
    isLockedOut: s.optional(
      s.boolean,
      'true if the peer was not a member, and now needs an invitation, like every new peer',
    ),
    ...jobFields,
    lastReplicas: s.optional(
      blockedPins,
      'pins that only the removed peer holds. Present only if the removal is forced or that peer is unreachable',
    ),
  }),
)
/** The progress of removing a peer. */
export interface PeerRemoval extends s.Infer<typeof peerRemoval> {}

const leftover = s.struct({ what: s.string, fix: s.doc(s.string, 'how to revoke it') })
/** Something that the machine of a removed peer still has. */
export interface Leftover extends s.Infer<typeof leftover> {}

const removalPlan = s.named('RemovalPlan', () =>
  s.struct({
    peers: s.doc(s.list(s.peerId), 'those of the given peers that belong to the cluster'),
    copied: s.doc(s.count, 'their pins that another peer will take over'),
    reduced: s.doc(s.count, 'their pins that no further peer will get, such as those that every peer stores'),
    onlyCopies: s.doc(blockedPins, 'pins that would be left with one copy, for which a removal needs `allow-one-copy`'),
    warnings: s.doc(s.strings(), 'why the cluster will not survive the failure of a peer afterwards; empty if it will'),
    leftovers: s.doc(s.list(leftover), 'what a removed machine still has'),
  }),
)
/** What the removal of some peers would do. */
export interface RemovalPlan extends s.Infer<typeof removalPlan> {}

const peerDrain = s.named('PeerDrain', () =>
  s.struct({
    moved: s.doc(s.count, 'pins reallocated to other peers'),
    pending: s.doc(
      s.count,
      'pins that were reallocated, but are not pinned on the new peers yet; in a dry run, the pins that would move',
    ),
    short: s.doc(s.count, 'pins that stay on the drained peer because no other peer can take them'),
    why: s.string,
    everywhere: s.doc(s.count, 'pins that do not move because they are replicated on all peers'),
    keptForUndo,
    reading,
    ...jobFields,
  }),
)
/** The progress of moving a peer's pins to other peers. The peer stays a member. */
export interface PeerDrain extends s.Infer<typeof peerDrain> {}

const peerAdminState = s.named('PeerAdminState', () =>
  s.struct({
    peer: s.peerId,
    isDrained: s.doc(s.boolean, 'the peer gets no new pins'),
    maintenanceUntil: s.nullable(s.timeMs, 'end of the maintenance window, during which the peer may be offline'),
    isLeaving: s.optional(s.boolean, 'the peer will be removed once other peers hold its pins'),
  }),
)
/** Whether a peer is drained or in maintenance. */
export interface PeerAdminState extends s.Infer<typeof peerAdminState> {}

const verdict = s.named('Verdict', () =>
  s.struct({
    isSafe: s.boolean,
    reasons: s.doc(s.strings(), 'why the action is unsafe, with one sentence per reason'),
    pins: s.orEmpty(blockedPins),
  }),
)
export interface Verdict extends s.Infer<typeof verdict> {}

const peerCheck = s.named('PeerCheck', () =>
  s.struct({
    peer: s.peerId,
    stop: s.doc(
      verdict,
      'whether the peer is safe to stop: without the peer, the cluster keeps its quorum and every pin has a replica',
    ),
    wipe: s.doc(
      verdict,
      'whether the disk of the peer is safe to wipe: the peer is safe to stop, and other peers hold the minimum number of replicas of each of its pins',
    ),
    reading,
  }),
)
export interface PeerCheck extends s.Infer<typeof peerCheck> {}

const peersCheck = s.named('PeersCheck', () =>
  s.struct({
    peers: s.list(s.peerId),
    stop: s.doc(verdict, 'as in PeerCheck, if all these peers are down at the same time'),
    wipe: s.doc(verdict, 'as in PeerCheck, if all their disks are wiped'),
    reading,
  }),
)
export interface PeersCheck extends s.Infer<typeof peersCheck> {}

const peerShare = s.struct({
  peer: s.peerId,
  pins: s.doc(s.count, 'pins allocated to the peer, excluding those replicated on all peers'),
  planned: s.doc(s.count, 'pins allocated to the peer after the rebalance'),
  bytes: s.doc(s.count, 'the size of `pins`'),
  plannedBytes: s.doc(s.count, 'the size of `planned`'),
})
export interface PeerShare extends s.Infer<typeof peerShare> {}

const rebalanceProgress = s.named('Rebalance', () =>
  s.struct({
    moved: s.doc(s.count, 'pins moved so far'),
    left: s.doc(s.count, 'pins still to be moved'),
    peers: s.list(peerShare),
    reverted: s.optional(s.count, 'pins that stay where they were, because the new peer could not store them'),
    isEverywhere: s.optional(s.onlyTrue, 'every peer stores everything, so no pin can move'),
    ...jobFields,
  }),
)
/** The distribution of pins across peers, and the progress of rebalancing. */
export interface Rebalance extends s.Infer<typeof rebalanceProgress> {}

const moveCount = s.orEmpty(s.struct({ pins: s.count, bytes: s.count }))
export interface MoveCount extends s.Infer<typeof moveCount> {}
const moves = s.named('Moves', () =>
  s.struct({
    copying: s.doc(moveCount, 'pins that one peer has and another is fetching, including new pins'),
    waiting: s.doc(moveCount, 'pins that are to get another peer, but are not reallocated yet'),
    surplus: s.optional(
      moveCount,
      'other pins with replicas that go once the remaining ones were read; absent if none',
    ),
    ...progressFields,
    limit: s.optional(s.count, 'in bytes per second; absent if there is no limit'),
  }),
)
/** The background copying of the cluster: repairs, drains, removals and rebalancing. */
export interface Moves extends s.Infer<typeof moves> {}

const gcBytes = {
  freedBytes: s.optional(s.count, 'the disk space that was freed; absent if the peer cannot tell'),
  unusedBytes: s.optional(
    s.count,
    'approximate disk space that removed blocks still take in the pack files of an embedded node; absent if none',
  ),
  heldBytes: s.optional(s.count, 'approximate size of the removed content that stays pinned for its grace period'),
}

const repoGc = s.named('RepoGC', () =>
  s.struct({
    peer: s.peerId,
    peername: s.string,
    keys: s.mayBeNull(s.list(s.object<GcKey>({ key: s.nullable(s.nonEmpty(s.cid)), error: s.omitEmpty(s.string) }))),
    isForced: s.optional(s.onlyTrue, 'the peer has applied `force`'),
    more: s.omitEmpty(s.count, 'number of removed blocks omitted from `keys`, which is capped at 50,000'),
    ...gcBytes,
    error: s.omitEmpty(s.string),
  }),
)
export interface RepoGc extends s.Infer<typeof repoGc> {}
const globalRepoGc = s.named('GlobalRepoGC', () =>
  s.convert(
    s.wrapped('peer_map', s.map(repoGc)),
    (peers: readonly RepoGc[]) => new Map(peers.map((gc) => [gc.peer, gc])),
    (byPeer): readonly RepoGc[] => [...byPeer.values()],
  ),
)

const gcProgress = s.named('GCProgress', () =>
  s.struct({
    peer: s.peerId,
    peername: s.string,
    isDone: s.boolean,
    removed: s.doc(s.count, 'number of blocks removed on this peer; 0 until it is done'),
    ...gcBytes,
    error: s.string,
    left: s.doc(s.count, 'number of peers that are not done'),
  }),
)
/** Reported when a peer starts its garbage collection, and again when it is done. */
export interface GcProgress extends s.Infer<typeof gcProgress> {}

/** Maximum length of a maintenance window. A peer that will be offline for longer should be removed instead. */
const MAINTENANCE_MAX_MS = 30 * 24 * 3_600_000
const MAINTENANCE_MS = 2 * 3_600_000
const RATE_MAX = 1_000

const upTo = (max: number, value = 0): number | undefined => (value > 0 && value <= max ? value : undefined)

const FORCE = option.boolean(
  'force',
  'isForced',
  'proceed even if too few peers would remain for some pins. A removal then also does not wait until other peers hold the pins',
)
const ALLOW_ONE_COPY = option.boolean(
  'allow-one-copy',
  'allowsOneCopy',
  'proceed even if pins are left with fewer replicas than their minimum, or with a single one. The removal still waits until the remaining replicas were read',
)
const PEERS = option.list('peers', 'peers', 'the IDs, names or ID prefixes of the peers; required')
const FORCE_GC = option.boolean('force', 'isForced', 'also delete the blocks of pins that have no confirmed replica')
/** The client passes the duration as text, and the server reads milliseconds. */
const FOR: Option<'duration', string, number> = {
  ...option.string('for', 'duration', 'duration, such as 1h30m; the default is 2h'),
  parse: (text) =>
    text === ''
      ? MAINTENANCE_MS
      : (upTo(MAINTENANCE_MAX_MS, parseDuration(text)) ??
        invalid('for', text, 'a duration of up to 720h, such as 2h or 1h30m')),
}
const RATE = option.custom(
  option.integer(
    'rate',
    'perSecond',
    'maximum pins moved per second; the default is 32, or the rate of a running rebalance',
  ),
  {
    expected: `a number from 1 to ${RATE_MAX}`,
    parse: (text) => (/^\d+$/.test(text) ? upTo(RATE_MAX, Number(text)) : undefined),
  },
)
const BYTES_PER_SECOND: Option<'bytesPerSecond', number, number> = {
  ...option.integer('bytes-per-second', 'bytesPerSecond', 'the limit for the whole cluster; required'),
  parse: (text) =>
    /^[1-9]\d{0,14}$/.test(text)
      ? Number(text)
      : invalid('bytes-per-second', text, 'a positive number of up to 15 digits'),
}

export const ADMIN_OPERATIONS = {
  /** For the cached result of the last count, see `ready`. */
  replicaHealth: operation(
    'GET /health/replicas',
    'admin',
    'Count under-replicated and unavailable pins. Queries all peers.',
    one(replicaHealth),
  ),
  /** Makes every peer compare the pinset with the pins in its IPFS node. Throws NOT_A_MEMBER. */
  peerCheck: operation(
    'GET /peers/:peer/check',
    'admin',
    'Check whether it is safe to stop a peer or wipe its disk, with reasons. Changes nothing.',
    one(peerCheck),
  ),
  peersCheck: operation(
    'GET /peers/check',
    'admin',
    'Check whether it is safe to stop several peers at the same time, or to wipe all their disks. Changes nothing.',
    one(peersCheck),
    { query: [argument(PEERS)], isStrict: true },
  ),
  /** A route of its own, since release 2.0.0 would ignore `dry-run` in `removal`, and remove the peer. */
  removalPlan: operation(
    'GET /peers/removal-plan',
    'admin',
    'Get what the removal of these peers would do, and what their machines would keep. Changes nothing.',
    one(removalPlan),
    { query: [argument(PEERS)], isStrict: true },
  ),
  /** That may take hours. Cancelling the call ends the wait, but not the removal. */
  peerRemove: operation(
    'DELETE /peers/:peer',
    'admin',
    'Remove a peer from the cluster, once other peers hold its pins.',
    nothing,
    { removesPeer: true, isCancellable: true },
  ),
  /** The last item has `isRemoved`. Throws QUORUM_NEEDED, and unless allowed, LAST_REPLICA, ONLY_COPY, PEER_NEEDED. */
  removal: operation(
    'POST /peers/:peer/remove',
    'admin',
    'Remove a peer once other peers hold its pins, or immediately if it is unreachable. Streams progress; disconnecting does not cancel the removal.',
    stream(peerRemoval),
    { query: [FORCE, ALLOW_ONE_COPY], removesPeer: true, as: 'peerRemoval' },
  ),
  /** In the last item, `pending` is 0. The next call resumes a drain. Throws PEER_NEEDED unless `isForced` is set. */
  drain: operation(
    'POST /peers/:peer/drain',
    'admin',
    'Move all pins off a peer, which stays a member but gets no new pins. Streams progress; disconnecting does not cancel the drain.',
    stream(peerDrain),
    { query: [FORCE, DRY_RUN], as: 'peerDrain' },
  ),
  undrain: operation(
    'DELETE /peers/:peer/drain',
    'admin',
    'Make a drained peer eligible for new pins again. Also cancels a pending removal.',
    nothing,
    { as: 'peerUndrain' },
  ),
  /** The client takes a duration such as `2h`. The handler takes milliseconds, and 0 ends the maintenance. */
  maintenance: operation(
    'POST /peers/:peer/maintenance',
    'admin',
    'Put a peer in maintenance: it may be offline without its pins being reallocated or alerts being raised.',
    nothing,
    { query: [argument(FOR)], as: 'peerMaintenance' },
  ),
  endMaintenance: route('DELETE /peers/:peer/maintenance', 'admin', 'End the maintenance of a peer.', nothing),
  adminStates: operation(
    'GET /peers/admin-state',
    'admin',
    'List the peers that are drained, leaving or in maintenance.',
    collected(peerAdminState),
    { isSync: true },
  ),
  /** The first item is the plan. The next call resumes a rebalance, and keeps its rate unless `perSecond` is set. */
  rebalance: operation(
    'POST /rebalance',
    'admin',
    'Move pins to peers that hold few bytes relative to their capacity, such as new peers. Streams progress; disconnecting does not cancel the rebalance.',
    stream(rebalanceProgress),
    { query: [DRY_RUN, RATE] },
  ),
  stopRebalance: operation(
    'DELETE /rebalance',
    'admin',
    'Stop a running rebalance. Moves in progress are completed.',
    nothing,
    { as: 'rebalanceStop' },
  ),
  /** The first call during a move may take two seconds, to measure the rate. */
  moves: operation(
    'GET /moves',
    'admin',
    'Get what the cluster is copying in the background, and what waits.',
    one(moves),
  ),
  pauseMoves: operation(
    'POST /moves/pause',
    'admin',
    'Start no further background copies, not even repairs.',
    nothing,
    { as: 'movesPause' },
  ),
  resumeMoves: operation('DELETE /moves/pause', 'admin', 'Resume background copying.', nothing, { as: 'movesResume' }),
  /** Undefined removes the limit. */
  limitMoves: operation('POST /moves/limit', 'admin', 'Limit the rate of background copying.', nothing, {
    query: [argument(BYTES_PER_SECOND)],
    as: 'movesLimit',
    signature: signature<(bytesPerSecond: number | undefined, options?: ChangeOptions) => Promise<void>>(),
  }),
  unlimitMoves: route('DELETE /moves/limit', 'admin', 'Remove the limit on background copying.', nothing),
  repoGc: operation('POST /ipfs/gc', 'admin', 'Run garbage collection on the IPFS nodes.', one(globalRepoGc), {
    query: [LOCAL, FORCE_GC],
    isCancellable: true,
  }),
  /** In the last item, `left` is 0. */
  repoGcWithProgress: operation(
    'POST /gc',
    'admin',
    'Run garbage collection on all IPFS nodes, one at a time. Streams a line when a peer starts and when it is done; disconnecting cancels the rest.',
    stream(gcProgress),
  ),
  /** The totals over all repositories. Unreachable peers are omitted. */
  repoStat: method('admin', 'promise', signature<(options?: AbortOptions) => Promise<RepoStat>>()),
} as const
