/**
 * Reads files, directories, CAR files and tar archives out of IPFS blocks.
 *
 * @example
 * ```ts
 * import { fileContent, readNode, resolvePath } from '@cluster/exporter'
 *
 * // A real getter reads a blockstore. This CID contains its own block.
 * const get = async (cid) => cid.multihash.digest
 *
 * const { cid } = await resolvePath(get, '/ipfs/bafkqablimvwgy3y')
 * const file = await readNode(get, { cid, bytes: await get(cid) })
 * const chunks = await Array.fromAsync(fileContent(get, file, { start: 1, end: 4 }))
 * console.log(Buffer.concat(chunks).toString()) // ell
 * ```
 */

export type { DagBlock, GetBlock } from './blocks.ts'
export { carOf } from './car-export.ts'
export { listingOf, type Tree } from './listing.ts'
export { type ResolvedPath, resolvePath, statOf } from './paths.ts'
export { tarOf } from './tar-export.ts'
export {
  type DirectoryLink,
  dagSizeOf,
  directoryEntries,
  fileContent,
  nodeOf,
  readNode,
  type UnixFsNode,
} from './unixfs.ts'
