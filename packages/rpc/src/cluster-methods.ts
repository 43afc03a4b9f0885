import { array, empty, int } from '@cluster/msgpack'
import {
  blockCodec,
  peerInfoCodec,
  pinCodec,
  pinInfoCodec,
  repoGcCodec,
  repoStatCodec,
  versionCodec,
} from './cluster-types.ts'
import { closed, defineMethods, streaming, unary } from './methods.ts'
import { requiredCid, requiredPeerId } from './scalars.ts'

/** The id of the RPC protocol between cluster peers. The protocol version is independent of the program version. */
export const CLUSTER_RPC_PROTOCOL = '/ipfscluster/1.0/rpc'

/**
 * Maximum size of a message that carries a block or a pin. Blocks are up to 2 MiB, and a pin with a lot of metadata can
 * be just as large.
 */
const BLOCK_BYTES_MAX = 8 << 20
/**
 * Maximum size of a garbage collection reply. It is large because a Go peer lists all removed blocks in a single reply.
 */
const GC_BYTES_MAX = 64 << 20

/**
 * The argument size limit for methods that take an id, a CID, a number or nothing. It keeps a caller from exhausting
 * this peer's memory.
 */
const small = { argBytesMax: 1_024 }
const nothing = { arg: empty(), reply: empty(), ...small }

/**
 * All RPC methods between cluster peers, under Go's names (docs/internals/go/rpc.md#methods). The `as` option is the name of the
 * method's client stub and handler function. Methods marked `closed` are only called in-process in Go, so remote calls
 * to them are rejected.
 */
export const clusterMethods = defineMethods({
  'Cluster.ID': unary({ as: 'id', ...nothing, reply: peerInfoCodec, access: 'open' }),
  'Cluster.IDStream': streaming({ ...nothing, reply: peerInfoCodec, access: 'open' }),
  'Cluster.PeerAdd': unary({ as: 'peerAdd', ...small, arg: requiredPeerId(), reply: peerInfoCodec, access: 'open' }),
  'Cluster.Version': unary({ as: 'version', ...nothing, reply: versionCodec, access: 'open' }),
  'Cluster.Peers': streaming({ ...nothing, reply: peerInfoCodec, access: 'trusted' }),
  'Cluster.PeerRemove': unary({ as: 'peerRemove', ...nothing, arg: requiredPeerId(), access: 'trusted' }),
  'Cluster.RecoverAllLocal': streaming({ ...nothing, reply: pinInfoCodec, access: 'trusted' }),
  'Cluster.RecoverLocal': unary({ ...small, arg: requiredCid(), reply: pinInfoCodec, access: 'trusted' }),
  'Cluster.RepoGCLocal': unary({
    as: 'repoGcLocal',
    ...nothing,
    reply: repoGcCodec,
    access: 'trusted',
    replyBytesMax: GC_BYTES_MAX,
  }),
  'PinTracker.Status': unary({
    as: 'status',
    ...small,
    isBatched: true,
    arg: requiredCid(),
    reply: pinInfoCodec,
    access: 'trusted',
  }),
  /** The argument is a bitmask of TrackerStatus values. Without an argument, all statuses are sent. */
  'PinTracker.StatusAll': streaming({ ...small, arg: int(), reply: pinInfoCodec, access: 'trusted' }),
  'PinTracker.Recover': unary({ as: 'recover', ...small, arg: requiredCid(), reply: pinInfoCodec, access: 'trusted' }),
  'IPFSConnector.BlockStream': streaming({
    ...nothing,
    arg: blockCodec,
    access: 'trusted',
    argBytesMax: BLOCK_BYTES_MAX,
  }),
  'IPFSConnector.RepoStat': unary({ as: 'repoStat', ...nothing, reply: repoStatCodec, access: 'trusted' }),
  'IPFSConnector.SwarmPeers': unary({
    as: 'swarmPeers',
    ...nothing,
    reply: array(requiredPeerId()),
    access: 'trusted',
  }),
  'Consensus.LogPin': unary({ isBatched: true, arg: pinCodec, reply: empty(), access: 'trusted' }),
  'Consensus.LogUnpin': unary({ isBatched: true, arg: pinCodec, reply: empty(), access: 'trusted' }),
  'Consensus.AddPeer': unary({ as: 'addPeer', ...nothing, arg: requiredPeerId(), access: 'trusted' }),
  'Consensus.RmPeer': unary({ as: 'rmPeer', ...nothing, arg: requiredPeerId(), access: 'trusted' }),

  'Cluster.Alerts': closed(),
  'Cluster.BandwidthByProtocol': closed(),
  'Cluster.BlockAllocate': closed(),
  'Cluster.ConnectGraph': closed(),
  'Cluster.IPFSID': closed(),
  'Cluster.Join': closed(),
  'Cluster.PeersWithFilter': closed(),
  'Cluster.Pin': closed(),
  'Cluster.PinGet': closed(),
  'Cluster.PinPath': closed(),
  'Cluster.Pins': closed(),
  'Cluster.Recover': closed(),
  'Cluster.RecoverAll': closed(),
  'Cluster.RepoGC': closed(),
  'Cluster.SendInformerMetrics': closed(),
  'Cluster.SendInformersMetrics': closed(),
  'Cluster.Status': closed(),
  'Cluster.StatusAll': closed(),
  'Cluster.StatusAllLocal': closed(),
  'Cluster.StatusLocal': closed(),
  'Cluster.Unpin': closed(),
  'Cluster.UnpinPath': closed(),
  'PinTracker.PinQueueSize': closed(),
  'PinTracker.RecoverAll': closed(),
  'PinTracker.Track': closed(),
  'PinTracker.Untrack': closed(),
  'IPFSConnector.BlockGet': closed(),
  'IPFSConnector.ConfigKey': closed(),
  'IPFSConnector.Pin': closed(),
  'IPFSConnector.PinLs': closed(),
  'IPFSConnector.PinLsCid': closed(),
  'IPFSConnector.Resolve': closed(),
  'IPFSConnector.Unpin': closed(),
  'Consensus.Peers': closed(),
  'PeerMonitor.LatestMetrics': closed(),
  'PeerMonitor.MetricNames': closed(),
})
