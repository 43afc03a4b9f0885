import {
  array,
  bool,
  type Codec,
  field,
  float64,
  int,
  int64,
  map,
  optional,
  record,
  struct,
  text,
} from '@cluster/msgpack'
import { metricFields, pinOptionsFields, pinStatusFields, repoGcCodec } from '../src/cluster-types.ts'
import { cid, multiaddr, peerId, requiredPeerId, time } from '../src/index.ts'

/** Peer ids are encoded as strings when they are map keys. */
const byPeer = <T>(value: Codec<T>): Codec<ReadonlyMap<string, T>> => map(text(), value)

/**
 * Codecs for the types of Go's in-process methods. These types are never sent over the network, and only appear in the
 * test vectors recorded from Go.
 */
export const localTypes = {
  'api.GlobalPinInfo': struct('ugorji', {
    cid: field('c', cid()),
    name: field('n', text()),
    allocations: optional('a', array(peerId())),
    origins: optional('g', array(multiaddr())),
    created: optional('t', time()),
    metadata: optional('m', record(text())),
    peerMap: optional('pm', byPeer(struct('ugorji', pinStatusFields))),
  }),
  'api.Alert': struct('ugorji', { ...metricFields, triggeredAt: optional('r', time()) }),
  'api.PinPath': struct('ugorji', { ...pinOptionsFields, path: field('path', text()) }),
  'api.IPFSPinInfo': struct('ugorji', { cid: field('c', cid()), type: field('t', int()) }),
  'api.GlobalRepoGC': struct('ugorji', { peerMap: optional('pm', byPeer(repoGcCodec)) }),
  'api.BandwidthByProtocol': record(
    struct('ugorji', {
      totalIn: optional('i', int64()),
      totalOut: optional('o', int64()),
      rateIn: optional('ri', float64()),
      rateOut: optional('ro', float64()),
    }),
  ),
  'api.ConnectGraph': struct('ugorji', {
    clusterId: field('id', peerId()),
    idToPeername: optional('ip', byPeer(text())),
    ipfsLinks: optional('il', byPeer(array(requiredPeerId()))),
    clusterLinks: optional('cl', byPeer(array(requiredPeerId()))),
    clusterTrustLinks: optional('ctl', byPeer(bool())),
    clusterToIpfs: optional('ci', byPeer(requiredPeerId())),
  }),
}
