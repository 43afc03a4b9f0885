import {
  COMPOSITE_STATUSES,
  formatTime,
  type GlobalPinInfo,
  jsonIdList,
  jsonMap,
  jsonString,
  jsonStrings,
  type PeerPinStatus,
  STATUS_NAMES,
  type StatusFilter,
  TrackerStatus,
} from '@cluster/interface'
import type { Codec } from './codec.ts'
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
import { decodeMetadata } from './pin-json.ts'
import { replicaCount } from './replica-json.ts'

const statusByName: ReadonlyMap<string, TrackerStatus> = new Map(
  Object.values(TrackerStatus).map((status) => [STATUS_NAMES[status], status]),
)

/** An unknown status is read as `undefined`. */
export const statusOfName = (name: string): TrackerStatus => statusByName.get(name) ?? TrackerStatus.undefined

/** The bits for a word of a filter. Undefined for an unknown word, and for the word `undefined`. */
export const filterBitsOf = (word: string): StatusFilter | undefined =>
  COMPOSITE_STATUSES[word] ?? (statusByName.get(word) || undefined)

/** The words for the parameter `filter` of `GET /pins`. */
export const STATUS_FILTER_WORDS: readonly string[] = [
  ...Object.values(STATUS_NAMES).filter((name) => name !== 'undefined'),
  ...Object.keys(COMPOSITE_STATUSES),
]

/** Writes a filter as comma-separated words. Empty for 0, which matches everything. */
export const formatStatusFilter = (filter: StatusFilter): string =>
  Object.values(TrackerStatus)
    .filter((status) => (status & filter) !== 0)
    .map((status) => STATUS_NAMES[status])
    .join()

/** The start of the statuses of one peer. It is most of their text, and the same for all pins, so that it is kept. */
class PeerHead {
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

  isOf({ peername, ipfsPeerId, ipfsPeerAddresses: addresses }: PeerPinStatus): boolean {
    const { ipfsPeerAddresses: known } = this.#status
    return (
      peername === this.#status.peername &&
      ipfsPeerId === this.#status.ipfsPeerId &&
      (addresses === known || (addresses.length === known.length && addresses.every((text, i) => text === known[i])))
    )
  }
}

/**
 * The key is the id of the IPFS daemon, or the name of the peer if that is unknown. Peers on one host often have equal
 * names.
 */
const heads = new Map<string, PeerHead>()
const HEADS_MAX = 1_000

const headOf = (status: PeerPinStatus): string => {
  const key = status.ipfsPeerId ?? status.peername
  let head = heads.get(key)
  if (head?.isOf(status)) return head.text
  head = new PeerHead(status)
  if (heads.size >= HEADS_MAX) heads.clear()
  heads.set(key, head)
  return head.text
}

const encodePeerStatus = (s: PeerPinStatus): string =>
  `${headOf(s)},"status":"${STATUS_NAMES[s.status]}","timestamp":"${formatTime(s.timestamp)}","error":${jsonString(s.error)}` +
  `,"attempt_count":${s.attemptCount},"priority_pin":${s.priorityPin}}`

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

/** If all peers have failed, even the time of the pin is unknown. Then Go writes some fields as `null`. */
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
    `${optionalField('replicas', info.replicas, replicaCount.encode)}${optionalField('size', info.size, String)}}`
  )
}

/** The status of one pin on all peers, or on one. */
export const globalPinInfo: Codec<GlobalPinInfo> = {
  name: 'GlobalPinInfo',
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
    if (o.replicas !== undefined) info.replicas = replicaCount.decode(o.replicas)
    if (o.size !== undefined) info.size = asNumber(o.size)
    return info
  },
}
