/**
 * Builds the blocks of an upload from files or from a CAR file, with the same CIDs as Kubo.
 *
 * @example
 * ```ts
 * import { Readable } from 'node:stream'
 * import { createImporter } from '@cluster/importer'
 *
 * const importFiles = createImporter()
 * const content = Readable.from([Buffer.from('hello\n')])
 * const sources = Readable.from([{ type: 'file', path: 'hello.txt', content }])
 *
 * const blocks = new Map()
 * const [root] = await importFiles(sources, {
 *   put: async (cid, data) => void blocks.set(cid.toString(), data),
 *   emit: async ({ name }) => {
 *     console.log(name) // hello.txt
 *   },
 * })
 * console.log(root?.cid) // QmZULkCELmmk5XNfCgTnCyFgAVxBRBXyDHGGMVoLFLiXEN
 * ```
 */

export { carRoots, importCar, verifyBlock } from './car.ts'
export { hamtPathTo } from './hamt-path.ts'
export { type Hasher, hasherNamed } from './hashers.ts'
export { createImporter, type ImportedRoot, type Importer, type ImportOptions, type ImportSink } from './importer.ts'
export { joinFiles } from './join.ts'
export type { PutBlock } from './nodes.ts'
export { hashCar, hashFiles } from './only-hash.ts'
