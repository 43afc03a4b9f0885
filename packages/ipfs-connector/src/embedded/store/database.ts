import { ClusterError, errorText } from '@cluster/interface'
import { flushDriveCache } from '@cluster/runtime/files'
import { ClassicLevel } from 'classic-level'
import { isCorruption, openAndRepair } from './damage.ts'
import { bytesToOpen, freeBytesIn, MIB } from './space.ts'
import { assertWritable, codeOf, writeFailureOf } from './write-failure.ts'

const CHUNK = 512
/** A compaction cannot be interrupted, so a large one is done in steps. */
const COMPACTION_STEP_BYTES = 256 * MIB
/** Every key sorts between `BEFORE_ALL` and `AFTER_ALL`. */
const BEFORE_ALL = ' '
const AFTER_ALL = '~'

/**
 * The key prefixes of the tables. Releases before 1.1.0 have `blocks`, `meta` and `pins`, as sublevels.
 *
 * - `above`: an ancestor of each branch of a pinned DAG. Releases up to 1.3.0 ignore it
 * - `at`: the location of each block in a pack
 * - `blocks`: the blocks that such a release stored, until they are migrated
 * - `packs`: the length up to which each pack is indexed
 */
export const TABLE = {
  above: '!above!',
  at: '!at!',
  blocks: '!blocks!',
  meta: '!meta!',
  packs: '!packs!',
  pins: '!pins!',
} as const

/** A change without a value deletes the key. */
export type Change = readonly [key: string, value?: string | Uint8Array | undefined]

const endOf = (table: string): string => `${table.slice(0, -1)}"`

/** The key halfway between two ASCII keys, judging by their first 16 characters. */
export function keyBetween(low: string, high: string): string {
  const places = Array.from({ length: 16 }, (_, i) => BigInt(7 * (15 - i)))
  const numberOf = (key: string) =>
    places.reduce((sum, bits, i) => sum + (BigInt(Math.min(key.charCodeAt(i) || 0, 127)) << bits), 0n)
  const middle = (numberOf(low) + numberOf(high)) / 2n
  const key = String.fromCharCode(...places.map((bits) => Number((middle >> bits) & 127n)))
  return low < key && key < high ? key : low
}

interface Lookup {
  readonly keys: string[]
  readonly values: Promise<(string | undefined)[]>
}

interface Chunks<T> {
  nextv(size: number): Promise<T[]>
  close(): Promise<void>
}

/**
 * A LevelDB that recovers from failed writes and from corruption. What is corrupt reads as missing. Every write is
 * atomic and durable, and the caller runs one write at a time.
 */
export class Database {
  readonly #db: ClassicLevel<string, string>
  readonly #onDamage: (why: string) => void
  readonly #assertInPlace: () => void
  #isClosed = false
  #nextLookup: Lookup | undefined
  #hasFailed = false
  /** Set when a table is unreadable, which would make compaction fail. */
  #needsRepair = false
  #restoring: Promise<void> | undefined

  private constructor(db: ClassicLevel<string, string>, onDamage: (why: string) => void, assertInPlace: () => void) {
    this.#assertInPlace = assertInPlace
    this.#db = db
    this.#onDamage = onDamage
  }

  /** `onDamage` is called when records are lost, either while opening or later. Throws LOCKED, DISK_FAILED. */
  static async open(folder: string, onDamage: (why: string) => void, assertInPlace: () => void): Promise<Database> {
    // The keys are hashes, which cannot be compressed.
    const db = await openAndRepair<string>(folder, { compression: false }, onDamage).catch((cause: unknown) => {
      const reason = cause instanceof Error ? cause.cause : undefined
      if (codeOf(reason) === 'LEVEL_LOCKED') throw new ClusterError('LOCKED', { folder }, { cause })
      throw new ClusterError('DISK_FAILED', { file: folder, why: errorText(reason ?? cause) }, { cause })
    })
    return new Database(db, onDamage, assertInPlace)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    // A recovery error goes to the call that started it.
    await this.#restoring?.catch(() => {})
    await this.#db.close()
  }

  async get(key: string): Promise<string | undefined> {
    return (await this.getMany([key]))[0]
  }

  /** The lookups of one tick share a trip to the thread pool, which costs several times as much as a lookup. */
  async getMany(keys: readonly string[]): Promise<(string | undefined)[]> {
    this.#nextLookup ??= this.#scheduleLookup()
    const lookup = this.#nextLookup
    const from = lookup.keys.length
    for (const key of keys) lookup.keys.push(key)
    return (await lookup.values).slice(from, from + keys.length)
  }

  #scheduleLookup(): Lookup {
    const keys: string[] = []
    const read = async () => {
      await new Promise((resolve) => process.nextTick(resolve))
      this.#nextLookup = undefined
      await this.#readable()
      // One corrupt table fails the whole lookup, but must not hide the keys in other tables.
      const each = () => Promise.all(keys.map((key) => this.#db.get(key).catch((err) => this.#handleCorruption(err))))
      return await this.#db.getMany(keys).catch(each)
    }
    return { keys, values: read() }
  }

  async getBytes(key: string): Promise<Uint8Array | undefined> {
    await this.#readable()
    const read = this.#db.get<string, Uint8Array>(key, { valueEncoding: 'view' })
    return await read.catch((err) => this.#handleCorruption(err))
  }

  /** Yields the entries of a table, from a snapshot taken at the first `next`. Throws if a table is corrupt. */
  async *entries(table: string): AsyncGenerator<(readonly [string, string])[]> {
    const open = () => this.#db.iterator({ gt: table, lt: endOf(table), highWaterMarkBytes: MIB })
    for await (const chunk of this.#chunks(open)) yield chunk.map(([key, value]) => [key.slice(table.length), value])
  }

  /** Like `entries`, but only the keys after `after`. */
  async *keys(table: string, after = '', limit = -1): AsyncGenerator<string[]> {
    const open = () => this.#db.keys({ gt: table + after, lt: endOf(table), limit })
    for await (const chunk of this.#chunks(open)) yield chunk.map((key) => key.slice(table.length))
  }

  /** The first entries after the key `after`, with about `bytes` in total. */
  async firstBytes(table: string, after: string, bytes: number): Promise<(readonly [string, Uint8Array])[]> {
    const options = { gt: table + after, lt: endOf(table), valueEncoding: 'view', highWaterMarkBytes: bytes }
    for await (const chunk of this.#chunks(() => this.#db.iterator<string, Uint8Array>(options), 8 * CHUNK)) {
      return chunk.map(([key, value]) => [key.slice(table.length), value])
    }
    return []
  }

  /** The approximate disk space of a table, without the log. */
  async bytesOf(table: string): Promise<number> {
    await this.#readable()
    return await this.#db.approximateSize(table, endOf(table))
  }

  /** Throws IPFS_NO_SPACE, IPFS_READ_ONLY or DISK_FAILED. A failed write may still take effect, as a whole. */
  write(changes: Iterable<Change>): Promise<void> {
    return this.#onDisk(async () => {
      const batch = this.#db.batch()
      for (const [key, value] of changes) {
        if (value === undefined) batch.del(key)
        else if (typeof value === 'string') batch.put(key, value)
        else batch.put(key, value, { valueEncoding: 'view' })
      }
      await batch.write({ sync: true })
      await flushDriveCache(this.#db)
    })
  }

  /**
   * Returns the space of the deleted entries of a table, up to the key `last`, to the file system. Writes may run
   * meanwhile. If it fails, the next write does too.
   */
  async compact(table: string, last: string | undefined, signal: AbortSignal): Promise<void> {
    const end = last === undefined ? endOf(table) : table + last
    for (let from = table, to = end; from < end; from = to, to = end) {
      signal.throwIfAborted()
      await this.#readable()
      while (keyBetween(from, to) > from && (await this.#db.approximateSize(from, to)) > COMPACTION_STEP_BYTES) {
        to = keyBetween(from, to)
      }
      await this.#db.compactRange(from, to)
    }
  }

  /** Throws like `write` if the database cannot be written. */
  probe(): Promise<void> {
    return this.#onDisk(() => this.#db.del(BEFORE_ALL, { sync: true }))
  }

  async #rotateLog(): Promise<void> {
    await this.#db.compactRange(BEFORE_ALL, BEFORE_ALL)
    // `compactRange` does not report errors, but if it failed, the next write fails too.
    await this.#db.del(BEFORE_ALL, { sync: true })
  }

  async *#chunks<T>(open: () => Chunks<T>, size = CHUNK): AsyncGenerator<T[]> {
    await this.#readable()
    const iterator = open()
    try {
      for (let chunk = await iterator.nextv(size); chunk.length > 0; chunk = await iterator.nextv(size)) yield chunk
    } catch (err) {
      this.#handleCorruption(err)
      throw err
    } finally {
      await iterator.close()
    }
  }

  /** Throws if LevelDB was closed after a failed write and cannot be reopened. */
  async #readable(): Promise<void> {
    if (this.#db.status === 'open') return
    this.#assertInPlace()
    await this.#onDisk(async () => {})
  }

  /** Handles a corrupt table: its contents count as missing, and LevelDB is repaired before the next write. */
  #handleCorruption(err: unknown): undefined {
    if (!isCorruption(err)) throw err
    this.#needsRepair = true
    this.#onDamage(err.message)
  }

  async #onDisk(write: () => Promise<void>): Promise<void> {
    if (this.#isClosed) throw new ClusterError('STOPPED', {})
    try {
      if (this.#hasFailed || this.#needsRepair) {
        this.#restoring ??= this.#restore().finally(() => {
          this.#restoring = undefined
        })
        await this.#restoring
      }
      await write()
    } catch (cause) {
      this.#hasFailed = true
      if (isCorruption(cause)) this.#handleCorruption(cause)
      throw writeFailureOf(this.#db.location, cause)
    }
  }

  /**
   * After a failed write, the log may end with a partial record, and LevelDB would drop all later records the next time
   * it opens. A compaction flushes the log to a table and starts a new log.
   */
  async #restore(): Promise<void> {
    if (this.#needsRepair) await this.#reopen()
    else await this.#rotateLog().catch(() => this.#reopen())
    this.#hasFailed = false
  }

  /** Reopens LevelDB. After failing to write a table, LevelDB rejects every write until it is reopened. */
  async #reopen(): Promise<void> {
    const { location } = this.#db
    // Check the disk first. If reopening failed because it is full or read-only, even reads would stop working.
    const [free, needed] = [await freeBytesIn(location), await bytesToOpen(location)]
    if (free < needed) throw new Error(`the disk is full: ${free} bytes are free, but ${needed} are needed`)
    await assertWritable(location)
    await this.#db.close()
    if (this.#needsRepair) await ClassicLevel.repair(location)
    await this.#db.open()
    // The repair leaves readable tables alone, but their indexes may still be corrupt. Rewrite all tables.
    if (this.#needsRepair) await this.#db.compactRange(BEFORE_ALL, AFTER_ALL)
    this.#needsRepair = false
  }
}
