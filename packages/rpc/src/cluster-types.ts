import {
  type Block,
  type GcKey,
  type IpfsId,
  type Metric,
  type PeerInfo,
  type PeerPinStatus,
  type Pin,
  type PinInfo,
  type PinMode,
  type PinOptions,
  PinType,
  type RepoGc,
  type RepoStat,
  STATUS_NAMES,
  TrackerStatus,
  withToJson,
} from '@cluster/interface'
import {
  array,
  bool,
  bytesView,
  type Codec,
  deltaList,
  type Field,
  field,
  int,
  int64,
  mapped,
  nullable,
  optional,
  record,
  struct,
  text,
  uint,
  uint64,
} from '@cluster/msgpack'
import { cid, maybeCid, maybePeerId, multiaddr, peerId, requiredCid, time } from './scalars.ts'

/** Codecs for the types that peers exchange. Keys are in Go's order (docs/internals/go/rpc.md#types). */

/** One codec field for each property of `T`. */
export type FieldsFor<T> = { readonly [K in keyof T]-?: Field<T[K]> }

const MODES: readonly PinMode[] = ['recursive', 'direct']
const pinMode = (): Codec<PinMode> =>
  mapped(
    int(),
    (value) => {
      const mode = MODES[value]
      if (mode === undefined) throw new Error(`unknown pin mode ${value}`)
      return mode
    },
    (mode) => MODES.indexOf(mode),
  )

const PIN_TYPES: ReadonlySet<number> = new Set(Object.values(PinType))
const isPinType = (value: number): value is PinType => PIN_TYPES.has(value)
/** An unknown type is read as `bad`, as in Go. */
const pinType = (): Codec<PinType> =>
  mapped(
    uint(),
    (value) => (isPinType(value) ? value : PinType.bad),
    (type) => type,
  )

const isTrackerStatus = (value: number): value is TrackerStatus => Object.hasOwn(STATUS_NAMES, value)
const trackerStatus = (): Codec<TrackerStatus> =>
  mapped(
    int(),
    (value) => (isTrackerStatus(value) ? value : TrackerStatus.undefined),
    (status) => status,
  )

export const pinOptionsFields: FieldsFor<PinOptions> = {
  replicationFactorMin: optional('rn', int()),
  replicationFactorMax: optional('rx', int()),
  name: optional('n', text()),
  mode: optional('o', pinMode()),
  shardSize: optional('s', uint64()),
  userAllocations: optional('ua', array(peerId())),
  expireAt: optional('e', time()),
  metadata: optional('m', record(text())),
  pinUpdate: optional('pu', maybeCid()),
  origins: optional('g', array(multiaddr())),
}

/**
 * The codec fields for all 16 keys of a pin. `allocations` is written even if empty, because a Go peer would otherwise
 * keep the allocations of the previously decoded pin (docs/internals/go/raft.md#omitted-fields). For the same reason, a raft log
 * entry must contain all keys: `struct('ugorji', pinFields, { explicit: true })`.
 */
export const pinFields: FieldsFor<Pin> = {
  ...pinOptionsFields,
  cid: field('c', requiredCid()),
  type: optional('t', pinType()),
  allocations: field('a', array(peerId())),
  maxDepth: optional('d', int()),
  reference: optional('r', maybeCid()),
  timestamp: optional('i', time()),
}
export const pinCodec: Codec<Pin> = mapped(struct('ugorji', pinFields), withToJson, (pin) => pin)

export const pinStatusFields: FieldsFor<PeerPinStatus> = {
  peername: optional('pn', text()),
  ipfsPeerId: optional('i', maybePeerId()),
  ipfsPeerAddresses: optional('ia', array(multiaddr())),
  status: optional('st', trackerStatus()),
  timestamp: optional('ts', time()),
  error: optional('e', text()),
  attemptCount: optional('a', int()),
  priorityPin: optional('y', bool()),
}

const pinInfoFields: FieldsFor<PinInfo> = {
  cid: field('c', cid()),
  name: optional('m', text()),
  peer: optional('p', peerId()),
  allocations: optional('o', array(peerId())),
  origins: optional('g', array(multiaddr())),
  created: optional('t', time()),
  metadata: optional('md', record(text())),
  ...pinStatusFields,
}
export const pinInfoCodec: Codec<PinInfo> = struct('ugorji', pinInfoFields)
/**
 * The codec for a list of pin statuses. It uses delta encoding, which saves space because the statuses from one peer
 * have most of their values in common.
 */
export const pinInfoListCodec: Codec<readonly PinInfo[]> = deltaList(pinInfoFields)

const ipfsIdFields: FieldsFor<IpfsId> = {
  id: optional('i', maybePeerId()),
  addresses: optional('a', array(multiaddr())),
  error: optional('e', text()),
}
export const ipfsIdCodec: Codec<IpfsId> = struct('ugorji', ipfsIdFields)

const peerInfoFields: FieldsFor<PeerInfo> = {
  id: optional('i', peerId()),
  addresses: optional('a', array(multiaddr())),
  clusterPeers: optional('cp', array(peerId())),
  clusterPeersAddresses: optional('cpa', array(multiaddr())),
  version: optional('v', text()),
  commit: optional('c', text()),
  rpcProtocolVersion: optional('rv', text()),
  error: optional('e', text()),
  ipfs: optional('ip', ipfsIdCodec),
  peername: optional('pn', text()),
}
export const peerInfoCodec: Codec<PeerInfo> = struct('ugorji', peerInfoFields)

export const metricFields: FieldsFor<Metric> = {
  name: optional('n', text()),
  peer: optional('p', peerId()),
  value: optional('v', text()),
  expire: optional('e', int64()),
  valid: optional('d', bool()),
  weight: optional('w', int64()),
  partitionable: optional('o', bool()),
  receivedAt: optional('t', int64()),
}
/** A published metric (docs/internals/go/network.md#metrics). */
export const metricCodec: Codec<Metric> = struct('ugorji', metricFields)

export const versionCodec = struct('ugorji', { version: field('v', text()) })

/** A block that is sent to the peers that will hold it. */
export interface SentBlock extends Block {
  /** The size in bytes of the block and of all blocks that it links to. */
  readonly cumulativeSize: bigint
}
/** A large block is not copied out of its message. A small one is, or it would keep a much larger buffer in memory. */
const blockData = mapped(
  bytesView(),
  (view) => (2 * view.length > view.buffer.byteLength ? view : view.slice()),
  (data) => data,
)
const blockFields: FieldsFor<SentBlock> = {
  data: optional('d', blockData),
  cid: optional('c', cid()),
  cumulativeSize: optional('s', uint64()),
}
export const blockCodec: Codec<SentBlock> = struct('ugorji', blockFields)

const repoStatFields: FieldsFor<RepoStat> = {
  repoSize: optional('r', uint64()),
  // This field is written even if it is zero, as in Go, where a stray space in the struct tag disables `omitempty`.
  storageMax: field('s', uint64()),
}
export const repoStatCodec: Codec<RepoStat> = struct('ugorji', repoStatFields)

const gcKeyFields: FieldsFor<GcKey> = {
  key: optional('k', maybeCid()),
  error: optional('e', text()),
}

const repoGcFields: FieldsFor<Omit<RepoGc, 'isForced'>> = {
  peer: optional('p', peerId()),
  peername: optional('pn', text()),
  keys: field('k', array(struct('ugorji', gcKeyFields), { maxLength: 10_000_000 })),
  // Go peers do not know the next four fields, and skip them.
  more: optional('more', uint()),
  freedBytes: optional('freed', nullable(uint())),
  unusedBytes: optional('unused', nullable(uint())),
  heldBytes: optional('held', nullable(uint())),
  error: optional('e', text()),
}
export const repoGcCodec: Codec<RepoGc> = struct('ugorji', repoGcFields)
