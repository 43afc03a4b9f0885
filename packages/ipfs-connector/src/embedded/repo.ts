import { randomInt } from 'node:crypto'
import { type BlockKey, cidOfKey, isDataOf } from '@cluster/connector-kit'
import { ClusterError, errorText } from '@cluster/interface'
import { ClassicLevel } from 'classic-level'
import type { CID } from 'multiformats/cid'
import { isCorruption, openAndRepair } from './damage.ts'
import { assertFreeSpace, freeBytesIn, syncLogs } from './logs.ts'
import { decodePin, dropOrphans, encodePin, type StoredPin } from './pin-record.ts'
import type { StoredBlock } from './sizes.ts'
import { sizesOf } from './sizes.ts'
import { assertWritable, writeFailureOf } from './write-failure.ts'

const CHUNK = 512
const SIZE = 'size'
const EPOCH = 'epoch'
const REMOVED = 'removed'
/** Compacting rewrites every table, so it waits until it would add at least this share to the free space. */
const COMPACTION_GAIN = 0.01
const EPOCHS = 2 ** 32
/** Every LevelDB key sorts between `BEFORE_ALL` and `AFTER_ALL`. */
const BEFORE_ALL = ' '
const AFTER_ALL = '~'

interface Write {
  puts: readonly StoredBlock[]
  removes: readonly BlockKey[]
  done: PromiseWithResolvers<void>
}

/** `cid` identifies the corrupt or missing block, if known. */
export type OnDamage = (why: string, cid?: CID) => void

/**
 * Stores blocks and pins in one LevelDB. The total size is updated in the same atomic write as the blocks, so it is
 * correct after a crash. Queued writes are batched.
 */
export class Repo {
  /** Call when stored data turns out to be corrupt. */
  readonly reportDamage: OnDamage
  readonly #db: ClassicLevel<string, Uint8Array>
  readonly #maxSize: number
  #tables: Tables
  #size = 0
  /** The bytes of the blocks that were removed since the last `compact`. They may still be on the disk. */
  #removed = 0
  #compacting: Promise<void> | undefined
  /** A new epoch starts when corruption is found. Pins from earlier epochs are suspect: they may lack blocks. */
  #epoch = 0
  /** Corrupt blocks that have not been replaced yet. */
  readonly #corrupt = new Set<BlockKey>()
  #closed = false
  /** Counts failed writes. `#failuresAtRepair` is the value of this counter when LevelDB was last repaired. */
  #failures = 0
  #failuresAtRepair = 0
  #restoring: Promise<void> | undefined
  /** Set when a LevelDB table is unreadable, which would make compaction fail. */
  #needsRepair = false
  /** The latest fsync of the stored blocks. As long as it has not started, further writes can share it. */
  #sync: { hasStarted: boolean; done: Promise<void> } | undefined
  #lastSync: Promise<void> = Promise.resolve()
  #waiting: Write[] = []
  #writing: Promise<void> | undefined

  private constructor(db: ClassicLevel<string, Uint8Array>, maxSize: number, onDamage: OnDamage) {
    this.#db = db
    this.#maxSize = maxSize
    this.reportDamage = onDamage
    this.#tables = tablesOf(db)
  }

  /**
   * `onDamage` is called when data is missing or corrupt, either while opening or on a later read. If that happens
   * while opening, all pins become suspect. Throws LOCKED if another process has the repository open, or DISK_FAILED.
   */
  static async open(folder: string, maxSize: number, onDamage: OnDamage = () => {}): Promise<Repo> {
    // Most blocks are hashes or compressed media, which cannot be compressed further.
    const options = { valueEncoding: 'view', compression: false }
    const { db, isIntact } = await openAndRepair<Uint8Array>(folder, options, onDamage).catch((cause: unknown) => {
      const reason = cause instanceof Error ? cause.cause : undefined
      if (reason instanceof Error && 'code' in reason && reason.code === 'LEVEL_LOCKED') {
        throw new ClusterError('LOCKED', { folder }, { cause })
      }
      throw new ClusterError('DISK_FAILED', { file: folder, why: errorText(reason ?? cause) }, { cause })
    })
    const repo = new Repo(db, maxSize, onDamage)
    await repo.#readMeta().catch((err) => repo.#handleCorruption(err))
    if (!isIntact || repo.#needsRepair) await repo.markPinsSuspect()
    return repo
  }

  /** The total size of all blocks in bytes. */
  get size(): number {
    return this.#size
  }

  /** Waits for pending writes, then closes the repository. Later calls throw STOPPED. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#writing
    await this.#compacting?.catch(() => {})
    // Wait until any recovery from a failed write has ended. A recovery error goes to the call that started it.
    await this.#restoring?.catch(() => {})
    await this.#db.close()
  }

  async has(key: BlockKey): Promise<boolean> {
    await this.#readable()
    return (
      !this.#corrupt.has(key) &&
      ((await this.#tables.blocks.has(key).catch((err) => this.#handleCorruption(err))) ?? false)
    )
  }

  /** Returns undefined for a missing block, and also for a corrupt one so that it gets stored again. */
  async get(key: BlockKey): Promise<Uint8Array | undefined> {
    await this.#readable()
    const data = await this.#tables.blocks.get(key).catch((err) => this.#handleCorruption(err))
    const cid = cidOfKey(key)
    if (data === undefined || isDataOf(cid, data)) {
      this.#corrupt.delete(key)
      return data
    }
    this.#corrupt.add(key)
    this.reportDamage(`block ${cid} does not match its hash`, cid)
    return undefined
  }

  /** Yields all block keys, from a snapshot taken at the time of the call. */
  async *keys(): AsyncGenerator<BlockKey[]> {
    await this.#readable()
    const iterator = this.#tables.blocks.keys()
    try {
      for (let keys = await iterator.nextv(CHUNK); keys.length > 0; keys = await iterator.nextv(CHUNK)) yield keys
    } catch (err) {
      this.#handleCorruption(err)
      throw err
    } finally {
      await iterator.close()
    }
  }

  /** Like all writes, throws IPFS_NO_SPACE, IPFS_READ_ONLY or DISK_FAILED. */
  put(blocks: readonly StoredBlock[]): Promise<void> {
    return this.#write(blocks, [])
  }

  /** Resolves once all previously stored blocks are durable. */
  async sync(): Promise<void> {
    this.#assertOpen()
    await this.#onDisk(this.#syncBlocks())
  }

  remove(keys: readonly BlockKey[]): Promise<void> {
    return this.#write([], keys)
  }

  /**
   * Returns the space of removed blocks to the file system. LevelDB does that by itself only in the course of further
   * writes, which a full peer does not get. `bounds` are ascending keys that divide the work, so that `close` need not
   * wait for all of it. Throws DISK_FAILED.
   */
  compact(bounds: readonly BlockKey[]): Promise<void> {
    this.#compacting ??= this.#compact(bounds).finally(() => {
      this.#compacting = undefined
    })
    return this.#compacting
  }

  async #compact(bounds: readonly BlockKey[]): Promise<void> {
    const removed = this.#removed
    if (removed <= COMPACTION_GAIN * (await freeBytesIn(this.#db.location))) return
    let from = BEFORE_ALL
    for (const to of [...bounds.map((key) => this.#tables.blocks.prefixKey(key, 'utf8')), AFTER_ALL]) {
      if (this.#closed) return
      await this.#writable()
      await this.#db.compactRange(from, to)
      from = to
    }
    // `compactRange` does not report errors, but if it failed, this write fails too.
    await this.#onDisk(this.#tables.meta.put(REMOVED, this.#removed - removed))
    this.#removed -= removed
  }

  /** Returns the pin whose root is this CID. Does not find indirect pins, or pins of another CID version. */
  async pin(cid: string): Promise<StoredPin | undefined> {
    await this.#readable()
    const record = await this.#tables.pins.get(cid).catch((err) => this.#handleCorruption(err))
    return record === undefined ? undefined : this.#pinOf(cid, record)
  }

  #pinOf(cid: string, record: string): StoredPin {
    const pin = decodePin(cid, record, this.#epoch)
    if (pin.isCorrupt) this.reportDamage(`the pin record of ${cid} is corrupt`)
    return pin
  }

  /** Marks all pins as suspect, meaning that they may lack blocks. Each stays suspect until it is pinned again. */
  async markPinsSuspect(): Promise<void> {
    await this.#writable()
    // Use a random epoch rather than a counter, because the previous value may have been lost.
    const epoch = randomInt(1, EPOCHS)
    const { meta } = this.#tables
    await this.#onDisk(this.#db.batch([{ type: 'put', sublevel: meta, key: EPOCH, value: epoch }], { sync: true }))
    this.#epoch = epoch
  }

  /** A number that changes whenever corruption is found. Read it before pinning, and pass it to `putPin`. */
  get epoch(): number {
    return this.#epoch
  }

  /**
   * Stores a pin. Resolves once the pin and all previously stored blocks are durable. Writes nothing if `signal` is
   * aborted, because the CID may have been unpinned in the meantime. `epoch` is the epoch at the start of pinning.
   */
  async putPin(cid: string, depth: number, signal?: AbortSignal, epoch = this.#epoch): Promise<void> {
    this.#assertOpen()
    await this.#writable()
    await this.#onDisk(this.#syncBlocks())
    signal?.throwIfAborted()
    this.#assertOpen()
    const { pins } = this.#tables
    const value = encodePin(cid, depth, epoch)
    await this.#onDisk(this.#db.batch([{ type: 'put', sublevel: pins, key: cid, value }], { sync: true }))
  }

  async removePin(cid: string): Promise<void> {
    this.#assertOpen()
    await this.#writable()
    this.#assertOpen()
    const { pins } = this.#tables
    await this.#onDisk(this.#db.batch([{ type: 'del', sublevel: pins, key: cid }], { sync: true }))
  }

  /** Yields all pins in CID order, from a snapshot taken at the time of the call. */
  async *pins(): AsyncGenerator<StoredPin[]> {
    await this.#readable()
    const iterator = this.#tables.pins.iterator()
    try {
      for (let pins = await iterator.nextv(CHUNK); pins.length > 0; pins = await iterator.nextv(CHUNK)) {
        const found = pins.map(([cid, record]) => this.#pinOf(cid, record))
        yield found.some((pin) => pin.isCorrupt) ? await dropOrphans(found, this) : found
      }
    } catch (err) {
      this.#handleCorruption(err)
      throw err
    } finally {
      await iterator.close()
    }
  }

  #assertOpen(): void {
    if (this.#closed) throw new ClusterError('STOPPED', {})
  }

  async #write(puts: readonly StoredBlock[], removes: readonly BlockKey[]): Promise<void> {
    this.#assertOpen()
    const done = Promise.withResolvers<void>()
    this.#waiting.push({ puts, removes, done })
    this.#writing ??= this.#drain()
    await done.promise
  }

  async #drain(): Promise<void> {
    // Let other writes from the same tick join this batch.
    await Promise.resolve()
    while (this.#waiting.length > 0) {
      const writes = this.#waiting
      this.#waiting = []
      try {
        await this.#commit(writes)
      } catch (err) {
        if (isCorruption(err)) this.#handleCorruption(err)
        for (const { done } of writes) done.reject(err)
      }
    }
    // Do not `await` between the last check of `#waiting` and this line, or a write could be left queued forever.
    this.#writing = undefined
  }

  async #commit(writes: readonly Write[]): Promise<void> {
    await this.#writable()
    const known = await sizesOf(this.#tables.blocks, writes, this.#corrupt)
    const changes = new Map<BlockKey, Uint8Array | undefined>()
    const accepted: Write[] = []
    let size = this.#size
    let removed = 0
    for (const write of writes) {
      const added = write.puts.filter(({ key }) => !known.has(key))
      const bytes = added.reduce((sum, { key, data }) => sum + (this.#corrupt.has(key) ? 0 : data.length), 0)
      // Accept a write that adds no bytes even if the repository is over its limit, as after the limit was lowered.
      if (bytes > 0 && size + bytes > this.#maxSize) {
        const why = `the embedded IPFS repository is full: ${size} of ${this.#maxSize} bytes (storage_max) are in use`
        write.done.reject(new ClusterError('IPFS_NO_SPACE', { cid: '', why }))
        continue
      }
      for (const { key, data } of added) {
        if (known.has(key)) continue
        changes.set(key, data)
        known.set(key, data.length)
        // Do not count the replacement of a corrupt block: the total size already includes that block.
        if (!this.#corrupt.has(key)) size += data.length
      }
      for (const key of write.removes) {
        size -= known.get(key) ?? 0
        removed += known.get(key) ?? 0
        known.delete(key)
        changes.set(key, undefined)
      }
      accepted.push(write)
    }
    await this.#onDisk(this.#apply(changes, size, removed))
    this.#size = size
    this.#removed += removed
    for (const key of changes.keys()) this.#corrupt.delete(key)
    for (const { done } of accepted) done.resolve()
  }

  async #apply(changes: ReadonlyMap<BlockKey, Uint8Array | undefined>, size: number, removed: number): Promise<void> {
    if (changes.size === 0) return
    const { blocks, meta } = this.#tables
    const batch = this.#db.batch()
    for (const [key, data] of changes) {
      if (data === undefined) batch.del(key, { sublevel: blocks })
      else batch.put(key, data, { sublevel: blocks })
    }
    batch.put(SIZE, size, { sublevel: meta })
    if (removed > 0) batch.put(REMOVED, this.#removed + removed, { sublevel: meta })
    await batch.write()
    if (this.#sync?.hasStarted) this.#sync = undefined
  }

  #syncBlocks(): Promise<void> {
    if (this.#sync !== undefined) return this.#sync.done
    const start = (): Promise<void> => {
      sync.hasStarted = true
      return syncLogs(this.#db.location)
    }
    const sync = { hasStarted: false, done: this.#lastSync.then(start) }
    this.#sync = sync
    this.#lastSync = sync.done.catch(() => {
      if (this.#sync === sync) this.#sync = undefined
    })
    return sync.done
  }

  /** Throws if LevelDB was closed after a failed write and cannot be reopened. */
  async #readable(): Promise<void> {
    this.#assertOpen()
    if (this.#db.status !== 'open') await this.#writable()
  }

  /** Makes LevelDB writable again after a failed write. Throws if that is not possible. */
  async #writable(): Promise<void> {
    if (this.#failures !== this.#failuresAtRepair) {
      this.#restoring ??= this.#restore().finally(() => {
        this.#restoring = undefined
      })
      await this.#onDisk(this.#restoring)
    }
  }

  /** Handles a corrupt table: its contents count as missing, and LevelDB is repaired before the next write. */
  #handleCorruption(err: unknown): undefined {
    if (!isCorruption(err)) throw err
    this.#needsRepair = true
    this.#failures++
    this.reportDamage(err.message)
  }

  async #restore(): Promise<void> {
    if (this.#needsRepair) return this.#reopen()
    try {
      await this.#rotateLog()
    } catch {
      await this.#reopen()
    }
  }

  /**
   * Replaces the write-ahead log after a failed write. The log may contain a partial record, and LevelDB would drop all
   * later records the next time it opens. `compactRange` flushes the log to a table and starts a new log.
   */
  async #rotateLog(): Promise<void> {
    const failures = this.#failures
    await this.#db.compactRange(BEFORE_ALL, BEFORE_ALL)
    // `compactRange` does not report errors, but if it failed, the next write fails too.
    await this.#db.del(BEFORE_ALL)
    this.#failuresAtRepair = failures
  }

  /** Reopens LevelDB. After failing to write a table, LevelDB rejects every write until it is reopened. */
  async #reopen(): Promise<void> {
    const failures = this.#failures
    // Check the disk first. If reopening failed because it is full or read-only, even reads would stop working.
    await assertFreeSpace(this.#db.location)
    await assertWritable(this.#db.location)
    await this.#db.close()
    if (this.#needsRepair) await ClassicLevel.repair(this.#db.location)
    await this.#db.open()
    // The repair leaves readable tables alone, but their indexes may still be corrupt. Rewrite all tables.
    if (this.#needsRepair) await this.#db.compactRange(BEFORE_ALL, AFTER_ALL)
    this.#needsRepair = false
    this.#tables = tablesOf(this.#db)
    await this.#readMeta()
    this.#failuresAtRepair = failures
  }

  async #readMeta(): Promise<void> {
    const { meta } = this.#tables
    this.#size = (await meta.get(SIZE)) ?? 0
    this.#removed = (await meta.get(REMOVED)) ?? 0
    this.#epoch = (await meta.get(EPOCH)) ?? 0
  }

  async #onDisk(write: Promise<void>): Promise<void> {
    try {
      await write
      // If another write failed meanwhile, the write-ahead log may contain a partial record before this write. LevelDB
      // would then drop this write the next time it opens. Flush the log to a table to prevent that.
      if (this.#failures !== this.#failuresAtRepair) await this.#rotateLog()
    } catch (cause) {
      this.#failures++
      if (isCorruption(cause)) this.#needsRepair = true
      throw writeFailureOf(this.#db.location, cause)
    }
  }
}

type Tables = ReturnType<typeof tablesOf>
const tablesOf = (db: ClassicLevel<string, Uint8Array>) => ({
  blocks: db.sublevel<string, Uint8Array>('blocks', { valueEncoding: 'view' }),
  pins: db.sublevel<string, string>('pins', { valueEncoding: 'utf8' }),
  meta: db.sublevel<string, number>('meta', { valueEncoding: 'json' }),
})
