import type { CidText } from '@cluster/interface'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'

/** The `n`-th CID of an infinite sequence. Every third is a CIDv0, the rest are raw and dag-cbor CIDv1. */
export const cidOf = (n: number): CidText => {
  const digest = new Uint8Array(32)
  // Scramble `n`, so that the byte order of the CIDs differs from their numeric order.
  new DataView(digest.buffer).setUint32(0, Math.imul(n, 2_654_435_761) >>> 0)
  new DataView(digest.buffer).setUint32(4, n)
  const multihash = create(0x12, digest)
  if (n % 3 === 0) return CID.createV0(multihash).toString()
  return CID.createV1(n % 3 === 1 ? 0x55 : 0x71, multihash).toString()
}

export const PEERS = [
  '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M',
  '12D3KooWFBFCDQzAkQSwPZLV883pKdsmb6urQ3sMjfJHUxn5GCVv',
  '12D3KooWKuJ8LPTyHbyX4nt4C7uWmUobzFsiceTVoFw7HpmoNakM',
] as const
