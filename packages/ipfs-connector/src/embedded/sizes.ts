import type { BlockKey } from '@cluster/connector-kit'

export interface StoredBlock {
  key: BlockKey
  data: Uint8Array
}

/** Batch size for reading blocks to get their sizes. Each block can be several megabytes. */
const READ_BATCH = 8

interface Blocks {
  getMany(keys: BlockKey[]): Promise<(Uint8Array | undefined)[]>
  hasMany(keys: BlockKey[]): Promise<boolean[]>
}

interface Changes {
  readonly puts: readonly StoredBlock[]
  readonly removes: readonly BlockKey[]
}

/**
 * Looks up which of the blocks in `writes` are already stored. In the result, a block that is to be removed maps to its
 * size. A block that is to be written again maps to 0, since its size is not needed. Corrupt blocks count as not
 * stored.
 */
export async function sizesOf(
  blocks: Blocks,
  writes: readonly Changes[],
  damaged: ReadonlySet<BlockKey>,
): Promise<Map<BlockKey, number>> {
  const known = new Map<BlockKey, number>()
  const removed = writes.flatMap(({ removes }) => removes)
  for (let i = 0; i < removed.length; i += READ_BATCH) {
    const keys = removed.slice(i, i + READ_BATCH)
    for (const [j, data] of (await blocks.getMany(keys)).entries()) {
      const key = keys[j]
      if (key !== undefined && data !== undefined) known.set(key, data.length)
    }
  }
  const put = writes.flatMap(({ puts }) => puts.map(({ key }) => key)).filter((key) => !known.has(key))
  const exists = put.length === 0 ? [] : await blocks.hasMany(put)
  put.forEach((key, i) => {
    if (exists[i] && !damaged.has(key)) known.set(key, 0)
  })
  return known
}
