import { randomInt } from 'node:crypto'
import { ClusterError, errorText } from '@cluster/interface'
import { ClassicLevel } from 'classic-level'
import type { CID } from 'multiformats/cid'
import { type BlockKey, cidOfKey } from '../dag/block-key.ts'
import { isDataOf } from '../dag/hashes.ts'
import { isCorruption, openMended } from './damage.ts'
import { mustHaveRoom, syncLogs } from './logs.ts'
import { decodePin, encodePin, type StoredPin, withoutStrays } from './pin-record.ts'
import { sizesOf } from './sizes.ts'

export interface StoredBlock {
  key: BlockKey
  data: Uint8Array
}

const CHUNK = 512
const SIZE = 'size'
const EPOCH = 'epoch'
const EPOCHS = 2 ** 32
/** All keys are between these two. */
const BEFORE_ALL = ' '
const BEHIND_ALL = '~'

interface Write {
  puts: readonly StoredBlock[]
  removes: readonly BlockKey[]
  done: PromiseWithResolvers<void>
}

/** `cid` is that of the damaged or missing block, if it is known. */
export type OnDamage = (why: string, cid?: CID) => void

/**
 * Blocks and pins in one LevelDB. The total size is stored together with the blocks, in the same atomic writes, so that
 * it is right even after a crash. Writes that wait are written together.
 */
export class Repo {
  /** Call this when stored data is found to be damaged. */
  readonly reportDamage: OnDamage
  readonly #db: ClassicLevel<string, Uint8Array>
  readonly #maxSize: number
  #tables: Tables
  #size = 0
  /** When damage is found, a new epoch begins. Pins from earlier epochs are then in doubt: blocks may be missing. */
  #epoch = 0
  /** Damaged blocks that were not stored again yet. */
  readonly #damaged = new Set<BlockKey>()
  #closed = false
  /** How many writes have failed, and the same number at the time of the last repair. */
  #failures = 0
  #mended = 0
  #restoring: Promise<void> | undefined
  /** A table of LevelDB cannot be read. LevelDB would fail when it merges this table with others. */
  #needsRepair = false
  /** Brings all stored blocks to the disk. What is stored before it begins may share it. */
  #sync: { hasBegun: boolean; done: Promise<void> } | undefined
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
   * `onDamage` is called when data is missing or damaged, now or when a block is read later. If it is called now, all
   * pins are in doubt. Throws LOCKED if another process uses the repository, or DISK_FAILED.
   */
  static async open(folder: string, maxSize: number, onDamage: OnDamage = () => {}): Promise<Repo> {
    // Most blocks are hashes or compressed media, which cannot be compressed further.
    const options = { valueEncoding: 'view', compression: false }
    const { db, isWhole } = await openMended<Uint8Array>(folder, options, onDamage).catch((cause: unknown) => {
      const reason = cause instanceof Error ? cause.cause : undefined
      if (reason instanceof Error && 'code' in reason && reason.code === 'LEVEL_LOCKED') {
        throw new ClusterError('LOCKED', { folder }, { cause })
      }
      throw new ClusterError('DISK_FAILED', { file: folder, why: errorText(reason ?? cause) }, { cause })
    })
    const repo = new Repo(db, maxSize, onDamage)
    await repo.#readMeta().catch((err) => repo.#lose(err))
    if (!isWhole || repo.#needsRepair) await repo.doubtPins()
    return repo
  }

  /** The total size of all blocks in bytes. */
  get size(): number {
    return this.#size
  }

  /** Waits for running writes, and closes the repository. Later calls throw STOPPED. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#writing
    // If it fails, the call that has started it gets the error.
    await this.#restoring?.catch(() => {})
    await this.#db.close()
  }

  async has(key: BlockKey): Promise<boolean> {
    await this.#readable()
    return !this.#damaged.has(key) && ((await this.#tables.blocks.has(key).catch((err) => this.#lose(err))) ?? false)
  }

  /** Undefined for a missing block, and also for a damaged one, so that it can be stored again. */
  async get(key: BlockKey): Promise<Uint8Array | undefined> {
    await this.#readable()
    const data = await this.#tables.blocks.get(key).catch((err) => this.#lose(err))
    const cid = cidOfKey(key)
    if (data === undefined || isDataOf(cid, data)) {
      this.#damaged.delete(key)
      return data
    }
    this.#damaged.add(key)
    this.reportDamage(`block ${cid} has other bytes than were stored`, cid)
    return undefined
  }

  /** Yields the keys of all blocks, as they are at the moment of the call. */
  async *keys(): AsyncGenerator<BlockKey[]> {
    await this.#readable()
    const iterator = this.#tables.blocks.keys()
    try {
      for (let keys = await iterator.nextv(CHUNK); keys.length > 0; keys = await iterator.nextv(CHUNK)) yield keys
    } catch (err) {
      this.#lose(err)
      throw err
    } finally {
      await iterator.close()
    }
  }

  /** Throws IPFS_FAILED if there is not enough space, or DISK_FAILED. */
  put(blocks: readonly StoredBlock[]): Promise<void> {
    return this.#write(blocks, [])
  }

  /** When it resolves, all blocks that were stored before are on the disk. Throws DISK_FAILED. */
  async sync(): Promise<void> {
    this.#mustBeOpen()
    await this.#onDisk(this.#syncBlocks())
  }

  remove(keys: readonly BlockKey[]): Promise<void> {
    return this.#write([], keys)
  }

  /** The pin of exactly this CID. */
  async pin(cid: string): Promise<StoredPin | undefined> {
    await this.#readable()
    const record = await this.#tables.pins.get(cid).catch((err) => this.#lose(err))
    return record === undefined ? undefined : this.#pinOf(cid, record)
  }

  #pinOf(cid: string, record: string): StoredPin {
    const pin = decodePin(cid, record, this.#epoch)
    if (pin.isChanged) this.reportDamage(`the pin of ${cid} is not as it was stored`)
    return pin
  }

  /** Puts all pins in doubt. Each stays so until it is pinned again. */
  async doubtPins(): Promise<void> {
    await this.#writable()
    // It is random, because the last number may be lost.
    const epoch = randomInt(1, EPOCHS)
    const { meta } = this.#tables
    await this.#onDisk(this.#db.batch([{ type: 'put', sublevel: meta, key: EPOCH, value: epoch }], { sync: true }))
    this.#epoch = epoch
  }

  /** Remember this before pinning, and give it to `putPin`. If damage is found in between, the pin is then in doubt. */
  get epoch(): number {
    return this.#epoch
  }

  /**
   * Stores a pin. When it resolves, the pin and all blocks that were stored before are on the disk. If `signal` has
   * fired, nothing is written, because the pin may have been removed meanwhile. `epoch` is that of the start of
   * pinning.
   */
  async putPin(cid: string, depth: number, signal?: AbortSignal, epoch = this.#epoch): Promise<void> {
    this.#mustBeOpen()
    await this.#writable()
    await this.#onDisk(this.#syncBlocks())
    signal?.throwIfAborted()
    this.#mustBeOpen()
    const { pins } = this.#tables
    const value = encodePin(cid, depth, epoch)
    await this.#onDisk(this.#db.batch([{ type: 'put', sublevel: pins, key: cid, value }], { sync: true }))
  }

  async removePin(cid: string): Promise<void> {
    this.#mustBeOpen()
    await this.#writable()
    this.#mustBeOpen()
    const { pins } = this.#tables
    await this.#onDisk(this.#db.batch([{ type: 'del', sublevel: pins, key: cid }], { sync: true }))
  }

  /** Yields all pins, as they are at the moment of the call, in the order of their CIDs. */
  async *pins(): AsyncGenerator<StoredPin[]> {
    await this.#readable()
    const iterator = this.#tables.pins.iterator()
    try {
      for (let pins = await iterator.nextv(CHUNK); pins.length > 0; pins = await iterator.nextv(CHUNK)) {
        const found = pins.map(([cid, record]) => this.#pinOf(cid, record))
        yield found.some((pin) => pin.isChanged) ? await withoutStrays(found, this) : found
      }
    } catch (err) {
      this.#lose(err)
      throw err
    } finally {
      await iterator.close()
    }
  }

  #mustBeOpen(): void {
    if (this.#closed) throw new ClusterError('STOPPED', {})
  }

  async #write(puts: readonly StoredBlock[], removes: readonly BlockKey[]): Promise<void> {
    this.#mustBeOpen()
    const done = Promise.withResolvers<void>()
    this.#waiting.push({ puts, removes, done })
    this.#writing ??= this.#drain()
    await done.promise
  }

  async #drain(): Promise<void> {
    // Wait for other writes of the same turn of the event loop, so that they are written together.
    await Promise.resolve()
    while (this.#waiting.length > 0) {
      const writes = this.#waiting
      this.#waiting = []
      try {
        await this.#commit(writes)
      } catch (err) {
        if (isCorruption(err)) this.#lose(err)
        for (const { done } of writes) done.reject(err)
      }
    }
    // There must be no `await` between the last check of `#waiting` and this line, or a write could wait for ever.
    this.#writing = undefined
  }

  async #commit(writes: readonly Write[]): Promise<void> {
    await this.#writable()
    const known = await sizesOf(this.#tables.blocks, writes, this.#damaged)
    const changes = new Map<BlockKey, Uint8Array | undefined>()
    const accepted: Write[] = []
    let size = this.#size
    for (const write of writes) {
      const added = write.puts.filter(({ key }) => !known.has(key))
      const bytes = added.reduce((sum, { key, data }) => sum + (this.#damaged.has(key) ? 0 : data.length), 0)
      // Writes that add no bytes are always accepted. The repository may be larger than the limit if that was lowered.
      if (bytes > 0 && size + bytes > this.#maxSize) {
        const why = `the embedded IPFS repository is full: ${size} of ${this.#maxSize} bytes (storage_max) are in use`
        write.done.reject(new ClusterError('IPFS_FAILED', { why }))
        continue
      }
      for (const { key, data } of added) {
        if (known.has(key)) continue
        changes.set(key, data)
        known.set(key, data.length)
        // The size of a damaged block is counted already.
        if (!this.#damaged.has(key)) size += data.length
      }
      for (const key of write.removes) {
        size -= known.get(key) ?? 0
        known.delete(key)
        changes.set(key, undefined)
      }
      accepted.push(write)
    }
    await this.#onDisk(this.#apply(changes, size))
    this.#size = size
    for (const key of changes.keys()) this.#damaged.delete(key)
    for (const { done } of accepted) done.resolve()
  }

  async #apply(changes: ReadonlyMap<BlockKey, Uint8Array | undefined>, size: number): Promise<void> {
    if (changes.size === 0) return
    const { blocks, meta } = this.#tables
    const batch = this.#db.batch()
    for (const [key, data] of changes) {
      if (data === undefined) batch.del(key, { sublevel: blocks })
      else batch.put(key, data, { sublevel: blocks })
    }
    batch.put(SIZE, size, { sublevel: meta })
    await batch.write()
    if (this.#sync?.hasBegun) this.#sync = undefined
  }

  #syncBlocks(): Promise<void> {
    if (this.#sync !== undefined) return this.#sync.done
    const begin = (): Promise<void> => {
      sync.hasBegun = true
      return syncLogs(this.#db.location)
    }
    const sync = { hasBegun: false, done: this.#lastSync.then(begin) }
    this.#sync = sync
    this.#lastSync = sync.done.catch(() => {
      if (this.#sync === sync) this.#sync = undefined
    })
    return sync.done
  }

  /** Throws DISK_FAILED if LevelDB is closed after a failed write and cannot be opened again. */
  async #readable(): Promise<void> {
    this.#mustBeOpen()
    if (this.#db.status !== 'open') await this.#writable()
  }

  /** Makes LevelDB accept writes again after one has failed. Throws DISK_FAILED if that is not possible. */
  async #writable(): Promise<void> {
    if (this.#failures !== this.#mended) {
      this.#restoring ??= this.#restore().finally(() => {
        this.#restoring = undefined
      })
      await this.#onDisk(this.#restoring)
    }
  }

  /** Handles a damaged table: its content counts as missing, and LevelDB is repaired before the next write. */
  #lose(err: unknown): undefined {
    if (!isCorruption(err)) throw err
    this.#needsRepair = true
    this.#failures++
    this.reportDamage(err.message)
  }

  async #restore(): Promise<void> {
    if (this.#needsRepair) return this.#reopen()
    try {
      await this.#mend()
    } catch {
      await this.#reopen()
    }
  }

  /**
   * Repairs the log after a failed write. Part of that write may be in LevelDB's log, and at the next start everything
   * after it would be ignored. `compactRange` moves the content of the log into a table, and begins a new log.
   */
  async #mend(): Promise<void> {
    const failures = this.#failures
    await this.#db.compactRange(BEFORE_ALL, BEFORE_ALL)
    // `compactRange` does not report errors. But if it has failed, the next write fails, too.
    await this.#db.del(BEFORE_ALL)
    this.#mended = failures
  }

  /** Opens LevelDB again. This is necessary after it could not write a table, since it then refuses all writes. */
  async #reopen(): Promise<void> {
    const failures = this.#failures
    // Without enough space LevelDB could not be opened again, and then could not even be read.
    await mustHaveRoom(this.#db.location)
    await this.#db.close()
    if (this.#needsRepair) await ClassicLevel.repair(this.#db.location)
    await this.#db.open()
    // The repair does not change tables that it can read, but their indexes may still be damaged. This writes all
    // tables again.
    if (this.#needsRepair) await this.#db.compactRange(BEFORE_ALL, BEHIND_ALL)
    this.#needsRepair = false
    this.#tables = tablesOf(this.#db)
    await this.#readMeta()
    this.#mended = failures
  }

  async #readMeta(): Promise<void> {
    const { meta } = this.#tables
    this.#size = (await meta.get(SIZE)) ?? 0
    this.#epoch = (await meta.get(EPOCH)) ?? 0
  }

  async #onDisk(write: Promise<void>): Promise<void> {
    try {
      await write
      // Another write has failed meanwhile, and this one may be after it in the log, where it would be ignored.
      if (this.#failures !== this.#mended) await this.#mend()
    } catch (cause) {
      this.#failures++
      if (isCorruption(cause)) this.#needsRepair = true
      throw new ClusterError('DISK_FAILED', { file: this.#db.location, why: errorText(cause) }, { cause })
    }
  }
}

type Tables = ReturnType<typeof tablesOf>
const tablesOf = (db: ClassicLevel<string, Uint8Array>) => ({
  blocks: db.sublevel<string, Uint8Array>('blocks', { valueEncoding: 'view' }),
  pins: db.sublevel<string, string>('pins', { valueEncoding: 'utf8' }),
  meta: db.sublevel<string, number>('meta', { valueEncoding: 'json' }),
})
