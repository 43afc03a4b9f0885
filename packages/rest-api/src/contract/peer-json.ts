import {
  type Bandwidth,
  type ConnectGraph,
  type GcKey,
  type IpfsId,
  jsonFloat,
  jsonIdList,
  jsonList,
  jsonMap,
  jsonString,
  jsonStrings,
  PEER_ROLES,
  type PeerId,
  type PeerInfo,
  type PeerRemoval,
  type PeerStatus,
  type PinsetDifference,
  type PinsetDivergence,
  type QuorumStatus,
  type RepoGc,
  SYNC_STATES,
  type SyncStatus,
} from '@cluster/interface'
import type { Codec } from './codec.ts'
import {
  asBigInt,
  asBoolean,
  asEntries,
  asList,
  asNumber,
  asObject,
  asOptionalString,
  asString,
  asStrings,
  optionalField,
} from './json-values.ts'
import { progressField } from './moves-json.ts'
import { blockedPins, replicaHealth } from './replica-json.ts'

const encodeIpfsId = (ipfs: IpfsId): string =>
  `{${ipfs.id === undefined ? '' : `"id":"${ipfs.id}",`}` +
  `"addresses":${ipfs.id === undefined && ipfs.addresses.length === 0 ? 'null' : jsonStrings(ipfs.addresses)}` +
  `,"error":${jsonString(ipfs.error)}}`

const decodeIpfsId = (json: unknown): IpfsId => {
  const o = json === undefined || json === null ? {} : asObject(json)
  return { id: asOptionalString(o.id), addresses: asStrings(o.addresses), error: asString(o.error) }
}

/** Encodes a peer's identity. For an unreachable peer, the address and peer lists are written as `null`. */
const encodePeer = (peer: PeerInfo): string => {
  const list = (items: readonly string[]) => (items.length === 0 && peer.error !== '' ? 'null' : jsonStrings(items))
  return (
    `{"id":"${peer.id}","addresses":${list(peer.addresses)},"cluster_peers":${list(peer.clusterPeers)}` +
    `,"cluster_peers_addresses":${list(peer.clusterPeersAddresses)},"version":${jsonString(peer.version)}` +
    `,"commit":${jsonString(peer.commit)},"rpc_protocol_version":${jsonString(peer.rpcProtocolVersion)}` +
    `,"error":${jsonString(peer.error)},"ipfs":${encodeIpfsId(peer.ipfs)},"peername":${jsonString(peer.peername)}}`
  )
}

/** A peer's description of itself. */
export const peerInfo: Codec<PeerInfo> = {
  name: 'ID',
  encode: encodePeer,
  decode: (json) => {
    const o = asObject(json)
    return {
      id: asString(o.id),
      addresses: asStrings(o.addresses),
      clusterPeers: asStrings(o.cluster_peers),
      clusterPeersAddresses: asStrings(o.cluster_peers_addresses),
      version: asString(o.version),
      commit: asString(o.commit),
      rpcProtocolVersion: asString(o.rpc_protocol_version),
      error: asString(o.error),
      ipfs: decodeIpfsId(o.ipfs),
      peername: asString(o.peername),
    }
  },
}

const encodeGcKey = ({ key, error }: GcKey): string =>
  `{"key":${key === undefined ? 'null' : `"${key}"`}${error === '' ? '' : `,"error":${jsonString(error)}`}}`

const encodeRepoGc = (gc: RepoGc): string =>
  `{"peer":"${gc.peer}","peername":${jsonString(gc.peername)},"keys":${jsonList(gc.keys, encodeGcKey)}` +
  optionalField('forced', gc.isForced, String) +
  `${gc.more === 0 ? '' : `,"more":${gc.more}`}${gc.error === '' ? '' : `,"error":${jsonString(gc.error)}`}}`

const decodeGcKey = (json: unknown): GcKey => {
  const o = asObject(json)
  return { key: asOptionalString(o.key), error: asString(o.error) }
}

const decodeRepoGc = (json: unknown): RepoGc => {
  const o = asObject(json)
  return {
    peer: asString(o.peer),
    peername: asString(o.peername),
    keys: asList(o.keys).map(decodeGcKey),
    more: asNumber(o.more),
    error: asString(o.error),
    ...(o.forced === true && { isForced: true }),
  }
}

/** The blocks that garbage collection has removed on each peer. */
export const globalRepoGc: Codec<readonly RepoGc[]> = {
  name: 'GlobalRepoGC',
  encode: (peers) =>
    `{"peer_map":${jsonMap(
      peers.map((gc) => [gc.peer, gc]),
      encodeRepoGc,
    )}}`,
  decode: (json) => asEntries(asObject(json).peer_map).map(([, gc]) => decodeRepoGc(gc)),
}

const decodeLinks = (json: unknown): ReadonlyMap<PeerId, readonly PeerId[]> =>
  new Map(asEntries(json).map(([peer, links]) => [peer, asStrings(links)]))
const decodeNames = (json: unknown): ReadonlyMap<string, string> =>
  new Map(asEntries(json).map(([peer, name]) => [peer, asString(name)]))

/** The connections between cluster peers, and between their IPFS daemons. */
export const connectGraph: Codec<ConnectGraph> = {
  name: 'ConnectGraph',
  encode: (graph) =>
    `{"cluster_id":"${graph.clusterId}","id_to_peername":${jsonMap(graph.idToPeername, jsonString)}` +
    `,"ipfs_links":${jsonMap(graph.ipfsLinks, jsonIdList)},"cluster_links":${jsonMap(graph.clusterLinks, jsonIdList)}` +
    `,"cluster_trust_links":${jsonMap(graph.clusterTrustLinks, String)}` +
    `,"cluster_to_ipfs":${jsonMap(graph.clusterToIpfs, jsonString)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      clusterId: asString(o.cluster_id),
      idToPeername: decodeNames(o.id_to_peername),
      ipfsLinks: decodeLinks(o.ipfs_links),
      clusterLinks: decodeLinks(o.cluster_links),
      clusterTrustLinks: new Map(asEntries(o.cluster_trust_links).map(([peer, trust]) => [peer, asBoolean(trust)])),
      clusterToIpfs: decodeNames(o.cluster_to_ipfs),
    }
  },
}

const encodeBandwidth = (b: Bandwidth): string =>
  `{"total_in":${b.totalIn},"total_out":${b.totalOut},"rate_in":${jsonFloat(b.rateIn)},"rate_out":${jsonFloat(b.rateOut)}}`

const decodeBandwidth = (json: unknown): Bandwidth => {
  const o = asObject(json)
  return {
    totalIn: asBigInt(o.total_in),
    totalOut: asBigInt(o.total_out),
    rateIn: asNumber(o.rate_in),
    rateOut: asNumber(o.rate_out),
  }
}

/** Bytes and bytes per second by libp2p protocol. */
export const bandwidthByProtocol: Codec<ReadonlyMap<string, Bandwidth>> = {
  name: 'BandwidthByProtocol',
  encode: (protocols) => jsonMap(protocols, encodeBandwidth),
  decode: (json) => new Map(asEntries(json).map(([protocol, value]) => [protocol, decodeBandwidth(value)])),
}

const encodeDifference = ({ peer, index }: PinsetDifference): string => `{"peer":"${peer}","index":${index}}`
const decodeDifference = (json: unknown): PinsetDifference => {
  const o = asObject(json)
  return { peer: asString(o.peer), index: asNumber(o.index) }
}

const encodeDivergence = ({ index, majority, file }: PinsetDivergence): string =>
  `{"index":${index},"majority":${jsonList(majority, jsonString)}${optionalField('file', file, jsonString)}}`
const decodeDivergence = (json: unknown): PinsetDivergence => {
  const o = asObject(json)
  const majority = asList(o.majority).map((peer) => asString(peer))
  return { index: asNumber(o.index), majority, ...(o.file !== undefined && { file: asString(o.file) }) }
}

const encodeQuorum = ({ voters, down, failureTolerance, maxVoters }: QuorumStatus): string =>
  `{"voters":${jsonList(voters, jsonString)},"down":${jsonList(down, jsonString)}` +
  `,"failure_tolerance":${failureTolerance}${optionalField('max_voters', maxVoters, String)}}`
const decodeQuorum = (json: unknown): QuorumStatus => {
  const o = asObject(json)
  return {
    voters: asList(o.voters).map((peer) => asString(peer)),
    down: asList(o.down).map((peer) => asString(peer)),
    failureTolerance: asNumber(o.failure_tolerance),
    ...(o.max_voters !== undefined && { maxVoters: asNumber(o.max_voters) }),
  }
}

const encodeSync = (s: SyncStatus): string =>
  `{"state":"${s.state}","heads":${s.heads},"height":${s.height},"missing_nodes":${s.missingNodes}` +
  optionalField('first_sync', s.isFirstSync, String) +
  optionalField('absent_peers', s.absentPeers, (peers) => jsonList(peers, jsonString)) +
  optionalField('in_minority', s.isInMinority, String) +
  `${optionalField('distrusted', s.isDistrusted, String)}}`
const decodeSync = (json: unknown): SyncStatus => {
  const o = asObject(json)
  return {
    state: SYNC_STATES.find((state) => state === o.state) ?? 'syncing',
    heads: asNumber(o.heads),
    height: asNumber(o.height),
    missingNodes: asNumber(o.missing_nodes),
    ...(o.first_sync !== undefined && { isFirstSync: asBoolean(o.first_sync) }),
    ...(o.absent_peers !== undefined && { absentPeers: asList(o.absent_peers).map((peer) => asString(peer)) }),
    ...(o.in_minority !== undefined && { isInMinority: asBoolean(o.in_minority) }),
    ...(o.distrusted !== undefined && { isDistrusted: asBoolean(o.distrusted) }),
  }
}

/** A peer's readiness, role and replication progress. */
export const peerStatus: Codec<PeerStatus> = {
  name: 'PeerStatus',
  encode: (s) =>
    `{"ready":${s.ready},"role":"${s.role}","leader":${s.leader === undefined ? 'null' : `"${s.leader}"`}` +
    `,"applied_index":${s.appliedIndex},"commit_index":${s.commitIndex}` +
    `,"leader_contact_ms":${s.leaderContactMs ?? 'null'}` +
    `,"cluster":${s.cluster === undefined ? 'null' : jsonString(s.cluster)}` +
    `${s.differsFrom === undefined ? '' : `,"differs_from":${jsonList(s.differsFrom, encodeDifference)}`}` +
    optionalField('quorum', s.quorum, encodeQuorum) +
    optionalField('sync', s.sync, encodeSync) +
    optionalField('diverged', s.diverged, encodeDivergence) +
    `${optionalField('replicas', s.replicas, replicaHealth.encode)}${optionalField('scarce_pins', s.scarcePins, String)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      ready: asBoolean(o.ready),
      role: PEER_ROLES.find((role) => role === o.role) ?? 'outsider',
      leader: asOptionalString(o.leader),
      appliedIndex: asNumber(o.applied_index),
      commitIndex: asNumber(o.commit_index),
      leaderContactMs: o.leader_contact_ms === null ? undefined : asNumber(o.leader_contact_ms),
      cluster: asOptionalString(o.cluster),
      ...(o.differs_from !== undefined && { differsFrom: asList(o.differs_from).map(decodeDifference) }),
      ...(o.quorum !== undefined && { quorum: decodeQuorum(o.quorum) }),
      ...(o.sync !== undefined && { sync: decodeSync(o.sync) }),
      ...(o.diverged !== undefined && { diverged: decodeDivergence(o.diverged) }),
      ...(o.replicas !== undefined && { replicas: replicaHealth.decode(o.replicas) }),
      ...(o.scarce_pins !== undefined && { scarcePins: asNumber(o.scarce_pins) }),
    }
  },
}

export const peerRemoval: Codec<PeerRemoval> = {
  name: 'PeerRemoval',
  encode: ({
    isRemoved,
    moved,
    pending,
    short,
    why,
    stuck,
    waitingFor,
    lastReplicas,
    wasMember,
    reading,
    keptForUndo,
    progress,
  }) =>
    `{"removed":${isRemoved},"moved":${moved},"pending":${pending},"short":${short},"why":${jsonString(why)}` +
    optionalField('stuck', stuck, blockedPins.encode) +
    optionalField('reading', reading, String) +
    optionalField('waiting_for', waitingFor, jsonString) +
    optionalField('kept_for_undo', keptForUndo, blockedPins.encode) +
    optionalField('was_member', wasMember, String) +
    progressField.encode(progress) +
    `${optionalField('last_replicas', lastReplicas, blockedPins.encode)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      isRemoved: asBoolean(o.removed),
      moved: asNumber(o.moved),
      pending: asNumber(o.pending),
      short: asNumber(o.short),
      why: asString(o.why),
      ...(o.reading !== undefined && { reading: asNumber(o.reading) }),
      ...(o.stuck !== undefined && { stuck: blockedPins.decode(o.stuck) }),
      ...progressField.decode(o),
      ...(o.waiting_for !== undefined && { waitingFor: asString(o.waiting_for) }),
      ...(o.kept_for_undo !== undefined && { keptForUndo: blockedPins.decode(o.kept_for_undo) }),
      ...(o.was_member !== undefined && { wasMember: asBoolean(o.was_member) }),
      ...(o.last_replicas !== undefined && { lastReplicas: blockedPins.decode(o.last_replicas) }),
    }
  },
}
