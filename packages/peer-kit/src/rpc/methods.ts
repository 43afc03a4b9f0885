import type { PinsetPoint } from '@cluster/interface'
import {
  array,
  bool,
  bytes,
  bytesView,
  type Codec,
  empty,
  field,
  int,
  mapped,
  own,
  struct,
  text,
  uint,
} from '@cluster/msgpack'
import {
  clusterMethods,
  defineMethods,
  pinCodec,
  pinInfoListCodec,
  requiredCid,
  requiredPeerId,
  streaming,
  unary,
} from '@cluster/rpc'
import * as z from 'zod'
import { ADMISSIONS_BYTES_MAX, decodeAdmissionCounts } from './admissions.ts'
import { blockOwners } from './block-owners.ts'
import { DOWNLOADS_MAX } from './downloads.ts'
import { historyPage, historyRequest } from './history.ts'
import { HOLDINGS_MAX } from './holdings.ts'
import { agedMetrics, metricTable, metricWatch } from './metric-table.ts'
import { operationMethods } from './operation-methods.ts'
import { ORPHANS_MAX } from './orphans.ts'
import { decodePeerLinks } from './peer-links.ts'
import { progressReply, progressRequest } from './progress.ts'
import { blockRun, ONE_CID_BYTES, RUN_BYTES, releaseRun, wantedRun } from './pull.ts'
import { contentRequest, readRequest, readResult } from './replica-read.ts'
import { decodeReportChunk, decodeReportRequest } from './replica-report.ts'
import {
  BATCH_BLOCKS,
  batchMessage,
  batchSupport,
  beginUpload,
  blockRefs,
  completeDags,
  endUpload,
  SHARED_BYTES,
  SMALL_BYTES,
  smallUpload,
} from './uploads.ts'

/**
 * A codec that sends a value as a JSON string. JSON is fast enough for the infrequent methods that Go peers do not
 * have.
 */
const json = <T>(decode: (text: string) => T, encode: (value: T) => string): Codec<T> => mapped(text(), decode, encode)

/** An optional string, with the empty string standing for undefined. */
const maybeText = mapped(
  text(),
  (value) => value || undefined,
  (value) => value ?? '',
)

/** A conditional pin or unpin: it is written only if the pin is unchanged since log index `decidedAt`. */
const decision = struct('ugorji', {
  type: field('t', text()),
  pin: field('p', pinCodec),
  decidedAt: field('i', uint()),
  /** The request's `traceparent`. */
  trace: own('s', maybeText),
  operation: own('o', maybeText),
})
/** The `decidedAt` value of an unconditional write. */
export const UNCONDITIONAL = Number.MAX_SAFE_INTEGER

/** Limits for a batch of log entries. */
const ENTRIES_MAX = 1_024
const ENTRIES_BYTES_MAX = 5 << 20

const committedWrite = struct('ugorji', {
  index: field('i', uint()),
  outcomes: field('o', array(text(), { maxLength: ENTRIES_MAX })),
})

const forwardedWrite = struct('ugorji', {
  type: field('t', text()),
  items: field('e', array(bytesView(), { maxLength: ENTRIES_MAX })),
  term: field('m', uint()),
  decidedAt: field('i', uint()),
})

const pinsetPoint: Codec<PinsetPoint> = mapped(
  struct('ugorji', {
    index: field('i', uint()),
    digest: field('d', text()),
    ledTerm: own('t', uint()),
    entryIndex: own('ei', uint()),
    entryTerm: own('et', uint()),
    clusterId: own('c', text()),
  }),
  ({ index, digest, ledTerm, entryIndex, entryTerm, clusterId }): PinsetPoint => ({
    index,
    digest,
    ...(ledTerm > 0 && { ledTerm }),
    ...(entryIndex > 0 && { entry: { index: entryIndex, term: entryTerm } }),
    ...(clusterId !== '' && { clusterId }),
  }),
  ({ index, digest, ledTerm = 0, entry, clusterId = '' }) => ({
    index,
    digest,
    ledTerm,
    entryIndex: entry?.index ?? 0,
    entryTerm: entry?.term ?? 0,
    clusterId,
  }),
)

/** Size limit for methods whose argument is an ID, a CID, a number or empty. */
const small = { argBytesMax: 1_024 }
/** Size limit for a list of 200 pins, which may have large metadata. */
const LIST_BYTES_MAX = 256 << 20
/**
 * Size limit for a fetched block. It equals the limit for uploaded blocks, so that any block that an add can store can
 * also be fetched.
 */
const BLOCK_BYTES_MAX = clusterMethods['IPFSConnector.BlockStream'].argBytesMax
/** Maximum number of CIDs per `Cluster.PinSizes` request. */
export const SIZES_PER_CALL = 200
/** Size limit for the roots of an upload, which has one for each top-level file unless it is wrapped. */
const ROOTS_BYTES_MAX = 64 << 20
const SIZES_BYTES_MAX = 256 << 10
const pinSizes = z
  .array(z.object({ depth: z.int(), bytes: z.int().nonnegative() }).nullable())
  .max(SIZES_PER_CALL)
  .readonly()
/** Size limit for the IDs of all members, and of the nodes that IPFS is connected to. */
const LINKS_BYTES_MAX = 4 << 20
/** Size limit for the status of a peer's raft log, which may list a few hundred members. */
const LOG_STATUS_BYTES_MAX = 64 << 10

/**
 * All peer-to-peer RPC methods: Go's, plus extensions that Go peers reject. `access` defines who may call a method. If
 * a method has an `as` property, it is exposed under that name in `RemotePeers` (client side) and `LocalPeer` (server
 * side).
 */
export const peerMethods = defineMethods({
  ...clusterMethods,
  ...operationMethods,
  /** Like `PinTracker.StatusAll`, but batches many statuses per message, which is several times faster. */
  'PinTracker.StatusLists': streaming({
    ...small,
    arg: int(),
    reply: pinInfoListCodec,
    access: 'trusted',
    replyBytesMax: LIST_BYTES_MAX,
  }),
  /** Lists the pins whose state in the peer's IPFS node differs from their allocations. */
  'PinTracker.ReplicaReport': streaming({
    arg: json(decodeReportRequest, JSON.stringify),
    reply: json(decodeReportChunk, JSON.stringify),
    access: 'trusted',
  }),
  /** Returns the peer's part of the connection graph. It first calls the given members, to check that they respond. */
  'Cluster.Links': unary({
    as: 'links',
    arg: array(requiredPeerId()),
    reply: json(decodePeerLinks, JSON.stringify),
    access: 'trusted',
    argBytesMax: 64 << 10,
    replyBytesMax: LINKS_BYTES_MAX,
  }),
  /** Returns the first few of the blocks, with nil for each of which the peer has no intact copy. */
  'IPFSConnector.PullBlocks': unary({
    as: 'pullBlocks',
    isBulk: true,
    isBatched: true,
    batchedBytesMax: ONE_CID_BYTES,
    arg: wantedRun,
    reply: blockRun,
    release: releaseRun,
    access: 'trusted',
    replyBytesMax: RUN_BYTES + BLOCK_BYTES_MAX,
  }),
  /** Returns a block if the peer has an intact copy, otherwise empty bytes. */
  'IPFSConnector.BlockGet': unary({
    ...small,
    as: 'blockGet',
    isBulk: true,
    isBatched: true,
    arg: requiredCid(),
    reply: bytesView({ isImmutable: true }),
    access: 'trusted',
    replyBytesMax: BLOCK_BYTES_MAX,
  }),
  /** Names some of the pins that include a block and that a gateway may serve. It does not wait for the index. */
  'Gateway.BlockOwners': unary({
    as: 'blockOwners',
    arg: requiredCid(),
    reply: blockOwners,
    access: 'trusted',
    argBytesMax: 16 << 10,
  }),
  /** Returns a `BLOCK_STATE` for each block. */
  'Upload.MissingBlocks': unary({
    as: 'missingBlocks',
    arg: blockRefs,
    reply: bytes(),
    access: 'trusted',
    replyBytesMax: 2 * BATCH_BLOCKS,
  }),
  /** Gives a small upload a lease of a minute, and stores all its blocks. */
  'Upload.StoreAll': unary({
    as: 'storeAll',
    isBulk: true,
    isBatched: true,
    batchedBytesMax: 2 * SHARED_BYTES,
    arg: smallUpload,
    reply: empty(),
    access: 'trusted',
    argBytesMax: 2 * SMALL_BYTES,
  }),
  /** Gives an upload a lease, which protects its blocks from garbage collection. */
  'Upload.Begin': unary({ ...small, as: 'beginUpload', arg: beginUpload, reply: batchSupport, access: 'trusted' }),
  /** Stores a batch of blocks under the lease of an upload. The stream has no replies: its end is the answer. */
  'Upload.StoreBatch': streaming({
    isBulk: true,
    arg: batchMessage,
    reply: empty(),
    access: 'trusted',
    argBytesMax: BLOCK_BYTES_MAX,
  }),
  /** Fetches the blocks that an incremental upload has left out, and returns whether its DAGs are complete. */
  'Upload.CompleteDags': unary({ as: 'completeDags', arg: completeDags, reply: bool(), access: 'trusted' }),
  /** Ends the lease of an upload, and returns whether it has lasted until now. */
  'Upload.End': unary({
    as: 'endUpload',
    isBatched: true,
    arg: endUpload,
    reply: bool(),
    access: 'trusted',
    argBytesMax: ROOTS_BYTES_MAX,
  }),
  /** Returns the pin sizes in the order of the CIDs, with null for unknown sizes. */
  'Cluster.PinSizes': unary({
    as: 'pinSizes',
    arg: array(requiredCid(), { maxLength: SIZES_PER_CALL }),
    reply: json((text) => pinSizes.parse(JSON.parse(text)), JSON.stringify),
    access: 'trusted',
    argBytesMax: SIZES_BYTES_MAX,
    replyBytesMax: SIZES_BYTES_MAX,
  }),
  /** Returns one byte per CID, stating how much of its content the peer holds locally. */
  'PinTracker.Holdings': unary({
    as: 'holdings',
    arg: array(requiredCid(), { maxLength: HOLDINGS_MAX }),
    reply: bytes(),
    access: 'trusted',
    argBytesMax: 64 << 10,
    replyBytesMax: 1_024,
  }),
  /**
   * Returns whether the peer's IPFS node stores all blocks of a pin from the pinset, even if IPFS has not pinned them.
   * The pinned root of a direct pin that became recursive counts too.
   */
  'PinTracker.StoresWhole': unary({
    ...small,
    as: 'storesWhole',
    arg: requiredCid(),
    reply: bool(),
    access: 'trusted',
    replyBytesMax: 1_024,
  }),
  /** Like `PinTracker.StoresWhole`, for a pin that the peer's pinset may lack. */
  'PinTracker.HasContent': unary({
    ...small,
    as: 'hasContent',
    arg: json((text) => contentRequest.parse(JSON.parse(text)), JSON.stringify),
    reply: bool(),
    access: 'trusted',
    replyBytesMax: 1_024,
  }),
  /** Returns the first of the pins that the peer keeps in IPFS although the pinset lacks them. */
  'PinTracker.Orphans': unary({
    ...small,
    as: 'orphans',
    arg: empty(),
    reply: array(requiredCid(), { maxLength: ORPHANS_MAX }),
    access: 'trusted',
    replyBytesMax: 1 << 20,
  }),
  /** Returns the roots of the DAGs that the peer is reading for its clients. Release 2.0.0 lacks this method. */
  'Cluster.Downloads': unary({
    ...small,
    as: 'downloads',
    arg: empty(),
    reply: array(requiredCid(), { maxLength: DOWNLOADS_MAX }),
    access: 'trusted',
    replyBytesMax: 4 << 20,
  }),
  /** Starts reading the peer's replica of a pin from disk, or tells how that read has ended. */
  'PinTracker.ReadReplica': unary({
    ...small,
    as: 'readReplica',
    arg: json((text) => readRequest.parse(JSON.parse(text)), JSON.stringify),
    reply: json((text) => readResult.parse(text), String),
    access: 'trusted',
    replyBytesMax: 1_024,
  }),
  /** Like `Cluster.RepoGCLocal`, but also deletes the blocks of pins that have no confirmed replica. */
  'Cluster.RepoGCForced': unary({ ...clusterMethods['Cluster.RepoGCLocal'], as: 'repoGcForced' }),
  /** Returns history entries, for a peer that caught up from a snapshot. */
  'Cluster.History': unary({
    ...small,
    as: 'history',
    arg: json((text) => historyRequest.parse(JSON.parse(text)), JSON.stringify),
    reply: json((text) => historyPage.parse(JSON.parse(text)), JSON.stringify),
    access: 'trusted',
    replyBytesMax: LIST_BYTES_MAX,
  }),
  /**
   * Ends the undo grace period of one or all operations. Returns the number of CIDs that the peer unpinned from IPFS.
   */
  'Cluster.Purge': unary({ ...small, as: 'purge', arg: maybeText, reply: uint(), access: 'trusted' }),
  /** Publishes the peer's open crdt batch, and returns the version of its pinset after that. */
  'Consensus.SealBatch': unary({
    ...small,
    as: 'sealBatch',
    arg: empty(),
    reply: text(),
    access: 'trusted',
    replyBytesMax: 32 << 10,
  }),
  /** Delivers a pubsub message between peers that have no gossipsub. */
  'Cluster.Publish': unary({
    arg: struct('ugorji', { topic: field('t', text()), data: field('d', bytes()) }),
    reply: empty(),
    access: 'trusted',
    argBytesMax: 65_536,
  }),
  /** Gives the caller's latest metrics to the hub, which relays them to all members. */
  'Cluster.ReportMetrics': unary({
    as: 'reportMetrics',
    arg: agedMetrics,
    reply: empty(),
    access: 'trusted',
    argBytesMax: 1 << 20,
  }),
  /** A long poll for the metrics of all members. Only the hub answers it. */
  'Cluster.WatchMetrics': unary({
    ...small,
    as: 'watchMetrics',
    arg: metricWatch,
    reply: metricTable,
    access: 'trusted',
    replyBytesMax: 32 << 20,
  }),
  /** Returns a log index that includes every write acknowledged before the call. Leader only. */
  'Consensus.ReadIndex': unary({ ...small, as: 'readIndex', arg: empty(), reply: uint(), access: 'trusted' }),
  /** Commits a write of any type, but only in the term that the caller names. Release 2.0.0 has the next three instead. */
  'Consensus.Write': unary({
    isBatched: true,
    arg: forwardedWrite,
    reply: committedWrite,
    access: 'trusted',
    argBytesMax: ENTRIES_BYTES_MAX,
    replyBytesMax: LIST_BYTES_MAX,
  }),
  /** Writes a pin or unpin, unless the pin has been written since the caller read it. */
  'Consensus.LogDecision': unary({ arg: decision, reply: empty(), access: 'trusted' }),
  /** Commits a batch of encoded log entries, and returns the index of the last one. */
  'Consensus.LogEntries': unary({
    arg: array(bytesView(), { maxLength: ENTRIES_MAX }),
    reply: uint(),
    access: 'trusted',
    argBytesMax: ENTRIES_BYTES_MAX,
  }),
  /** Commits account commands, and returns their outcomes and the index of the last one. */
  'Consensus.LogCommands': unary({
    arg: array(text(), { maxLength: ENTRIES_MAX }),
    reply: committedWrite,
    access: 'trusted',
    argBytesMax: ENTRIES_BYTES_MAX,
    replyBytesMax: LIST_BYTES_MAX,
  }),
  /** Names the optional log commands and records that the peer can apply. It is served even while the peer is starting. */
  'Consensus.Features': unary({
    ...small,
    arg: empty(),
    reply: array(text(), { maxLength: 64 }),
    access: 'open',
    replyBytesMax: 4_096,
  }),
  /** Returns what another member ran when the peer last heard of it, if it knows. */
  'Cluster.RecordedRelease': unary({
    ...small,
    as: 'recordedRelease',
    arg: requiredPeerId(),
    reply: maybeText,
    access: 'trusted',
    replyBytesMax: 1_024,
  }),
  /** Like `Cluster.RecordedRelease`, for the kind of a member's IPFS node. */
  'Cluster.RecordedNode': unary({
    ...small,
    as: 'recordedNode',
    arg: requiredPeerId(),
    reply: maybeText,
    access: 'trusted',
    replyBytesMax: 1_024,
  }),
  /** Exchanges the records of admitted and removed peers. Release 2.0.0 lacks this method. */
  'Cluster.Admissions': unary({
    as: 'admissions',
    arg: json(decodeAdmissionCounts, JSON.stringify),
    reply: json(decodeAdmissionCounts, JSON.stringify),
    access: 'trusted',
    argBytesMax: ADMISSIONS_BYTES_MAX,
    replyBytesMax: ADMISSIONS_BYTES_MAX,
  }),
  /** Ends anonymous access to the peer's APIs. A peer that is starting or joining serves it too, and knows no members. */
  'Cluster.RequireCredentials': unary({
    ...small,
    as: 'requireCredentials',
    arg: empty(),
    reply: empty(),
    access: 'open',
  }),
  /** Makes the peer mark its data as needing version 2 of the accounts. It is served like `RequireCredentials`. */
  'Cluster.PrepareAccountsV2': unary({
    ...small,
    as: 'prepareAccountsUpgrade',
    arg: empty(),
    reply: empty(),
    access: 'open',
  }),
  /** The same for version 3. */
  'Cluster.PrepareAccountsV3': unary({
    ...small,
    as: 'prepareAccountsV3',
    arg: empty(),
    reply: empty(),
    access: 'open',
  }),
  /** Reports how far the peer has got with pins that accounts wait for. */
  'PinTracker.Progress': unary({
    as: 'progress',
    arg: json((text) => progressRequest.parse(JSON.parse(text)), JSON.stringify),
    reply: json((text) => progressReply.parse(JSON.parse(text)), JSON.stringify),
    access: 'trusted',
    argBytesMax: SIZES_BYTES_MAX,
    replyBytesMax: SIZES_BYTES_MAX,
  }),
  /** Asks which webhook events the peer takes care of. `@cluster/webhooks` defines the texts; without it, the reply is empty. */
  'Cluster.Webhooks': unary({
    as: 'webhooks',
    arg: text(),
    reply: text(),
    access: 'trusted',
    argBytesMax: 16 << 10,
    replyBytesMax: 16 << 10,
  }),
  /** Returns the cluster ID, if known, for a peer that is about to join. */
  'Consensus.ClusterID': unary({
    ...small,
    as: 'clusterId',
    arg: empty(),
    reply: maybeText,
    access: 'open',
    replyBytesMax: 1_024,
  }),
  /**
   * Returns the pinset digest at the caller's log index, or at the callee's last index if that is lower. Non-members
   * may call this too, because in a split brain each side may have removed the other from its peerset.
   */
  'Consensus.ComparePinset': unary({
    ...small,
    as: 'comparePinset',
    arg: pinsetPoint,
    reply: pinsetPoint,
    access: 'open',
    replyBytesMax: 1_024,
  }),
  /**
   * Exchanges the status of the two peers' raft logs, for example whether a peer has no log yet or has lost it. A peer
   * serves this method even while it is starting.
   */
  'Consensus.Standing': unary({
    arg: text(),
    reply: text(),
    access: 'open',
    argBytesMax: LOG_STATUS_BYTES_MAX,
    replyBytesMax: LOG_STATUS_BYTES_MAX,
  }),
})
export type PeerMethods = typeof peerMethods
