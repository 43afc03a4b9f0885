import {
  type CidText,
  COMPOSITE_STATUSES,
  formatTime,
  type GlobalPinInfo,
  isEverywhere,
  jsonMap,
  jsonString,
  jsonStrings,
  type MultiaddrText,
  type RequestStatus,
  replicasIn,
  replicationOf,
  type StatusFilter,
  successorOf,
  TrackerStatus,
  type UnixNanos,
  withoutSearchMark,
} from '@cluster/interface'
import { delegatesAmong } from './delegates.ts'

/** The statuses that a peer can have for a pin that it should hold. */
export const ALLOCATED: StatusFilter =
  (COMPOSITE_STATUSES.error ?? 0) |
  TrackerStatus.pinQueued |
  TrackerStatus.pinning |
  TrackerStatus.pinned |
  TrackerStatus.unexpectedlyUnpinned

/** Undefined if no peer should hold the CID. Clients use the list of `pinned` content as their index. */
function serviceStatusOf(info: GlobalPinInfo): RequestStatus | undefined {
  let bits = 0
  for (const { status } of info.peerMap.values()) bits |= status
  if (bits & TrackerStatus.sharded || (info.replication === undefined && !(bits & ALLOCATED))) return undefined
  const { replication } = info
  if (replication?.isStored || replication?.wasStored) return 'pinned'
  // A single copy of a pin for all peers stays, and the others follow once their peers can take them.
  if (replication !== undefined) return isEverywhere(info) && replication.confirmed > 0 ? 'pinning' : replication.status
  // Without a verdict the factor is unknown, so one replica may be too few.
  const { confirmed, status } = replicationOf(-1, replicasIn(info))
  return confirmed >= 2 ? 'pinned' : status
}

/** A pin's status, as the Pinning Services API specification defines it. */
export interface PinStatus {
  readonly status: RequestStatus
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
  const status = serviceStatusOf(info)
  if (status === undefined) return undefined
  const { cid, name, origins } = info
  const meta = withoutSearchMark(info.metadata)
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
