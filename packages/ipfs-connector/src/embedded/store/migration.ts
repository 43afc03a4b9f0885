import { ClusterError } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { type BlockStore, isDagPbLeaf } from './block-store.ts'
import { TABLE } from './database.ts'
import { isValidKey } from './pack-format.ts'
import { recount } from './recovery.ts'
import { COMPACTION_BYTES, freeBytesIn, MIB } from './space.ts'

/** Other writes wait for one step at most. */
const STEP_BYTES = 4 * MIB
/** LevelDB frees the space of the moved blocks after this many bytes, or sooner if the disk is nearly full. */
const ROUND_BYTES = 64 * MIB

/**
 * Moves the blocks of a release before 1.1.0 from the database to packs, while the store is in use. One atomic write
 * indexes a block and deletes its old copy, so the migration can be interrupted at any point. Throws IPFS_NO_SPACE if
 * the disk has no room for a step.
 */
export async function migrate(store: BlockStore, signal: AbortSignal, onProgress: (bytesLeft: number) => void) {
  const { index, turns, deps } = store
  const { db } = deps
  let last = ''
  for (;;) {
    const [first] = (await Array.fromAsync(db.keys(TABLE.blocks, last, 1))).flat()
    // A compaction that runs out of space leaves the disk full, and the database unwritable.
    await assertRoomToMigrate(store)
    await db.compact(TABLE.blocks, first, signal)
    await turns.run(() => db.probe())
    if (first === undefined) break
    onProgress(await db.bytesOf(TABLE.blocks))
    const room = ((await freeBytesIn(deps.folder)) - COMPACTION_BYTES) / 2
    for (let moved = 0; moved === 0 || moved + STEP_BYTES <= Math.min(room, ROUND_BYTES); moved += STEP_BYTES) {
      // LevelDB frees no space while a collection has an iterator open.
      await unlessAborted(store.sweep?.ended ?? Promise.resolve(), signal)
      signal.throwIfAborted()
      const next = await turns.run(() => moveNext(store, last, room < STEP_BYTES ? MIB : STEP_BYTES))
      if (next === undefined) break
      last = next
    }
  }
  await turns.run(async () => {
    index.hasLegacy = false
  })
  await recount(store, signal)
  await turns.run(() => store.flush())
}

export const ROOM_FIX = 'Free 100 MB on its disk, or enlarge the disk'

/** Throws IPFS_NO_SPACE if the migration cannot go on. */
export const assertRoomToMigrate = (store: BlockStore): Promise<void> => store.turns.run(() => assertRoom(store))

/** Throws IPFS_NO_SPACE unless there is space for one step, and to compact the database. */
async function assertRoom({ deps: { db, folder, ballast } }: BlockStore): Promise<void> {
  const needed = Math.min(await db.bytesOf(TABLE.blocks), COMPACTION_BYTES) + STEP_BYTES
  if ((await freeBytesIn(folder)) < needed) await ballast.release()
  const free = await freeBytesIn(folder)
  if (free >= needed) return
  const why = `the disk of ${folder} has ${free} bytes free, but ${needed} are needed`
  throw new ClusterError('IPFS_NO_SPACE', { cid: '', why })
}

/** Moves the blocks that follow the key `after`. Returns the last key, or undefined if there was none. */
async function moveNext(store: BlockStore, after: string, bytes: number): Promise<string | undefined> {
  // The blocks that have been removed must not be read.
  await store.flush()
  const entries = await store.deps.db.firstBytes(TABLE.blocks, after, bytes)
  const locations = await store.locate(entries.map(([key]) => key))
  // The data is not verified here, so it gets no checksum. A corrupt block is found when it is read.
  const blocks = entries.filter(([key], i) => locations[i] === undefined && isValidKey(key))
  await store.append(
    blocks.map(([key, data]) => ({
      key,
      data,
      addedBytes: 0,
      leafSince: isDagPbLeaf(data) ? 1 : 0,
      checksum: undefined,
    })),
  )
  await store.flush(entries.map(([key]) => [TABLE.blocks + key]))
  return entries.at(-1)?.[0]
}
