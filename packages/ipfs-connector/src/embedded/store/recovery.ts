import { crc32 } from 'node:zlib'
import { type BlockKey, cidOfKey, hasKnownHash, isIntact } from '@cluster/connector-kit'
import { type BlockStore, isDagPbLeaf, isSamePlace } from './block-store.ts'
import { type Extent, endOf, type PackRecord } from './pack-format.ts'

const CHUNK = 512

/**
 * Loads the index, and makes it agree with the packs. After a crash, a pack may be longer than the index says: its
 * intact records are indexed, and a torn end is cut off. Anything else is damage, which is left to `reindex`.
 */
export async function load(store: BlockStore): Promise<void> {
  const { index, packs, deps } = store
  const isIndexed = await index.load(deps.folder)
  const sizes = await packs.load(index.lengths.keys())
  if (!isIndexed && sizes.size > 0 && index.reindexFrom === undefined) deps.onIndexDamage('the index is missing')
  for (const [pack, length] of index.lengths) {
    const size = sizes.get(pack) ?? 0
    if (size >= length) continue
    deps.onIndexDamage(`pack ${pack} has ${size} bytes instead of ${length}`)
    index.setLength(pack, size)
  }
  for (const [pack, size] of sizes) {
    const length = index.lengths.get(pack) ?? 0
    if (size === length && size > 0) continue
    // An index that has lost the lengths would have every block read here. `reindex` does not hold up the start.
    if (index.reindexFrom === 0) index.setLength(pack, size)
    else await replay(store, { pack, offset: length, length: size - length })
  }
}

async function replay(store: BlockStore, tail: Extent): Promise<void> {
  const { packs, index } = store
  await packs.syncOld(tail.pack)
  const { records } = await packs.records(tail.pack, tail.offset, endOf(tail), { mayBeTorn: true })
  for (let i = 0; i < records.length; i += CHUNK) await adopt(store, records.slice(i, i + CHUNK))
  if (packs.isUnreadable(tail.pack)) index.markPartlyIndexed(tail.pack)
  const last = records.at(-1)
  const length = last === undefined ? tail.offset : endOf(last)
  index.setLength(tail.pack, length)
  if (length < endOf(tail) || length === 0) await packs.shrink(tail.pack, length)
}

/** Indexes those durable records that are intact, unless the index has another intact copy. */
async function adopt(store: BlockStore, records: readonly PackRecord[]): Promise<void> {
  const known = await store.locate(records.map(({ key }) => key))
  const adopted = new Set<BlockKey>()
  for (const [i, record] of records.entries()) {
    const { key, ...extent } = record
    const other = known[i]
    if (adopted.has(key) || (other && (isSamePlace(other, record) || (await readIntact(store, key, other))))) continue
    const data = await readIntact(store, key, record)
    if (data === undefined) continue
    const isCounted = other !== undefined || (store.index.hasLegacy && (await store.index.legacy(key)) !== undefined)
    const checksum = hasKnownHash(cidOfKey(key)) ? crc32(data) : undefined
    store.index.set(key, { ...extent, leafSince: isDagPbLeaf(data) ? 1 : 0, checksum }, isCounted ? 0 : data.length)
    store.trust(key)
    adopted.add(key)
  }
}

async function readIntact({ packs }: BlockStore, key: BlockKey, extent: Extent): Promise<Uint8Array | undefined> {
  const data = await packs.read(extent)
  try {
    return isIntact(cidOfKey(key), data) ? data : undefined
  } catch {
    // The key is not a multihash, because it was corrupt in the database of a release before 1.1.0.
    return undefined
  }
}

/**
 * Rebuilds a damaged index from the packs, while the store is in use. It reads the headers of all records, and the data
 * of those that the index has lost. It resumes after a restart, and starts over at new damage.
 */
export async function reindex(store: BlockStore, signal: AbortSignal, onProgress: (pack: number) => void) {
  const { index, packs, turns } = store
  while (index.reindexFrom !== undefined) {
    const from = index.reindexFrom
    const damages = index.damages
    const pack = index.lengths.keys().reduce((min, pack) => (pack >= from ? Math.min(min, pack) : min), Infinity)
    if (from === 0) await recount(store, signal)
    else if (pack < Infinity) {
      onProgress(pack)
      await packs.syncOld(pack)
      const { records } = await packs.records(pack, 0, index.lengths.get(pack) ?? 0)
      for (let i = 0; i < records.length; i += CHUNK) {
        signal.throwIfAborted()
        await turns.run(() => store.syncPack().then(() => adopt(store, records.slice(i, i + CHUNK))))
      }
      if (packs.isUnreadable(pack)) index.markPartlyIndexed(pack)
    }
    await turns.run(async () => {
      if (index.damages === damages) index.reindexFrom = from === 0 ? 1 : pack < Infinity ? pack + 1 : undefined
      await store.flushToFree()
    })
  }
}

/** Corrects the total size, and drops the entries that are corrupt or that point past the end of their pack. */
export const recount = (store: BlockStore, signal: AbortSignal): Promise<void> =>
  store.recounts.run(() => count(store, signal))

async function count(store: BlockStore, signal: AbortSignal): Promise<void> {
  const { index, turns } = store
  const entries = index.entries()
  try {
    const { first, size, hasLegacy, lengths } = await turns.run(async () => {
      // The database may have lost the lengths too.
      for (const [pack, length] of index.lengths) index.setLength(pack, length)
      await store.flushToFree()
      return {
        size: index.size,
        hasLegacy: index.hasLegacy,
        lengths: new Map(index.lengths),
        first: await entries.next(),
      }
    })
    let counted = 0
    for (let chunk = first; !chunk.done; chunk = await entries.next()) {
      signal.throwIfAborted()
      for (const [, location] of chunk.value) counted += location?.length ?? 0
      const bad = chunk.value.filter(([, at]) => at === undefined || endOf(at) > (lengths.get(at.pack) ?? 0))
      if (bad.length > 0) await turns.run(() => drop(store, bad))
    }
    // The sizes of blocks that have not been migrated are unknown. The migration ends with another count.
    if (hasLegacy) return
    await turns.run(async () => {
      index.size += counted - size
    })
  } finally {
    await entries.return(undefined)
  }
}

/** Removes the entries that have not been replaced since they were read. */
async function drop(store: BlockStore, entries: readonly (readonly [BlockKey, Extent | undefined])[]): Promise<void> {
  await store.syncPack()
  const current = await store.locate(entries.map(([key]) => key))
  for (const [i, [key, before]] of entries.entries()) {
    const now = current[i]
    if (now !== undefined && (before === undefined || !isSamePlace(now, before))) continue
    store.index.set(key, undefined, -(now?.length ?? 0))
    store.trust(key)
  }
  await store.flushToFree()
}
