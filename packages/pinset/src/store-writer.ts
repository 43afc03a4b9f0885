import { ClusterError, errorText } from '@cluster/interface'
import { EMPTY, indexKeysOf } from './index-keys.ts'
import { LevelBatch } from './level-batch.ts'
import { META_KEY, metaPut, PINS_END, readMeta } from './pin-level.ts'
import { keyOfRecord } from './pin-record.ts'
import type { StoreMeta } from './store-meta.ts'
import type { Level } from './stores.ts'

/** Pins per step of building the index. A step takes a few milliseconds, for which other writes wait. */
const BUILD_CHUNK = 250

export interface Stored {
  readonly key: Uint8Array
  /** Undefined deletes the key. */
  readonly value: Uint8Array | undefined
}

/** Writes batches to one store, one at a time, and keeps its secondary index consistent with its pins. */
export class StoreWriter {
  readonly #level: Level
  readonly #onFailure: (err: ClusterError) => void
  #indexed: StoreMeta['indexed']
  /** The next batch. It receives index entries as changes are applied, so that writing it does not stall the event loop. */
  #next: LevelBatch | undefined
  /** The last write that was started. Never rejects. */
  #last: Promise<unknown> = Promise.resolve()
  /** The write error after which all further writes are rejected. */
  #failure: ClusterError | undefined

  constructor(level: Level, { indexed, count }: StoreMeta, onFailure: (err: ClusterError) => void = () => {}) {
    this.#onFailure = onFailure
    this.#level = level
    this.#indexed = count === 0 ? true : indexed
  }

  get isIndexComplete(): boolean {
    return this.#indexed === true
  }

  /** Records a change of a pin's record, which the next `write` must include. */
  changed(cid: Uint8Array, before: Uint8Array | undefined, after: Uint8Array | undefined): void {
    if (this.#indexed === undefined) return
    const old = before === undefined ? [] : indexKeysOf(cid, before)
    const current = after === undefined ? [] : indexKeysOf(cid, after)
    // A reallocation changes no entry.
    if (old.length === current.length && old.every((key, i) => key.equals(current[i] ?? EMPTY))) return
    this.#next ??= new LevelBatch(this.#level)
    for (const key of old) this.#next.del(key)
    for (const key of current) this.#next.put(key, EMPTY)
  }

  /** Writes the records, their index entries and the metadata atomically, after `prepare`. Throws DISK_FAILED. */
  write(records: Iterable<Stored>, meta: StoreMeta, prepare?: () => Promise<void> | undefined): Promise<void> {
    const started = this.#next
    this.#next = undefined
    return this.#inTurn(async () => {
      const batch = started ?? new LevelBatch(this.#level)
      for (const { key, value } of records) {
        if (value === undefined) batch.del(key)
        else batch.put(key, value)
      }
      await prepare?.()
      await writeWith(batch, { ...meta, indexed: this.#indexed })
    })
  }

  /** Starts to index changes. Write all earlier changes before the first `indexMore`. */
  startIndex(): void {
    this.#indexed ??= META_KEY.toHex()
  }

  /**
   * Indexes the next few stored pins. No other write runs meanwhile, so each later one finds the entries of the records
   * that it replaces. Throws DISK_FAILED.
   */
  indexMore(): Promise<void> {
    return this.#inTurn(async () => {
      if (typeof this.#indexed !== 'string') return
      const range = { gt: Buffer.from(this.#indexed, 'hex'), lt: PINS_END, limit: BUILD_CHUNK }
      const [records, meta] = await Promise.all([this.#level.values(range).all(), readMeta(this.#level)])
      const batch = new LevelBatch(this.#level)
      for (const record of records) for (const key of indexKeysOf(keyOfRecord(record), record)) batch.put(key, EMPTY)
      const last = records.at(-1)
      const indexed = last === undefined ? true : keyOfRecord(last).toHex()
      await writeWith(batch, { ...meta, indexed })
      this.#indexed = indexed
    })
  }

  #inTurn(write: () => Promise<void>): Promise<void> {
    const written = this.#last.then(async () => {
      if (this.#failure !== undefined) throw this.#failure
      try {
        await write()
      } catch (err) {
        // Reject all further writes. Part of the failed batch may be in LevelDB's log. LevelDB could drop the batches
        // that follow such a torn write at the next start, and a newer applied index would hide that loss. After a
        // restart, raft replays the unwritten entries.
        this.#failure = new ClusterError('DISK_FAILED', { file: 'the pin state', why: errorText(err) }, { cause: err })
        this.#onFailure(this.#failure)
        throw this.#failure
      }
    })
    this.#last = written.catch(() => undefined)
    return written
  }
}

function writeWith(batch: LevelBatch, meta: StoreMeta): Promise<void> {
  const { key, value } = metaPut(meta)
  return batch.put(key, value).write()
}
