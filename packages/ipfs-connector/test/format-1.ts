import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { node, rawBlock, tree } from '@cluster/ipfs-connector/testing'
import { tempFolder } from './nodes.ts'

const leaves = Array.from({ length: 40 }, (_, i) => rawBlock(`large ${i}`.padEnd(262_144)))
const root = node(Object.fromEntries(leaves.map((leaf, i) => [`leaf ${i}`, leaf])))

/** What `format-1.tar.gz` holds: two pinned DAGs, and blocks that are not pinned. */
export const LARGE = { root: root.cid, blocks: [...leaves, root] }
export const SMALL = tree('small', 100)
export const UNPINNED = Array.from({ length: 20 }, (_, i) => rawBlock(`unpinned ${i}`.padEnd(262_144)))
export const ALL = [...LARGE.blocks, ...UNPINNED, ...SMALL.blocks]

/**
 * Unpacks the folder of an embedded node of commit 8824fb13, which kept its blocks in LevelDB. The node was killed, so
 * the last blocks and pins are only in the log. The content is repetitive, which keeps the archive small.
 */
export async function format1Folder(folder?: string): Promise<string> {
  const target = folder ?? (await tempFolder())
  execFileSync('tar', ['-xzf', join(import.meta.dirname, 'format-1.tar.gz'), '-C', target])
  return target
}
