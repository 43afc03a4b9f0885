import type { BlockKey } from '../dag/block-key.ts'
import type { StoredBlock } from './repo.ts'

/** How many blocks are read at the same time to get their sizes. Each may have megabytes. */
const READ_AT_ONCE = 8

interface Blocks {
  getMany(keys: BlockKey[]): Promise<(Uint8Array | undefined)[]>
  hasMany(keys: BlockKey[]): Promise<boolean[]>
}

interface Changes {
  readonly puts: readonly StoredBlock[]
  readonly removes: readonly BlockKey[]
}

/**
 * Finds the blocks of `writes` that are stored already. Gives the size of each block that will be removed, and 0 for a
 * block that is written again, whose size is not needed. Damaged blocks count as missing.
 */
export async function sizesOf(
  blocks: Blocks,
  writes: readonly Changes[],
  damaged: ReadonlySet<BlockKey>,
): Promise<Map<BlockKey, number>> {
  const known = new Map<BlockKey, number>()
  const removed = writes.flatMap(({ removes }) => removes)
  for (let i = 0; i < removed.length; i += READ_AT_ONCE) {
    const keys = removed.slice(i, i + READ_AT_ONCE)
    for (const [j, data] of (await blocks.getMany(keys)).entries()) {
      const key = keys[j]
      if (key !== undefined && data !== undefined) known.set(key, data.length)
    }
  }
  const put = writes.flatMap(({ puts }) => puts.map(({ key }) => key)).filter((key) => !known.has(key))
  const there = put.length === 0 ? [] : await blocks.hasMany(put)
  put.forEach((key, i) => {
    if (there[i] && !damaged.has(key)) known.set(key, 0)
  })
  return known
}
