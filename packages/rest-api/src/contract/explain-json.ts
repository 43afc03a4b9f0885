import {
  type ErrorCode,
  formatTime,
  jsonFloat,
  jsonList,
  jsonString,
  type OperationExplanation,
  type PeerExplanation,
  type PinExplanation,
  STATUS_NAMES,
  type TrackerExplanation,
} from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asBoolean, asList, asNumber, asObject, asOptionalString, asString, asTime, orNull } from './json-values.ts'
import { storedPin } from './pin-json.ts'
import { statusOfName } from './status-json.ts'

const orUndefined = <T>(json: unknown, decode: (json: unknown) => T): T | undefined =>
  json === null || json === undefined ? undefined : decode(json)

const NANOS_PER_MS = 1_000_000n
const time = (ms: number): string => `"${formatTime(BigInt(Math.trunc(ms)) * NANOS_PER_MS)}"`
const asMs = (json: unknown): number => Number((asTime(json) ?? 0n) / NANOS_PER_MS)

const encodeOperation = (o: OperationExplanation): string =>
  `{"kind":"${o.kind}","status":"${STATUS_NAMES[o.status]}","attempts":${o.attempts},"since":${time(o.since)}` +
  `,"queue":${orNull(o.queue, jsonString)},"position":${orNull(o.position, String)}` +
  `,"started_at":${orNull(o.startedAt, time)},"blocks":${orNull(o.blocks, String)},"bytes":${orNull(o.bytes, String)}` +
  `,"block_rate":${orNull(o.blockRate, jsonFloat)},"last_progress_at":${orNull(o.lastProgressAt, time)}` +
  `,"stalled":${o.stalled},"last_error":${jsonString(o.lastError)}` +
  `,"last_error_code":${orNull(o.lastErrorCode, jsonString)},"next_try_at":${orNull(o.nextTryAt, time)}}`

const KINDS = ['pin', 'unpin', 'remote'] as const
const QUEUES = ['priority', 'normal', 'unpin'] as const
const LEDGER = ['started', 'held'] as const

const decodeOperation = (json: unknown): OperationExplanation => {
  const o = asObject(json)
  return {
    kind: KINDS.find((kind) => kind === o.kind) ?? 'pin',
    status: statusOfName(asString(o.status)),
    attempts: asNumber(o.attempts),
    since: asMs(o.since),
    queue: QUEUES.find((queue) => queue === o.queue),
    position: orUndefined(o.position, asNumber),
    startedAt: orUndefined(o.started_at, asMs),
    blocks: orUndefined(o.blocks, asNumber),
    bytes: orUndefined(o.bytes, asNumber),
    blockRate: orUndefined(o.block_rate, asNumber),
    lastProgressAt: orUndefined(o.last_progress_at, asMs),
    stalled: asBoolean(o.stalled),
    lastError: asString(o.last_error),
    // The error code is not validated, because a newer peer may send a code that this client does not know.
    lastErrorCode: asOptionalString(o.last_error_code) as ErrorCode | undefined,
    nextTryAt: orUndefined(o.next_try_at, asMs),
  }
}

function encodeTracker(t: TrackerExplanation): string {
  const unreachable = orNull(
    t.ipfsAway,
    ({ error, sinceMs }) => `{"error":${jsonString(error)},"since":${time(sinceMs)}}`,
  )
  return (
    `{"cid":"${t.cid}","ledger":${orNull(t.ledger, jsonString)}` +
    `,"ipfs_unreachable":${unreachable},"ipfs_away":${unreachable}` +
    `,"paused":${t.paused},"operation":${orNull(t.operation, encodeOperation)}}`
  )
}

const decodeUnreachable = (json: unknown) => {
  const o = asObject(json)
  return { error: asString(o.error), sinceMs: asMs(o.since) }
}

const decodeTracker = (json: unknown): TrackerExplanation => {
  const o = asObject(json)
  return {
    cid: asString(o.cid),
    ledger: LEDGER.find((state) => state === o.ledger),
    ipfsAway: orUndefined(o.ipfs_away, decodeUnreachable),
    paused: asBoolean(o.paused),
    operation: orUndefined(o.operation, decodeOperation),
  }
}

const encodePeer = (p: PeerExplanation): string =>
  `{"peer":"${p.peer}","peername":${jsonString(p.peername)},"allocated":${p.allocated}` +
  `,"allocation":${jsonString(p.allocation)},"status":"${STATUS_NAMES[p.status]}","error":${jsonString(p.error)}` +
  `,"in_pinset":${orNull(p.inPinset, String)},"ipfs":${orNull(p.ipfs, jsonString)}` +
  `,"tracker":${orNull(p.tracker, encodeTracker)},"cause":${jsonString(p.cause)},"fix":${jsonString(p.fix)}}`

const decodePeer = (json: unknown): PeerExplanation => {
  const o = asObject(json)
  return {
    peer: asString(o.peer),
    peername: asString(o.peername),
    allocated: asBoolean(o.allocated),
    allocation: asString(o.allocation),
    status: statusOfName(asString(o.status)),
    error: asString(o.error),
    inPinset: orUndefined(o.in_pinset, asBoolean),
    ipfs: asOptionalString(o.ipfs),
    tracker: orUndefined(o.tracker, decodeTracker),
    cause: asString(o.cause),
    fix: asString(o.fix),
  }
}

export const pinExplanation: Codec<PinExplanation> = {
  name: 'PinExplanation',
  encode: ({ cid, pin, peers }) =>
    `{"cid":"${cid}","pin":${orNull(pin, storedPin.encode)},"peers":${jsonList(peers, encodePeer)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      cid: asString(o.cid),
      pin: orUndefined(o.pin, storedPin.decode),
      peers: asList(o.peers).map(decodePeer),
    }
  },
}
