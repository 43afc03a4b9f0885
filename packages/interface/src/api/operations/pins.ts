/** Pins, their status, and their changes. */

import type { ErrorCode } from '../../errors.ts'
import type { StateAge } from '../../peer-status.ts'
import type { CidText, Pin, PinOptions, SizedPin } from '../../pin.ts'
import type { PinListOptions, StateChange } from '../../ports.ts'
import type { AbortOptions, ChangeOptions } from '../../runtime.ts'
import type { GlobalPinInfo, StatusFilter } from '../../status.ts'
import { millisOf } from '../../time.ts'
import type { VerifyOptions } from '../../verify.ts'
import { stateChange } from '../change-json.ts'
import { method, one, operation, route, signature, stream } from '../operation.ts'
import {
  CIDS,
  CONSISTENT,
  DEGRADED,
  EXPIRES_BEFORE,
  LARGEST,
  LOCAL,
  MISPLACED,
  NEWEST,
  option,
  PIN_OPTIONS,
  PIN_TYPE_FILTER,
  SELECTION,
  SINCE,
  SKIP,
  SORT,
  STATUS_FILTER,
  UNAVAILABLE,
  UNDER_REPLICATED,
} from '../parameters.ts'
import { storedPin, submittedPin } from '../pin-json.ts'
import { MILLIS } from '../plain.ts'
import { pinFaults, replicaHealth } from '../replica-json.ts'
import * as s from '../schema.ts'
import { globalPinInfo, trackerStatus } from '../status-json.ts'
import { GROUP } from './history.ts'

/** Unix milliseconds, written as Go writes a time. */
const time = s.withPlain(
  s.convert(s.withDefault(s.time, 0n), (ms: number) => BigInt(Math.trunc(ms)) * 1_000_000n, millisOf),
  MILLIS,
)

const operationExplanation = s.named('OperationExplanation', () =>
  s.struct({
    kind: s.doc(
      s.withDefault(s.oneOf(['pin', 'unpin', 'remote']), 'pin'),
      '`remote` unpins a replica whose pin is now allocated to other peers',
    ),
    status: trackerStatus,
    attempts: s.count,
    since: s.doc(time, 'when the status last changed'),
    queue: s.nullable(s.oneOf(['priority', 'normal', 'unpin'])),
    /** The pool that the pin runs in or waits for, by where its content is. During `check`, that is not known yet. */
    slot: s.forPeers(s.oneOf(['local', 'check', 'member', 'search'])),
    position: s.nullable(s.count, 'number of pins or unpins ahead in the queue'),
    startedAt: s.nullable(time),
    blocks: s.nullable(s.count, 'blocks fetched by the current or last attempt'),
    bytes: s.nullable(s.count),
    blockRate: s.nullable(s.float, 'blocks per second since the attempt started'),
    lastProgressAt: s.nullable(time),
    stalled: s.doc(s.boolean, 'no block has arrived recently'),
    /** Why no block arrives, if IPFS has reported that. */
    stall: s.forPeers(s.object({ cause: s.string, fix: s.string })),
    lastError: s.string,
    lastErrorCode: s.nullable(s.nonEmpty<ErrorCode>(s.string)),
    nextTryAt: s.nullable(time),
  }),
)
/** An operation on a CID in the IPFS daemon. Times are unix milliseconds. */
export interface OperationExplanation extends s.Infer<typeof operationExplanation> {}

const trackerExplanation = s.named('TrackerExplanation', () =>
  s.struct({
    cid: s.cid,
    /** `started` once pinning has begun, and `held` once it has completed. */
    ledger: s.nullable(s.oneOf(['started', 'held']), 'whether the cluster created the pin in this IPFS node'),
    ipfsAway: s.keyed('ipfs_unreachable', s.nullable(s.object({ error: s.string, sinceMs: s.keyed('since', time) }))),
    paused: s.doc(s.boolean, 'pinning is paused for garbage collection'),
    operation: s.nullable(operationExplanation),
  }),
)
/** The state of a CID in one peer's pin tracker. */
export interface TrackerExplanation extends s.Infer<typeof trackerExplanation> {}

const holdExplanation = s.named('HoldExplanation', () =>
  s.struct({
    reason: s.doc(
      s.string,
      'such as `undo`, `handover` or `grace-period`; `unpin-pending` or `collection-pending` if nothing holds the content. Later releases may add reasons',
    ),
    until: s.nullable(time, 'when the hold ends; null if an event ends it'),
    cause: s.string,
    fix: s.doc(s.string, 'how to free the space'),
  }),
)
/** A reason why a peer still stores content that is not allocated to it. `until` is in unix milliseconds. */
export interface HoldExplanation extends s.Infer<typeof holdExplanation> {}

const holds = s.optional(
  s.list(holdExplanation),
  'why the peer still stores a CID that is not allocated to it; empty if it lacks the root block. Absent if the CID is allocated to it, or the peer cannot tell',
)

/** The state of a pin on one peer, as that peer explains it. */
const localExplanation = s.struct({
  inPinset: s.boolean,
  /** The pin's type in IPFS, or the error if IPFS is unreachable. */
  ipfs: s.string,
  tracker: trackerExplanation,
  holds,
  /** The most likely cause if something is wrong, otherwise empty. */
  cause: s.string,
  fix: s.string,
})
export type LocalExplanation = s.Infer<typeof localExplanation>

const peerExplanation = s.named('PeerExplanation', () =>
  s.struct({
    peer: s.peerId,
    peername: s.string,
    allocated: s.boolean,
    allocation: s.doc(s.string, 'why the pin is or is not allocated to this peer'),
    status: trackerStatus,
    error: s.string,
    inPinset: s.nullable(
      s.boolean,
      'whether the peer has the pin in its pinset. This field, `ipfs` and `tracker` are null if the peer is unreachable or is a Go peer',
    ),
    ipfs: s.nullable(
      s.nonEmpty(s.string),
      'pin state in the IPFS node (recursive, direct or unpinned), or the error that the IPFS node returned',
    ),
    tracker: s.nullable(trackerExplanation),
    holds,
    cause: s.doc(s.string, 'the most likely cause of the pin status; empty if there is no problem'),
    fix: s.string,
  }),
)
/** Explains the status of a pin on one peer. */
export interface PeerExplanation extends s.Infer<typeof peerExplanation> {}

const pinExplanation = s.named('PinExplanation', () =>
  s.struct({
    cid: s.cid,
    pin: s.nullable(storedPin, 'null if the CID is not in the pinset'),
    peers: s.list(peerExplanation),
  }),
)
export interface PinExplanation extends s.Infer<typeof pinExplanation> {}

const pinsetCheck = s.named('PinsetCheck', () =>
  s.struct({
    peer: s.peerId,
    peername: s.string,
    pins: s.doc(s.count, 'number of pins allocated to this peer'),
    pending: s.doc(s.count, 'how many of the allocated pins are still being pinned'),
    blocks: s.doc(s.count, 'number of blocks read back from disk'),
    bytes: s.int64,
    partlyRead: s.optional(s.count, 'only for a sample: the number of pins of which it has left blocks unread'),
    faults: s.doc(pinFaults, 'problems found; the peer repairs those with `has_copy`, and keeps trying the others'),
    more: s.doc(s.count, 'number of faults omitted from `faults`, which is capped at 1,000'),
    notChecked: s.optional(
      s.object({ count: s.count, examples: pinFaults }),
      'pins with blocks that could not be checked, such as those of an unknown codec; absent if none',
    ),
    malformed: s.optional(
      s.object({ count: s.count, examples: pinFaults }),
      'pins whose blocks are intact, but not all valid UnixFS, which no repair can change; absent if none',
    ),
    error: s.doc(s.string, 'why the check is incomplete'),
    replicas: s.optional(
      replicaHealth,
      'the unhealthy pins among those that existed at the start; only in the last result for all pins on all peers',
    ),
  }),
)
/** The result of comparing the pinset with what the IPFS daemon of one peer holds. */
export interface PinsetCheck extends s.Infer<typeof pinsetCheck> {}

const wantedCheck = s.object({ cid: s.nullable(s.cid), isWhole: s.boolean })

const FULL = option.boolean('full', 'isWhole', 'read every block of every pin, instead of a random sample')

export const PIN_OPERATIONS = {
  /** `filter` is a bitmask of PinType values. Pins are listed in key order. */
  allocations: operation('GET /allocations', 'read', 'List the pinset.', stream(storedPin), {
    query: [PIN_TYPE_FILTER, ...SELECTION, EXPIRES_BEFORE, NEWEST, LARGEST, SORT, SKIP, CONSISTENT],
    hasMetadataFilter: true,
    handler: 'pins',
    signature: signature<(filter: number, options?: PinListOptions) => AsyncIterable<readonly SizedPin[]>>(),
  }),
  allocation: operation('GET /allocations/:hash', 'read', 'Get one pin from the pinset.', one(storedPin), {
    query: [CONSISTENT, ...PIN_OPTIONS],
    handler: 'pinGet',
  }),
  /**
   * `withReplication` adds `replication` to each pin that one of its peers lacks, also if all of them are absent, and
   * omits the pins that need no replicas.
   */
  statusAll: operation('GET /pins', 'read', 'List the status of pins.', stream(globalPinInfo), {
    query: [LOCAL, STATUS_FILTER, CIDS, UNDER_REPLICATED, UNAVAILABLE, DEGRADED, MISPLACED, ...SELECTION, CONSISTENT],
    hasMetadataFilter: true,
    signature:
      signature<
        (
          filter: StatusFilter,
          options?: { local?: boolean; withReplication?: boolean } & AbortOptions,
        ) => AsyncIterable<readonly GlobalPinInfo[]>
      >(),
  }),
  /** If an account has pinned the CID in both modes, `mode` selects the request. The default is the recursive one. */
  status: operation('GET /pins/:hash', 'read', 'Get the status of one pin.', one(globalPinInfo), {
    query: [LOCAL, CONSISTENT, ...PIN_OPTIONS],
    signature:
      signature<
        (cid: CidText, options?: { local?: boolean; mode?: Pin['mode'] } & AbortOptions) => Promise<GlobalPinInfo>
      >(),
  }),
  recover: operation('POST /pins/:hash/recover', 'admin', 'Retry a failed pin.', one(globalPinInfo), {
    query: [LOCAL, ...PIN_OPTIONS],
  }),
  recoverAll: operation('POST /pins/recover', 'admin', 'Retry all failed pins.', stream(globalPinInfo), {
    query: [LOCAL],
  }),
  pin: operation('POST /pins/:hash', 'pin', 'Pin a CID.', one(submittedPin), {
    query: PIN_OPTIONS,
    hasOptionsInBody: true,
    signature: signature<(pin: Pin, options?: ChangeOptions) => Promise<Pin>>(),
  }),
  pinPath: operation('POST /pins/:namespace/*', 'pin', 'Resolve an IPFS path and pin its CID.', one(submittedPin), {
    query: PIN_OPTIONS,
    hasOptionsInBody: true,
    signature: signature<(path: string, pinOptions: PinOptions, options?: ChangeOptions) => Promise<Pin>>(),
  }),
  unpin: operation('DELETE /pins/:hash', 'unpin', 'Unpin a CID.', one(storedPin), { query: [...PIN_OPTIONS, GROUP] }),
  unpinPath: operation(
    'DELETE /pins/:namespace/*',
    'unpin',
    'Resolve an IPFS path and unpin its CID.',
    one(storedPin),
    {
      query: [...PIN_OPTIONS, GROUP],
    },
  ),
  /** Returns the same result as `pin`, including the allocations, or throws the same error. */
  plan: operation(
    'GET /plan/:hash',
    'pin',
    'Preview the pin and allocations that pinning a CID would create. Changes nothing.',
    one(submittedPin),
    {
      query: [CONSISTENT, ...PIN_OPTIONS],
      as: 'pinDryRun',
      signature: signature<(pin: Pin, options?: AbortOptions) => Promise<Pin>>(),
    },
  ),
  planPath: operation(
    'GET /plan/:namespace/*',
    'pin',
    'Preview the pin and allocations that pinning an IPFS path would create. Changes nothing.',
    one(submittedPin),
    {
      query: [CONSISTENT, ...PIN_OPTIONS],
      as: 'pinPathDryRun',
      signature: signature<(path: string, pinOptions: PinOptions, options?: AbortOptions) => Promise<Pin>>(),
    },
  ),
  explain: operation(
    'GET /pins/:hash/explain',
    'admin',
    'Explain the status of a pin on each peer, and suggest a fix.',
    one(pinExplanation),
    { query: [CONSISTENT], peerCall: { name: 'PinTracker.Explain', input: s.cid, output: localExplanation } },
  ),
  /** Yields the result of each peer as it finishes. */
  verify: operation(
    'POST /verify',
    'admin',
    'Verify the IPFS node of each peer against the pinset, and fetch missing or corrupt blocks from other peers.',
    stream(pinsetCheck),
    // An ignored parameter could turn a full check into a sample, which then reports success.
    {
      query: [FULL, LOCAL],
      isStrict: true,
      signature: signature<(options?: VerifyOptions & AbortOptions) => AsyncIterable<readonly PinsetCheck[]>>(),
      peerCall: { name: 'PinTracker.Verify', input: wantedCheck, output: pinsetCheck },
    },
  ),
  verifyCid: route('POST /verify/:hash', 'admin', 'Verify and repair every block of one pin.', stream(pinsetCheck), {
    query: [LOCAL],
  }),
  /**
   * Yields changes in log order, indefinitely. `since` is the index of the last change that the caller has seen; without
   * it, only new changes are yielded. A `replaced` change means that some are no longer available, and the caller must
   * read the whole pinset again. Throws STOPPED.
   */
  changes: operation(
    'GET /events',
    'read',
    'Stream pinset changes as they happen.',
    { kind: 'events', codec: stateChange } as const,
    {
      query: [SINCE, CONSISTENT],
      signature: signature<(options?: { since?: number } & AbortOptions) => AsyncIterable<readonly StateChange[]>>(),
    },
  ),
  /**
   * Replaces the pin of the CID `from` with `pin`, without waiting for the new content. The old pin is removed once enough
   * peers hold the new one, which gets at least as many replicas as the old one had, or as it has already.
   */
  replace: method('admin', 'promise', signature<(from: CidText, pin: Pin, options?: ChangeOptions) => Promise<Pin>>()),
  stateAge: method('any', 'value', signature<() => StateAge>()),
  /**
   * Resolves when this peer has applied every write that any peer acknowledged before the call, which makes subsequent
   * reads linearizable. Throws NO_LEADER, CATCHING_UP, NO_CONSISTENT_READ.
   */
  readBarrier: method('any', 'promise', signature<(options?: AbortOptions) => Promise<void>>()),
} as const
