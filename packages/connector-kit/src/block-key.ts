import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'

/** A block's multihash as a string. As in Kubo, CIDs that differ only in codec or version share one block. */
export type BlockKey = string

export const keyOf = (cid: CID): BlockKey => Buffer.from(cid.multihash.bytes).toString('base64url')
/** Returns a CID for the block. The codec is always raw, because the key does not record the real one. */
export const cidOfKey = (key: BlockKey): CID =>
  CID.createV1(raw.code, Digest.decode(Uint8Array.from(Buffer.from(key, 'base64url'))))
