/**
 * CIDs, peer ids and multiaddresses as text and as bytes. This is an entry of its own, since it loads the libraries of
 * multiformats, which clients in a browser do without.
 */
export { canonicalCid, cidFromBytes, cidToBytes, fromSnapshotKey, snapshotKey } from './cid.ts'
export {
  LIBP2P_KEY,
  multiaddrFromBytes,
  multiaddrToBytes,
  parseMultiaddr,
  parsePeerId,
  peerFromBytes,
  peerToBytes,
} from './ids.ts'
export { CID_BASES, isIdentity, parseCid } from './read-cid.ts'
