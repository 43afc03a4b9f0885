import type { VerifyOptions } from '@cluster/interface'
import { array, bool, bytes, type Codec, empty, field, int, mapped, own, struct, text, uint } from '@cluster/msgpack'
import { clusterMethods, defineMethods, pinCodec, pinInfoListCodec, requiredCid, streaming, unary } from '@cluster/rpc'
import * as z from 'zod'
import { HOLDINGS_MAX } from '../tracker/holders.ts'
import { historyPage, historyRequest } from './history.ts'
import { decodePeerOverview, encodePeerOverview } from './peer-overview.ts'
import { decodeLocalExplanation, encodeLocalExplanation } from './pin-explanation.ts'
import { decodePinsetCheck, decodeVerifyOptions, encodePinsetCheck, encodeVerifyOptions } from './pinset-check.ts'
import { decodeReportChunk, decodeReportRequest } from './replica-report.ts'

/** JSON in a text. That is enough for methods that only our peers have, and that are not called often. */
const json = <T>(decode: (text: string) => T, encode: (value: T) => string): Codec<T> => mapped(text(), decode, encode)

/** The empty text stands for none. */
const maybeText = mapped(
  text(),
  (value) => value || undefined,
  (value) => value ?? '',
)

/** A pin or unpin that is only written if the pin has not changed since this log entry. */
const decision = struct('ugorji', {
  type: field('t', text()),
  pin: field('p', pinCodec),
  decidedAt: field('i', uint()),
  /** The `traceparent` of the request. Peers of earlier releases pass over it. */
  trace: own('s', maybeText),
  operation: own('o', maybeText),
})
/** For a write that counts whatever others have written since. */
export const AT_ANY_TIME = Number.MAX_SAFE_INTEGER

/** The digest of the pinset of a peer after a log entry. With index 0 the peer does not know it. */
export interface PinsetPoint {
  readonly index: number
  readonly digest: string
  /** In a reply: the raft term, if the peer follows a leader in it or leads. Otherwise 0. */
  readonly ledTerm?: number
  /** The applied log entry that is meant, also if its digest is unknown. Earlier releases do not send it. */
  readonly entry?: { readonly index: number; readonly term: number }
}
const pinsetPoint: Codec<PinsetPoint> = mapped(
  struct('ugorji', {
    index: field('i', uint()),
    digest: field('d', text()),
    ledTerm: own('t', uint()),
    entryIndex: own('ei', uint()),
    entryTerm: own('et', uint()),
  }),
  ({ index, digest, ledTerm, entryIndex, entryTerm }): PinsetPoint => ({
    index,
    digest,
    ...(ledTerm > 0 && { ledTerm }),
    ...(entryIndex > 0 && { entry: { index: entryIndex, term: entryTerm } }),
  }),
  ({ index, digest, ledTerm = 0, entry }) => ({
    index,
    digest,
    ledTerm,
    entryIndex: entry?.index ?? 0,
    entryTerm: entry?.term ?? 0,
  }),
)

/** The argument is an id, a CID, a number, or nothing. */
const small = { argBytesMax: 1_024 }
/** A list has 200 pins, which may have large metadata. */
const LIST_BYTES_MAX = 256 << 20
/** A block that an add can store can also be fetched. */
const BLOCK_BYTES_MAX = clusterMethods['IPFSConnector.BlockStream'].argBytesMax
/** A thousand faults, each with the name of its pin. */
const CHECK_BYTES_MAX = 16 << 20
/** So many CIDs are in one question about sizes. */
export const SIZES_PER_CALL = 200
const SIZES_BYTES_MAX = 256 << 10
const pinSizes = z
  .array(z.object({ depth: z.int(), bytes: z.int().nonnegative() }).nullable())
  .max(SIZES_PER_CALL)
  .readonly()
const lines = z.array(z.string()).readonly()
/** Some hundred lines, which may have long fields. */
const LOG_BYTES_MAX = 8 << 20
const configValues = z.array(z.object({ key: z.string(), value: z.string(), origin: z.string() })).readonly()
/** Lists of users' peers and tags may be long. */
const CONFIG_BYTES_MAX = 1 << 20
/** An error text may be long. */
const OVERVIEW_BYTES_MAX = 64 << 10
/** The peerset of some hundred peers. */
const STANDING_BYTES_MAX = 64 << 10

/**
 * All that peers ask of each other: the methods of Go, and others, which Go peers refuse. Who may call a method is its
 * `access`. A method with `as` is a function of `RemotePeers` at the caller, and of `LocalPeer` at the callee.
 */
export const peerMethods = defineMethods({
  ...clusterMethods,
  /** The same as `PinTracker.StatusAll`, but with many statuses in one value, which is several times as fast. */
  'PinTracker.StatusLists': streaming({
    ...small,
    arg: int(),
    reply: pinInfoListCodec,
    access: 'trusted',
    replyBytesMax: LIST_BYTES_MAX,
  }),
  /** How the IPFS of that peer deviates from its allocations. */
  'PinTracker.ReplicaReport': streaming({
    arg: json(decodeReportRequest, JSON.stringify),
    reply: json(decodeReportChunk, JSON.stringify),
    access: 'trusted',
  }),
  /** How that peer is, at a glance. */
  'Cluster.Overview': unary({
    ...small,
    as: 'overview',
    arg: empty(),
    reply: json(decodePeerOverview, encodePeerOverview),
    access: 'trusted',
    replyBytesMax: OVERVIEW_BYTES_MAX,
  }),
  /** The latest lines of its log; none where it shows none. */
  'Cluster.Log': unary({
    ...small,
    as: 'log',
    arg: empty(),
    reply: json((text) => lines.parse(JSON.parse(text)), JSON.stringify),
    access: 'trusted',
    replyBytesMax: LOG_BYTES_MAX,
  }),
  /** What it runs with, without secrets. */
  'Cluster.Config': unary({
    ...small,
    as: 'config',
    arg: empty(),
    reply: json((text) => configValues.parse(JSON.parse(text)), JSON.stringify),
    access: 'trusted',
    replyBytesMax: CONFIG_BYTES_MAX,
  }),
  /** Why a pin has its status on that peer. */
  'PinTracker.Explain': unary({
    ...small,
    as: 'explain',
    arg: requiredCid(),
    reply: json(decodeLocalExplanation, encodeLocalExplanation),
    access: 'trusted',
    replyBytesMax: 1 << 20,
  }),
  /** A block, if that peer has it undamaged; else no bytes. */
  'IPFSConnector.BlockGet': unary({
    ...small,
    as: 'blockGet',
    arg: requiredCid(),
    reply: bytes(),
    access: 'trusted',
    replyBytesMax: BLOCK_BYTES_MAX,
  }),
  /** The sizes that this peer knows, in the order of the CIDs; null for the others. */
  'Cluster.PinSizes': unary({
    as: 'pinSizes',
    arg: array(requiredCid(), { maxLength: SIZES_PER_CALL }),
    reply: json((text) => pinSizes.parse(JSON.parse(text)), JSON.stringify),
    access: 'trusted',
    argBytesMax: SIZES_BYTES_MAX,
    replyBytesMax: SIZES_BYTES_MAX,
  }),
  /** What that peer holds of the content of each CID, without a search: one byte for each. */
  'PinTracker.Holdings': unary({
    as: 'holdings',
    arg: array(requiredCid(), { maxLength: HOLDINGS_MAX }),
    reply: bytes(),
    access: 'trusted',
    argBytesMax: 64 << 10,
    replyBytesMax: 1_024,
  }),
  /** Whether the IPFS of that peer stores all blocks of a pin of the pinset, pinned or not. */
  'PinTracker.StoresWhole': unary({
    ...small,
    as: 'storesWhole',
    arg: requiredCid(),
    reply: bool(),
    access: 'trusted',
    replyBytesMax: 1_024,
  }),
  /** Compares the pins that are allocated there with what its IPFS holds. */
  'PinTracker.Verify': unary({
    ...small,
    as: 'verifyLocal',
    arg: json<VerifyOptions>(decodeVerifyOptions, encodeVerifyOptions),
    reply: json(decodePinsetCheck, encodePinsetCheck),
    access: 'trusted',
    replyBytesMax: CHECK_BYTES_MAX,
  }),
  /** Entries of its history, for a peer that has caught up through a snapshot. */
  'Cluster.History': unary({
    ...small,
    as: 'history',
    arg: json((text) => historyRequest.parse(JSON.parse(text)), JSON.stringify),
    reply: json((text) => historyPage.parse(JSON.parse(text)), JSON.stringify),
    access: 'trusted',
    replyBytesMax: LIST_BYTES_MAX,
  }),
  /** Ends the grace period of one operation, or of all. Replies with the number of CIDs that its IPFS has unpinned. */
  'Cluster.Purge': unary({ ...small, as: 'purge', arg: maybeText, reply: uint(), access: 'trusted' }),
  /** An index that includes everything that was acknowledged before the call. Only the leader can tell it. */
  'Consensus.ReadIndex': unary({ ...small, as: 'readIndex', arg: empty(), reply: uint(), access: 'trusted' }),
  /** Writes a decision on a pin, if the pin has not been written since. */
  'Consensus.LogDecision': unary({ arg: decision, reply: empty(), access: 'trusted' }),
  /** The identity of the cluster, for a peer that is about to join, if the asked peer knows it. */
  'Consensus.ClusterID': unary({
    ...small,
    as: 'clusterId',
    arg: empty(),
    reply: maybeText,
    access: 'open',
    replyBytesMax: 1_024,
  }),
  /**
   * The digest of the pinset after the same log entry, or after the last one that the asked peer has. Anybody may ask:
   * when a cluster has come apart, its two sides may not count each other as members.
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
   * Tells the other peer what this one has of a log, and gives what that one has. A peer answers it while it still
   * starts.
   */
  'Consensus.Standing': unary({
    arg: text(),
    reply: text(),
    access: 'open',
    argBytesMax: STANDING_BYTES_MAX,
    replyBytesMax: STANDING_BYTES_MAX,
  }),
})
export type PeerMethods = typeof peerMethods
