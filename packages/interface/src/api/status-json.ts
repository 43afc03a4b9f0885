import { jsonIdList, jsonMap, jsonString, jsonStrings } from '../go-json.ts'
import {
  COMPOSITE_STATUSES,
  type GlobalPinInfo,
  type PeerPinStatus,
  STATUS_NAMES,
  type StatusFilter,
  TrackerStatus,
} from '../status.ts'
import { formatTime } from '../time.ts'
import {
  asBoolean,
  asEntries,
  asNumber,
  asObject,
  asOptionalString,
  asString,
  asStrings,
  asTime,
  optionalField,
} from './json-values.ts'
import { contentSize, decodeMetadata } from './pin-json.ts'
import { checked } from './plain.ts'
import { replicaCount, replication } from './replica-json.ts'
import * as s from './schema.ts'

const statusByName: ReadonlyMap<string, TrackerStatus> = new Map(
  Object.values(TrackerStatus).map((status) => [STATUS_NAMES[status], status]),
)

/** Parses a status name. An unknown name yields `TrackerStatus.undefined`. */
const statusOfName = (name: string): TrackerStatus => statusByName.get(name) ?? TrackerStatus.undefined

export const trackerStatus = s.withPlain(
  s.convert(
    s.doc(s.string, { enum: Object.values(STATUS_NAMES) }),
    (status: TrackerStatus) => STATUS_NAMES[status],
    statusOfName,
  ),
  checked<TrackerStatus>('a status', (json) => typeof json === 'number' && json in STATUS_NAMES),
)

/**
 * Returns the status bitmask for a filter name. Returns undefined for an unknown name, and for the literal name
 * "undefined".
 */
export const filterBitsOf = (name: string): StatusFilter | undefined =>
  COMPOSITE_STATUSES[name] ?? (statusByName.get(name) || undefined)

/** The values accepted by the `filter` parameter of `GET /pins`. */
export const STATUS_FILTER_NAMES: readonly string[] = [
  ...Object.values(STATUS_NAMES).filter((name) => name !== 'undefined'),
  ...Object.keys(COMPOSITE_STATUSES),
]

/** Formats a filter as comma-separated status names. Empty for 0, which matches everything. */
export const formatStatusFilter = (filter: StatusFilter): string =>
  Object.values(TrackerStatus)
    .filter((status) => (status & filter) !== 0)
    .map((status) => STATUS_NAMES[status])
    .join()

/**
 * The start of the JSON for a pin's status on one peer: the peer's name, IPFS id and IPFS addresses. This prefix is
 * cached because it makes up most of the JSON and is the same for all pins.
 */
class PeerPrefix {
  readonly #status: PeerPinStatus
  readonly text: string

  constructor(status: PeerPinStatus) {
    const { peername, ipfsPeerId, ipfsPeerAddresses } = status
    this.#status = status
    this.text =
      `{"peername":${jsonString(peername)}` +
      (ipfsPeerId === undefined ? '' : `,"ipfs_peer_id":"${ipfsPeerId}"`) +
      (ipfsPeerAddresses.length === 0 ? '' : `,"ipfs_peer_addresses":${jsonStrings(ipfsPeerAddresses)}`)
  }

  matches({ peername, ipfsPeerId, ipfsPeerAddresses: addresses }: PeerPinStatus): boolean {
    const { ipfsPeerAddresses: known } = this.#status
    return (
      peername === this.#status.peername &&
      ipfsPeerId === this.#status.ipfsPeerId &&
      (addresses === known || (addresses.length === known.length && addresses.every((text, i) => text === known[i])))
    )
  }
}

/**
 * The cached JSON prefix of each peer, keyed by IPFS peer id. The peer name is only used as the key if that id is
 * unknown, because peers on one host often share a name.
 */
const prefixes = new Map<string, PeerPrefix>()
const PREFIXES_MAX = 1_000

const prefixOf = (status: PeerPinStatus): string => {
  const key = status.ipfsPeerId ?? status.peername
  let prefix = prefixes.get(key)
  if (prefix?.matches(status)) return prefix.text
  prefix = new PeerPrefix(status)
  if (prefixes.size >= PREFIXES_MAX) prefixes.clear()
  prefixes.set(key, prefix)
  return prefix.text
}

const encodePeerStatus = (p: PeerPinStatus): string =>
  `${prefixOf(p)},"status":"${STATUS_NAMES[p.status]}","timestamp":"${formatTime(p.timestamp)}","error":${jsonString(p.error)}` +
  `,"attempt_count":${p.attemptCount},"priority_pin":${p.priorityPin}}`

const decodePeerStatus = (json: unknown): PeerPinStatus => {
  const o = asObject(json)
  return {
    peername: asString(o.peername),
    ipfsPeerId: asOptionalString(o.ipfs_peer_id),
    ipfsPeerAddresses: asStrings(o.ipfs_peer_addresses),
    status: statusOfName(asString(o.status)),
    timestamp: asTime(o.timestamp),
    error: asString(o.error),
    attemptCount: asNumber(o.attempt_count),
    priorityPin: asBoolean(o.priority_pin),
  }
}

/**
 * Encodes a pin's cluster-wide status. If no peer returned a status for the pin, even its creation time is unknown.
 * Some fields are then written as `null`, as in Go.
 */
const encodeStatus = (info: GlobalPinInfo): string => {
  const metadata = Object.entries(info.metadata)
  const emptyList = info.created === undefined ? 'null' : '[]'
  return (
    `{"cid":"${info.cid}","name":${jsonString(info.name)}` +
    `,"allocations":${info.allocations.length === 0 ? emptyList : jsonIdList(info.allocations)}` +
    `,"origins":${info.origins.length === 0 ? emptyList : jsonStrings(info.origins)}` +
    `,"created":"${formatTime(info.created)}"` +
    `,"metadata":${metadata.length === 0 ? 'null' : jsonMap(metadata, jsonString)}` +
    `,"peer_map":${info.peerMap.size === 0 ? 'null' : jsonMap(info.peerMap, encodePeerStatus)}` +
    optionalField('replication', info.replication, replication.encode) +
    `${optionalField('replicas', info.replicas, replicaCount.encode)}${optionalField('size', info.size, String)}}`
  )
}

const PEER_STATUS = s.shape({
  peername: s.string,
  ipfsPeerId: s.optional(s.peerId),
  ipfsPeerAddresses: s.optional(s.list(s.multiaddr)),
  status: trackerStatus,
  timestamp: s.time,
  error: s.doc(s.string, 'why the pin has failed or, with the status pinning or pin_queued, what it is waiting for'),
  attemptCount: s.count,
  priorityPin: s.boolean,
})
const peerStatus = s.handWritten('PinInfoShort', PEER_STATUS, { encode: encodePeerStatus, decode: decodePeerStatus })

/** Only documents a status. Its codec is hand-written, because it must list a million statuses quickly. */
const STATUS = s.shape({
  cid: s.cid,
  name: s.string,
  allocations: s.nullable(s.list(s.peerId)),
  origins: s.nullable(s.list(s.multiaddr)),
  created: s.time,
  metadata: s.nullable(s.map(s.string)),
  peerMap: s.nullable(s.map(peerStatus)),
  replication: s.optional(
    replication,
    'whether the pin is replicated. Absent if the request sets `local`; lists may omit it',
  ),
  replicas: s.optional(
    replicaCount,
    'replica count of the pin. Absent if the request sets `local`. In lists, only under-replicated pins have this field',
  ),
  size: contentSize,
})

/** The status of one pin on each peer, or only on the contacted peer. */
export const globalPinInfo = s.handWritten<GlobalPinInfo>('GlobalPinInfo', STATUS, {
  encode: encodeStatus,
  decode: (json) => {
    const o = asObject(json)
    const info: GlobalPinInfo = {
      cid: asString(o.cid),
      name: asString(o.name),
      allocations: asStrings(o.allocations),
      origins: asStrings(o.origins),
      created: asTime(o.created),
      metadata: decodeMetadata(o.metadata),
      peerMap: new Map(asEntries(o.peer_map).map(([peer, status]) => [peer, decodePeerStatus(status)])),
    }
    if (o.replication !== undefined) info.replication = replication.decode(o.replication)
    if (o.replicas !== undefined) info.replicas = replicaCount.decode(o.replicas)
    if (o.size !== undefined) info.size = asNumber(o.size)
    return info
  },
})
