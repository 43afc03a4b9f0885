/**
 * What implementations of `IpfsConnector` have in common: walking a DAG, verifying and repairing its blocks, and parsing
 * content paths.
 *
 * @example
 * ```ts
 * import { isDataOf } from '@cluster/connector-kit'
 * import { CID } from 'multiformats/cid'
 *
 * const cid = CID.parse('bafkreibm6jg3ux5qumhcn2b3flc3tyu6dmlb4xa7u5bf44yegnrjhc4yeq')
 * console.log(isDataOf(cid, Buffer.from('hello'))) // true
 * console.log(isDataOf(cid, Buffer.from('hallo'))) // false
 * ```
 */

export {
  type BlockDisk,
  type BlockFault,
  type CidBlock,
  inspect,
  isIntact,
  type ReadFailure,
  type ReplaceFailure,
} from './block-disk.ts'
export { type BlockKey, cidOfKey, keyOf } from './block-key.ts'
export { type Document, decodePbNode, documentDecoderOf } from './codecs.ts'
export { configValue } from './config-value.ts'
export { hasKnownHash, isDataOf, multihashOf } from './hashes.ts'
export { INLINE_DEPTH_MAX, isLeaf, linksOf, splitForDecoding } from './links.ts'
export { type NameSource, resolveName } from './names/resolve.ts'
export { type BlockGetter, type OrderedWalk, walkInOrder } from './ordered-walk.ts'
export { type DialOrigin, dialOrigins } from './origins.ts'
export { plainPath, rootOf } from './path.ts'
export { readBack } from './read-back.ts'
export { runByReading } from './runs.ts'
export { unixFsOf } from './unixfs.ts'
export { type Walk, walkDag } from './walk.ts'
export { writeErrorOf } from './write-error.ts'
