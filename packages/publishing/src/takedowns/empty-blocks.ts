import { multihashOf } from '@cluster/connector-kit'
import * as Digest from 'multiformats/hashes/digest'
import { identity } from 'multiformats/hashes/identity'
import type { Root } from './paths.ts'

const EMPTY_BLOCKS = [
  '',
  '0a020801', // a UnixFS directory
  '0a0408021800', // a UnixFS file
  '0a020802', // a UnixFS file without a size
  '0a0408001800', // a UnixFS leaf of the type Raw
  'a0', // a DAG-CBOR map
  '7b7d', // a DAG-JSON map
].map((hex) => Buffer.from(hex, 'hex'))

/** Whether a root is an empty block, file or directory, under any hash function. Unrelated DAGs share these. */
export function isEmptyBlock(root: Root): boolean {
  if (root.host !== undefined) return false
  const { code, digest } = Digest.decode(root.multihash)
  return EMPTY_BLOCKS.some((bytes) => {
    const expected = code === identity.code ? bytes : multihashOf(bytes, code, digest.length)?.digest
    return expected !== undefined && Buffer.compare(expected, digest) === 0
  })
}
