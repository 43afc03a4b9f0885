/** Pins, their status, and their changes. */

import {
  type ErrorCode,
  millisOf,
  type OperationExplanation,
  type PeerExplanation,
  type PinExplanation,
  type PinsetCheck,
  type TrackerExplanation,
} from '@cluster/interface'
import { stateChange } from '../change-json.ts'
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
  STATUS_FILTER,
  UNAVAILABLE,
  UNDER_REPLICATED,
} from '../parameters.ts'
import { storedPin, submittedPin } from '../pin-json.ts'
import { pinFaults, replicaHealth } from '../replica-json.ts'
import { one, route, stream } from '../route.ts'
import * as s from '../schema.ts'
import { globalPinInfo, trackerStatus } from '../status-json.ts'
import { GROUP } from './history.ts'

/** Unix milliseconds, written as Go writes a time. */
const time = s.convert(s.withDefault(s.time, 0n), (ms: number) => BigInt(Math.trunc(ms)) * 1_000_000n, millisOf)

const operationExplanation = s.named('OperationExplanation', () =>
  s.object<Omit<OperationExplanation, 'slot' | 'stall'>>({
    kind: s.withDefault(s.oneOf(['pin', 'unpin', 'remote']), 'pin'),
    status: trackerStatus,
    attempts: s.count,
    since: time,
    queue: s.nullable(s.oneOf(['priority', 'normal', 'unpin'])),
    position: s.nullable(s.count, 'number of operations ahead in the queue'),
    startedAt: s.nullable(time),
    blocks: s.nullable(s.count, 'blocks fetched by the current or last attempt'),
    bytes: s.nullable(s.count),
    blockRate: s.nullable(s.float, 'blocks per second since the attempt started'),
    lastProgressAt: s.nullable(time),
    stalled: s.doc(s.boolean, 'no block has arrived recently'),
    lastError: s.string,
    lastErrorCode: s.nullable(s.nonEmpty<ErrorCode>(s.string)),
    nextTryAt: s.nullable(time),
  }),
)

const trackerExplanation = s.named('TrackerExplanation', () =>
  s.object<TrackerExplanation>({
    cid: s.cid,
    ledger: s.nullable(s.oneOf(['started', 'held']), 'whether the cluster created the pin in this IPFS node'),
    ipfsAway: s.keyed('ipfs_unreachable', s.nullable(s.object({ error: s.string, sinceMs: s.keyed('since', time) }))),
    paused: s.doc(s.boolean, 'pinning is paused for garbage collection'),
    operation: s.nullable(operationExplanation),
  }),
)

const peerExplanation = s.named('PeerExplanation', () =>
  s.object<PeerExplanation>({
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
    cause: s.doc(s.string, 'the most likely cause of the pin status; empty if there is no problem'),
    fix: s.string,
  }),
)

const pinExplanation = s.named('PinExplanation', () =>
  s.object<PinExplanation>({
    cid: s.cid,
    pin: s.nullable(storedPin, 'null if the CID is not in the pinset'),
    peers: s.list(peerExplanation),
  }),
)

const pinsetCheck = s.named('PinsetCheck', () =>
  s.object<PinsetCheck>({
    peer: s.peerId,
    peername: s.string,
    pins: s.doc(s.count, 'number of pins allocated to this peer'),
    pending: s.doc(s.count, 'how many of the allocated pins are still being pinned'),
    blocks: s.doc(s.count, 'number of blocks read back from disk'),
    bytes: s.int64,
    faults: s.doc(pinFaults, 'problems found; the peer is repairing them'),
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

const FULL = option.boolean('full', 'isWhole', 'read every block of every pin, instead of a random sample')

export const PIN_ROUTES = {
  allocations: route('GET /allocations', 'read', 'List the pinset.', stream(storedPin), {
    query: [PIN_TYPE_FILTER, ...SELECTION, EXPIRES_BEFORE, NEWEST, LARGEST, SKIP, CONSISTENT],
    hasMetadataFilter: true,
  }),
  allocation: route('GET /allocations/:hash', 'read', 'Get one pin from the pinset.', one(storedPin), {
    query: [CONSISTENT, ...PIN_OPTIONS],
  }),
  statusAll: route('GET /pins', 'read', 'List the status of pins.', stream(globalPinInfo), {
    query: [LOCAL, STATUS_FILTER, CIDS, UNDER_REPLICATED, UNAVAILABLE, DEGRADED, MISPLACED, ...SELECTION, CONSISTENT],
    hasMetadataFilter: true,
  }),
  status: route('GET /pins/:hash', 'read', 'Get the status of one pin.', one(globalPinInfo), {
    query: [LOCAL, CONSISTENT, ...PIN_OPTIONS],
  }),
  recover: route('POST /pins/:hash/recover', 'admin', 'Retry a failed pin.', one(globalPinInfo), {
    query: [LOCAL, ...PIN_OPTIONS],
  }),
  recoverAll: route('POST /pins/recover', 'admin', 'Retry all failed pins.', stream(globalPinInfo), { query: [LOCAL] }),
  pin: route('POST /pins/:hash', 'pin', 'Pin a CID.', one(submittedPin), {
    query: PIN_OPTIONS,
    hasOptionsInBody: true,
  }),
  pinPath: route('POST /pins/:namespace/*', 'pin', 'Resolve an IPFS path and pin its CID.', one(submittedPin), {
    query: PIN_OPTIONS,
    hasOptionsInBody: true,
  }),
  unpin: route('DELETE /pins/:hash', 'unpin', 'Unpin a CID.', one(storedPin), { query: [...PIN_OPTIONS, GROUP] }),
  unpinPath: route('DELETE /pins/:namespace/*', 'unpin', 'Resolve an IPFS path and unpin its CID.', one(storedPin), {
    query: [...PIN_OPTIONS, GROUP],
  }),
  plan: route(
    'GET /plan/:hash',
    'pin',
    'Preview the pin and allocations that pinning a CID would create. Changes nothing.',
    one(submittedPin),
    { query: [CONSISTENT, ...PIN_OPTIONS] },
  ),
  planPath: route(
    'GET /plan/:namespace/*',
    'pin',
    'Preview the pin and allocations that pinning an IPFS path would create. Changes nothing.',
    one(submittedPin),
    { query: [CONSISTENT, ...PIN_OPTIONS] },
  ),
  explain: route(
    'GET /pins/:hash/explain',
    'admin',
    'Explain the status of a pin on each peer, and suggest a fix.',
    one(pinExplanation),
    { query: [CONSISTENT] },
  ),
  verify: route(
    'POST /verify',
    'admin',
    'Verify the IPFS node of each peer against the pinset, and fetch missing or corrupt blocks from other peers.',
    stream(pinsetCheck),
    // An ignored parameter could turn a full check into a sample, which then reports success.
    { query: [FULL, LOCAL], isStrict: true },
  ),
  verifyCid: route('POST /verify/:hash', 'admin', 'Verify and repair every block of one pin.', stream(pinsetCheck), {
    query: [LOCAL],
  }),
  changes: route(
    'GET /events',
    'read',
    'Stream pinset changes as they happen.',
    { kind: 'events', codec: stateChange } as const,
    { query: [SINCE, CONSISTENT] },
  ),
} as const
