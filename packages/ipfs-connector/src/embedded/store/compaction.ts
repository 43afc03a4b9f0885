import { type BlockKey, cidOfKey } from '@cluster/connector-kit'
import type { Location } from './block-index.ts'
import { type BlockStore, isSamePlace, type NewRecord } from './block-store.ts'
import { headerBytesOf, type PackRecord, startOf } from './pack-format.ts'
import { COMPACTION_BYTES, freeBytesIn, MIB } from './space.ts'

const STEP_RECORDS = 4_096
const MAX_STEP_BYTES = 8 * MIB
/** A pack is always compacted if this share of it is unused. */
const MAX_WASTE = 0.25
/** The unused parts of all packs stay below this share of the free space, so a full disk gets back every byte. */
const WASTE_PER_FREE = 0.1

export interface PackUsage {
  readonly pack: number
  readonly length: number
  /** The bytes of the records that the index refers to. */
  used: number
  /** The part of `used` that the collection may remove. */
  garbage: number
}

/**
 * Measures each pack with one pass over the index. The packs with the least to keep come first, because they free the
 * most space for the least work.
 */
export async function survey(
  store: BlockStore,
  isGarbage: (key: BlockKey) => boolean,
  signal: AbortSignal,
): Promise<{ usages: PackUsage[]; isIntact: boolean }> {
  const { index, turns } = store
  const usages = new Map<number, PackUsage>()
  await turns.run(async () => {
    await store.flushToFree()
    for (const [pack, length] of index.lengths) usages.set(pack, { pack, length, used: 0, garbage: 0 })
  })
  let isIntact = true
  for await (const entries of index.entries()) {
    signal.throwIfAborted()
    for (const [key, location] of entries) {
      isIntact &&= location !== undefined
      const usage = location && usages.get(location.pack)
      if (location === undefined || usage === undefined || location.offset > usage.length) continue
      const bytes = headerBytesOf(key) + location.length
      usage.used += bytes
      if (isGarbage(key)) usage.garbage += bytes
    }
  }
  const keptShare = ({ used, garbage, length }: PackUsage) => (used - garbage) / length
  return { usages: [...usages.values()].sort((a, b) => keptShare(a) - keptShare(b)), isIntact }
}

/** The records of a pack in their order, including at least all that the index refers to. */
export async function recordsOf(store: BlockStore, pack: number): Promise<PackRecord[]> {
  const { records, isWhole } = await store.packs.records(pack, 0, store.index.lengths.get(pack) ?? 0)
  if (isWhole) return records
  // The data behind a corrupt header may be intact, and only the index still knows it.
  await store.turns.run(() => store.flushToFree())
  const indexed: PackRecord[] = []
  for await (const entries of store.index.entries()) {
    for (const [key, location] of entries) if (location?.pack === pack) indexed.push({ key, ...location })
  }
  return indexed.sort((a, b) => a.offset - b.offset)
}

/** Whether the disk is so full that each pack must give up its space before the index is changed any further. */
export const isShortOfSpace = async ({ deps }: BlockStore): Promise<boolean> =>
  (await freeBytesIn(deps.folder)) < 2 * COMPACTION_BYTES

/** Returns the unused space of a pack to the file system, if that is worth moving its other blocks. */
export async function compact(store: BlockStore, { pack, length, used }: PackUsage, signal: AbortSignal) {
  if (used >= length) return
  const limit = Math.min(MAX_WASTE, (WASTE_PER_FREE * (await freeBytesIn(store.deps.folder))) / Math.max(store.size, 1))
  if (1 - used / length < limit && !(await isShortOfSpace(store))) return
  await rewrite(store, pack, signal)
}

/**
 * Moves the blocks of a pack to the active one, and deletes it. It works from the end, and cuts the pack off after each
 * step, so it needs the space of only one step. It leaves the rest of the pack in place at a block that cannot be read,
 * or if the index is damaged.
 */
export async function rewrite(store: BlockStore, pack: number, signal: AbortSignal): Promise<void> {
  const { index, packs, turns, deps } = store
  await turns.run(async () => {
    if (packs.active !== pack) return
    await store.syncPack()
    await packs.seal()
  })
  const records = await recordsOf(store, pack)
  const step = async (): Promise<number | undefined> => {
    const maxBytes = Math.min((await freeBytesIn(deps.folder)) / 4, MAX_STEP_BYTES)
    const last = await readLast(store, records, maxBytes)
    if (last === undefined || index.reindexFrom !== undefined) return undefined
    await store.append(last.blocks)
    await store.syncPack()
    const next = records[last.left]
    const before = index.lengths.get(pack) ?? 0
    const length = last.left === 0 || next === undefined ? 0 : startOf(next)
    let isShorter = false
    try {
      index.setLength(pack, length)
      await store.flush()
      if (index.reindexFrom !== undefined) return undefined
      await packs.shrink(pack, length)
      isShorter = true
      store.returnedBytes +=
        before - length - last.blocks.reduce((sum, { key, data }) => sum + headerBytesOf(key) + data.length, 0)
    } finally {
      if (!isShorter) index.setLength(pack, before)
    }
    return last.left
  }
  do {
    signal.throwIfAborted()
    const left = await turns.run(() => deps.ballast.makeRoomFor(step))
    if (left === undefined) return
    records.length = left
  } while (records.length > 0)
}

/** Reads the blocks that are in use among the last records, at least one. `left` counts the records before them. */
async function readLast(
  store: BlockStore,
  records: readonly PackRecord[],
  maxBytes: number,
): Promise<{ blocks: NewRecord[]; left: number } | undefined> {
  // A copy that is not durable may still be lost, and must not make the original look unused.
  await store.syncPack()
  const last = records.slice(-STEP_RECORDS).reverse()
  const locations = await store.locate(last.map(({ key }) => key))
  const used: (PackRecord & Location)[] = []
  let left = records.length
  let bytes = 0
  for (const [i, record] of last.entries()) {
    const location = locations[i]
    if (location !== undefined && isSamePlace(location, record)) {
      if (used.length > 0 && bytes + record.length > maxBytes) break
      bytes += record.length
      // The data is not verified here, so it keeps its old checksum.
      used.push({ ...record, leafSince: location.leafSince, checksum: location.checksum })
    }
    left--
  }
  const read = async (record: (typeof used)[number]) => ({
    ...record,
    data: await store.packs.read(record),
    addedBytes: 0,
  })
  const blocks = await Promise.all(used.reverse().map(read))
  const lost = blocks.find(({ data, length }) => data.length < length)
  if (lost === undefined) return { blocks, left }
  const cid = cidOfKey(lost.key)
  store.deps.onDamage(`block ${cid} cannot be read from pack ${lost.pack}`, cid)
  return undefined
}
