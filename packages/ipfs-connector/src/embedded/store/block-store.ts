import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { type BlockKey, cidOfKey, isDataOf } from '@cluster/connector-kit'
import { type Clock, ClusterError, type Logger } from '@cluster/interface'
import { yieldToEventLoop } from '@cluster/runtime'
import { borrowBuffers } from '@cluster/runtime/buffers'
import { FingerprintSet } from '@cluster/runtime/fingerprints'
import type { CID } from 'multiformats/cid'
import type { KeySet } from '../key-set.ts'
import { BlockIndex, type Location } from './block-index.ts'
import type { Change, Database } from './database.ts'
import { endOf } from './pack-format.ts'
import { Packs } from './packs.ts'
import type { Ballast } from './space.ts'
import type { StoredBlock } from './stored-block.ts'
import { bothTurns, Turns } from './turns.ts'

/** The most changes that wait in memory for the index to be written. */
const MAX_BACKLOG = 8_192
/** How many blocks of a release before 1.1.0 are read at a time. Each can have several megabytes. */
const LEGACY_READS = 8
const RUN_BLOCKS = 1_024
const STATS_PER_TURN = 256

/** `cid` identifies a corrupt or missing block. Without it, the database is damaged, which may affect any pin. */
export type OnDamage = (why: string, cid?: CID, isNew?: boolean) => void

export interface BlockStoreDeps {
  readonly folder: string
  readonly db: Database
  readonly ballast: Ballast
  readonly clock: Clock
  readonly log: Logger
  readonly maxSize: number
  readonly packBytes?: number | undefined
  /** Throws while `folder` is not the directory that was opened. */
  readonly assertInPlace: () => void
  readonly onDamage: OnDamage
  readonly onIndexDamage: (why: string) => void
}

export interface NewRecord extends StoredBlock, Pick<Location, 'leafSince' | 'checksum'> {
  /** 0 if the block is counted already, because this record replaces another copy. */
  readonly addedBytes: number
}

export interface BlockStat {
  readonly size: number
  /** Whether the block is known to have no links as dag-pb. */
  readonly isLeaf: boolean
}

interface Indexed {
  readonly size: number
  /** Undefined if the block has not been migrated. */
  readonly location: Location | undefined
}

interface Put {
  readonly blocks: readonly StoredBlock[]
  refusal?: ClusterError
}

/** What a read compares the data with. The hash stands in for a checksum that is missing or does not match. */
export type Check = 'checksum' | 'hash'

/** A block's place in a pack, or its data if it has not been migrated. */
type Found = Location | Uint8Array | undefined

/**
 * Stores blocks in packs, and their locations in an index (docs/internals/decisions/0002-embedded-ipfs.md#the-block-store). Two
 * rules make that safe at any crash: the index only gets records that are durable, and a pack only shrinks once the
 * stored index no longer needs that part.
 *
 * All writes take turns, and none gets one while the directory is not in place. Puts and commits take separate turns,
 * so that an fsync does not hold up the next append.
 */
export class BlockStore {
  readonly deps: BlockStoreDeps
  /** For puts, which append to the active pack and leave the index alone. */
  readonly #appends = new Turns(() => this.deps.assertInPlace())
  /** For `syncPack` and writes of the index. Puts go on meanwhile. */
  readonly commits = new Turns(() => this.deps.assertInPlace())
  /** For all other writes, which run alone. `append`, `syncPack` and the flushes are steps for such a caller. */
  readonly turns = bothTurns(this.#appends, this.commits)
  readonly index: BlockIndex
  readonly packs: Packs
  /** Two recounts at a time would each correct the same error. */
  readonly recounts = new Turns()
  /** The running sweep, with the blocks that have been stored since it began. */
  sweep: { readonly newKeys: KeySet; readonly ended: Promise<void> } | undefined
  /** The disk space that compactions have freed since the start. */
  returnedBytes = 0
  /** The records that are not durable, and so not in the index. All are in the active pack. */
  readonly #unsynced = new Map<BlockKey, Location>()
  #unsyncedBytes = 0
  #lastLoss: unknown
  /** Corrupt blocks that have not been replaced yet. After the loss of a disk, that can be all of them. */
  readonly #corrupt = new FingerprintSet()
  /** The sizes of the packs, for one tick. A walk asks about each block alone, but gets many answers at once. */
  readonly #fileSizes = new Map<number, number>()
  readonly #put = this.#appends.batched<Put>((puts) => this.#store(puts))

  constructor(deps: BlockStoreDeps) {
    this.deps = deps
    this.index = new BlockIndex(deps.db, deps.onIndexDamage)
    this.packs = new Packs(join(deps.folder, 'packs'), deps.log, deps.packBytes)
  }

  get size(): number {
    return this.index.size + this.#unsyncedBytes
  }

  /** The error of the last failed fsync. It lost the blocks that were not durable, although their puts had succeeded. */
  get lastLoss(): unknown {
    return this.#lastLoss
  }

  get hasCorruptBlocks(): boolean {
    return this.#corrupt.size > 0
  }

  isCorrupt(key: BlockKey): boolean {
    return this.#corrupt.has(key)
  }

  /** See `Repo.mayHaveLostBlocks`. */
  async mayHaveLostBlocks(): Promise<boolean> {
    if (this.hasCorruptBlocks) return true
    for (const [i, [pack, length]] of [...this.index.lengths].entries()) {
      if (this.packs.fileSize(pack) < length) return true
      if (i % STATS_PER_TURN === STATS_PER_TURN - 1) await yieldToEventLoop()
    }
    return false
  }

  /** See `Repo.stats`. */
  async stats(keys: readonly BlockKey[]): Promise<(BlockStat | undefined)[]> {
    const indexed = await this.#indexed(keys)
    const stats: (BlockStat | undefined)[] = []
    for (const [i, key] of keys.entries()) {
      const block = this.#corrupt.has(key) ? undefined : indexed[i]
      // Only a read tells a lost block from one that a compaction has just moved. It also reports the loss.
      const isLost = block?.location !== undefined && !this.#liesInFile(block.location) && !(await this.get(key))
      stats.push(block && !isLost ? { size: block.size, isLeaf: Boolean(block.location?.leafSince) } : undefined)
    }
    return stats
  }

  #liesInFile(location: Location): boolean {
    const sizes = this.#fileSizes
    if (sizes.size === 0) process.nextTick(() => sizes.clear())
    const fileSize = sizes.get(location.pack) ?? this.packs.fileSize(location.pack)
    sizes.set(location.pack, fileSize)
    return endOf(location) <= fileSize
  }

  async get(key: BlockKey, check?: Check): Promise<Uint8Array | undefined> {
    return (await this.getRun([key], 0, check))[0]
  }

  /** See `Repo.getRun`. */
  async getRun(
    keys: readonly BlockKey[],
    bytesMax: number,
    check: Check = 'checksum',
  ): Promise<(Uint8Array | undefined)[]> {
    const found = await this.#find(keys.slice(0, this.index.hasLegacy ? LEGACY_READS : RUN_BLOCKS))
    let bytes = 0
    const excess = found.findIndex((block, i) => {
      bytes += block?.length ?? 0
      return i > 0 && bytes > bytesMax
    })
    if (excess >= 0) found.length = excess
    const read = await this.packs.readAll(found.filter((block) => block !== undefined && 'pack' in block))
    const run: (Uint8Array | undefined)[] = []
    for (const [i, block] of found.entries()) {
      const key = keys[i] ?? ''
      const data = block !== undefined && 'pack' in block ? read.get(block) : block
      if (block === undefined || data === undefined) run.push(undefined)
      else if (check === 'checksum' && !this.#corrupt.has(key) && matchesChecksum(block, data)) run.push(data)
      else run.push(await this.#verify(key, block, data))
    }
    return run
  }

  /** Returns the data if it matches its hash. Otherwise the block is corrupt, or has left its place during the read. */
  async #verify(key: BlockKey, from: Location | Uint8Array, data: Uint8Array): Promise<Uint8Array | undefined> {
    if (isDataOf(cidOfKey(key), data)) {
      this.trust(key)
      return data
    }
    this.deps.assertInPlace()
    const [now] = await this.#find([key])
    if (now === undefined || !isSamePlace(now, from)) return await this.get(key, 'hash')
    this.#reportCorrupt(key)
    if (matchesChecksum(from, data)) await this.#dropChecksum(key)
    return undefined
  }

  /** For a checksum that vouches for corrupt data. It would be believed again after a restart. */
  #dropChecksum(key: BlockKey): Promise<void> {
    return this.turns.run(async () => {
      await this.syncPack()
      const [location] = await this.locate([key])
      if (location !== undefined) this.index.set(key, { ...location, checksum: undefined }, 0)
      await this.flushToFree()
    })
  }

  /** The data must match the keys. Puts that wait for the same turn share one lookup and one write. */
  async put(blocks: readonly StoredBlock[]): Promise<void> {
    using _ = borrowBuffers(blocks.map(({ data }) => data))
    const put: Put = { blocks }
    await this.#put(put)
    if (put.refusal !== undefined) throw put.refusal
  }

  /** The blocks keep their space until their pack is compacted. */
  remove(keys: readonly BlockKey[]): Promise<void> {
    return this.turns.run(async () => {
      await this.syncPack()
      const indexed = await this.#indexed(keys)
      for (const [i, key] of keys.entries()) {
        this.index.set(key, undefined, -(indexed[i]?.size ?? 0))
        this.trust(key)
      }
      if (this.index.backlog >= MAX_BACKLOG) await this.flushToFree()
    })
  }

  async locate(keys: readonly BlockKey[]): Promise<(Location | undefined)[]> {
    const unsynced = keys.map((key) => this.#unsynced.get(key))
    if (unsynced.every((location) => location !== undefined)) return unsynced
    return (await this.index.locate(keys)).map((location, i) => unsynced[i] ?? location)
  }

  async append(records: readonly NewRecord[]): Promise<void> {
    if (records.length === 0) return
    using _ = borrowBuffers(records.map(({ data }) => data))
    await this.#makeRoom()
    await this.#write(records, this.#lastLoss)
  }

  get #needsRoom(): boolean {
    return this.packs.isFull || this.#unsynced.size + this.index.backlog >= MAX_BACKLOG
  }

  /** Neither a put nor a commit may run meanwhile. */
  async #makeRoom(): Promise<void> {
    if (this.#needsRoom) await this.flush()
    if (this.packs.isFull) await this.packs.seal()
  }

  /** Throws if an fsync has failed since `lastLoss`: it has taken these records, or the blocks that were found instead. */
  async #write(records: readonly NewRecord[], lastLoss: unknown): Promise<void> {
    this.assertNoLossSince(lastLoss)
    const placed = await this.packs.append(records)
    this.assertNoLossSince(lastLoss)
    for (const [{ key, leafSince, checksum, addedBytes }, { pack, offset, length }] of placed) {
      this.#unsynced.set(key, { pack, offset, length, leafSince, checksum })
      this.#unsyncedBytes += addedBytes
    }
  }

  assertNoLossSince(lastLoss: unknown): void {
    if (this.#lastLoss !== lastLoss) throw this.#lastLoss
  }

  /**
   * Makes the blocks durable that have been stored so far. Those that the stored index lacks are found at the end of
   * their pack after a crash, so the indexed length must not cover a record that is appended meanwhile.
   */
  async syncPack(): Promise<void> {
    if (this.#unsynced.size === 0) return
    const [records, bytes] = [[...this.#unsynced], this.#unsyncedBytes]
    const last = this.#unsynced.values().reduce((last, location) => (location.offset > last.offset ? location : last))
    try {
      await this.packs.sync(endOf(last))
    } catch (err) {
      this.#lastLoss = err
      this.#unsynced.clear()
      this.#unsyncedBytes = 0
      await this.packs.abandon()
      throw err
    }
    this.index.setLength(last.pack, endOf(last))
    for (const [key, location] of records) {
      this.index.set(key, location, 0)
      if (this.#unsynced.get(key) === location) this.#unsynced.delete(key)
    }
    this.index.size += bytes
    this.#unsyncedBytes -= bytes
  }

  /** Makes all blocks durable, and then writes the index together with `others`. */
  async flush(others?: readonly Change[]): Promise<void> {
    await this.syncPack()
    await this.index.write(others)
  }

  /** Like `flush`, for work that must succeed on a full disk. */
  flushToFree(): Promise<void> {
    return this.deps.ballast.makeRoomFor(() => this.flush())
  }

  /** Call when a block has an intact copy again. */
  trust(key: BlockKey): void {
    this.#corrupt.delete(key)
  }

  #reportCorrupt(key: BlockKey): void {
    const [cid, isNew] = [cidOfKey(key), !this.#corrupt.has(key)]
    this.#corrupt.add(key)
    this.deps.onDamage(`block ${cid} does not match its hash`, cid, isNew)
  }

  async #store(puts: readonly Put[]): Promise<void> {
    const { clock, maxSize, ballast } = this.deps
    const lastLoss = this.#lastLoss
    const needed = await this.#needed(
      puts.flatMap(({ blocks }) => blocks),
      lastLoss,
    )
    const records = new Map<BlockKey, NewRecord>()
    const now = Math.max(Math.floor(clock.now() / 1_000), 1)
    let { size } = this
    for (const put of puts) {
      const own = new Map<BlockKey, NewRecord>()
      for (const { key, data } of put.blocks) {
        const addedBytes = needed.get(key)
        if (addedBytes === undefined || records.has(key)) continue
        own.set(key, { key, data, addedBytes, leafSince: isDagPbLeaf(data) ? now : 0, checksum: crc32(data) })
      }
      const bytes = own.values().reduce((sum, { addedBytes }) => sum + addedBytes, 0)
      // Accept a write that adds no bytes even if the repository is over its limit, as after the limit was lowered.
      if (bytes > 0 && size + bytes > maxSize) {
        const why = `the embedded IPFS repository is full: ${size} of ${maxSize} bytes (storage_max) are in use`
        put.refusal = new ClusterError('IPFS_NO_SPACE', { cid: '', why })
        continue
      }
      size += bytes
      for (const [key, record] of own) records.set(key, record)
    }
    if (records.size === 0) return
    if (this.#needsRoom) await this.commits.run(() => this.#makeRoom())
    if (size > this.size) await ballast.restore(size)
    await this.#write([...records.values()], lastLoss)
    for (const key of records.keys()) {
      this.trust(key)
      this.sweep?.newKeys.add(key)
    }
  }

  /** Finds the blocks that have no intact copy, and the bytes that each adds to the total size. */
  async #needed(blocks: readonly StoredBlock[], lastLoss: unknown): Promise<Map<BlockKey, number>> {
    const found = await this.#find(blocks.map(({ key }) => key))
    const needed = new Map<BlockKey, number>()
    const compare = async ({ key, data }: StoredBlock, stored: Location | Uint8Array): Promise<void> => {
      const copy = await this.#read(stored)
      // A copy that a failed fsync has just lost is neither intact nor corrupt.
      this.assertNoLossSince(lastLoss)
      // Comparing is much cheaper than hashing.
      if (Buffer.compare(copy, data) === 0) return this.trust(key)
      needed.set(key, 0)
      if (!this.#corrupt.has(key)) this.#reportCorrupt(key)
    }
    const comparisons: Promise<void>[] = []
    for (const [i, block] of blocks.entries()) {
      if (found[i] === undefined) needed.set(block.key, block.data.length)
      else comparisons.push(compare(block, found[i]))
    }
    await Promise.all(comparisons)
    return needed
  }

  /** What the index says, whether or not the data is still there. */
  async #indexed(keys: readonly BlockKey[]): Promise<(Indexed | undefined)[]> {
    const step = this.index.hasLegacy ? LEGACY_READS : keys.length
    const indexed: (Indexed | undefined)[] = []
    for (let i = 0; i < keys.length; i += step) {
      const some = keys.slice(i, i + step)
      for (const [j, found] of (await this.#find(some)).entries()) {
        const key = some[j] ?? ''
        const location = found !== undefined && 'pack' in found ? found : undefined
        if (location !== undefined && this.#isLost(key, location)) this.#corrupt.add(key)
        indexed.push(found && { size: found.length, location })
      }
    }
    return indexed
  }

  /** Whether the block was in the lost part of a pack. The index has such entries only until it is rebuilt. */
  #isLost(key: BlockKey, location: Location): boolean {
    if (this.index.reindexFrom === undefined || this.#unsynced.has(key)) return false
    return endOf(location) > (this.index.lengths.get(location.pack) ?? 0)
  }

  async #find(keys: readonly BlockKey[]): Promise<Found[]> {
    // The migration moves blocks to the packs at any time, so the packs are searched last.
    const legacy = this.index.hasLegacy ? await Promise.all(keys.map((key) => this.index.legacy(key))) : []
    return (await this.locate(keys)).map((location, i) => location ?? legacy[i])
  }

  async #read(found: Location | Uint8Array): Promise<Uint8Array> {
    return 'pack' in found ? await this.packs.read(found) : found
  }
}

const matchesChecksum = (found: Location | Uint8Array, data: Uint8Array): boolean =>
  'pack' in found && found.checksum !== undefined && data.length === found.length && crc32(data) === found.checksum

export const isSamePlace = (a: Pick<Location, 'pack' | 'offset'> | Uint8Array, b: typeof a): boolean =>
  'pack' in a && 'pack' in b ? a.pack === b.pack && a.offset === b.offset : 'pack' in a === 'pack' in b

/** Whether the bytes are a dag-pb node that consists of its field `Data`. */
export function isDagPbLeaf(data: Uint8Array): boolean {
  if (data[0] !== 0x0a) return false
  let length = 0
  for (let i = 1; i <= 4 && i < data.length; i++) {
    const byte = data[i] ?? 0
    length += (byte & 0x7f) * 128 ** (i - 1)
    if (byte < 0x80) return i + 1 + length === data.length
  }
  return false
}
