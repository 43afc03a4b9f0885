import {
  type CidText,
  COMPOSITE_STATUSES,
  formatTime,
  type GlobalPinInfo,
  jsonMap,
  jsonString,
  jsonStrings,
  type MultiaddrText,
  type PeerPinStatus,
  type StatusFilter,
  successorOf,
  TrackerStatus,
  type UnixNanos,
} from '@cluster/interface'
import { delegatesAmong } from './delegates.ts'

/**
 * The pin statuses of the Pinning Services API, by precedence: if peers disagree about a pin, the status that comes
 * first here is reported (docs/internals/go/pinning-service.md#status).
 */
export const SERVICE_STATUSES = ['failed', 'queued', 'pinning', 'pinned'] as const
export type ServiceStatus = (typeof SERVICE_STATUSES)[number]

const BITS: Readonly<Record<ServiceStatus, StatusFilter>> = {
  failed: COMPOSITE_STATUSES.error ?? 0,
  queued: TrackerStatus.pinQueued,
  pinning: TrackerStatus.pinning,
  pinned: TrackerStatus.pinned,
}

/** The tracker statuses to query in order to find all pins with one of the wanted statuses. */
export const statusesFor = (wanted: ReadonlySet<ServiceStatus>): StatusFilter => {
  const last = SERVICE_STATUSES.findLastIndex((status) => wanted.has(status))
  return SERVICE_STATUSES.slice(0, last + 1).reduce((sum, status) => sum | BITS[status], 0)
}

/** Combines the statuses of all peers. Undefined if no peer pins the CID. */
export const serviceStatusOf = (peers: Iterable<PeerPinStatus>): ServiceStatus | undefined => {
  let bits = 0
  for (const { status } of peers) bits |= status
  return bits === 0 ? 'failed' : SERVICE_STATUSES.find((status) => (bits & BITS[status]) !== 0)
}

/** A pin's status, as the Pinning Services API specification defines it. */
export interface PinStatus {
  readonly status: ServiceStatus
  readonly created: UnixNanos | undefined
  readonly cid: CidText
  readonly name: string
  readonly origins: readonly MultiaddrText[]
  readonly meta: Readonly<Record<string, string>>
  readonly delegates: readonly MultiaddrText[]
}

export const SECOND = 1_000_000_000n
const MILLISECOND = 1_000_000n

/** 32-bit FNV-1a. */
const hashOf = (text: string): number => {
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return hash >>> 0
}

/**
 * Adds a number of milliseconds, derived from the CID, to the timestamp of a pin. Clients paginate by the timestamp of
 * the last pin. However, the pinset only stores whole seconds, so many pins may have the same timestamp. The added
 * milliseconds make most timestamps distinct, and are the same on all peers. A finer resolution would be lost in
 * JavaScript clients.
 */
export const createdOf = (cid: CidText, time: UnixNanos | undefined): UnixNanos | undefined =>
  time === undefined ? undefined : (time / SECOND) * SECOND + BigInt(hashOf(cid) % 1_000) * MILLISECOND

/**
 * Converts a pin's cluster-wide status to the format of the Pinning Services API. Returns undefined for pins that this
 * API does not show: those whose status has no equivalent (docs/internals/go/pinning-service.md#status), and those that are being
 * replaced.
 */
export const pinStatusOf = (info: GlobalPinInfo): PinStatus | undefined => {
  if (successorOf(info) !== undefined) return undefined
  const status = serviceStatusOf(info.peerMap.values())
  if (status === undefined) return undefined
  const { cid, name, origins, metadata: meta } = info
  const delegates = delegatesAmong([...info.peerMap.values()].flatMap((peer) => peer.ipfsPeerAddresses))
  return { status, created: createdOf(cid, info.created), cid, name, origins, meta, delegates }
}

const INFO =
  '{"source":"IPFS cluster API","warning1":"CID used for requestID. Conflicts possible","warning2":"experimental"}'

/**
 * Encodes the status of an administrator's pin. The request id is the CID, since there is only one such pin per CID
 * (docs/internals/go/pinning-service.md#requests).
 */
export const encodePinStatus = (pin: PinStatus): string => encodeRequestStatus(pin.cid, pin, INFO)

export const encodeRequestStatus = (id: string, pin: PinStatus, info: string): string => {
  const { status, created, cid, name, origins, meta, delegates } = pin
  const entries = Object.entries(meta)
  return (
    `{"requestid":${jsonString(id)},"status":"${status}","created":"${formatTime(created)}","pin":{"cid":"${cid}"` +
    (name === '' ? '' : `,"name":${jsonString(name)}`) +
    (origins.length === 0 ? '' : `,"origins":${jsonStrings(origins)}`) +
    (entries.length === 0 ? '' : `,"meta":${jsonMap(entries, jsonString)}`) +
    `},"delegates":${jsonStrings(delegates)},"info":${info}}`
  )
}
