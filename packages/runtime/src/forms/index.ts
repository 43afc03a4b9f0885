/**
 * Conversions of CIDs, peer IDs and multiaddresses between strings and bytes. This is a separate entry point because it
 * loads the multiformats libraries, which browser clients do not need.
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
export { CHARACTERS_MAX, CID_BASES, checkedCid, decodeCid, isIdentity, parseCid } from './read-cid.ts'
