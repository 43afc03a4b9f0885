import { damageIn } from '@cluster/core'
import type { Logger } from '@cluster/interface'
import { flushDriveCache, makeFolder, onDisk } from '@cluster/runtime/files'
import { ClassicLevel } from 'classic-level'

/** A durable map of JSON values. */
export interface Table<T> {
  /** The rows as of the time when the table was opened. They can be read once. */
  readonly loaded: Iterable<readonly [string, T]>
  /** Writes in the background, in order. Undefined deletes the row. */
  write(key: string, value: T | undefined): void
}

export interface Store {
  /** `name` must not be a prefix of another table's name, up to a space. */
  table<T>(name: string): Promise<Table<T>>
  /** Deletes all tables whose name starts with this word. */
  drop(word: string): Promise<void>
  close(): Promise<void>
}

/** For a peer without a directory. Queues and alerts are in memory anyway, and read their tables only to resume. */
export const noStore: Store = {
  table: async () => ({ loaded: [], write() {} }),
  async drop() {},
  async close() {},
}

const rangeOf = (name: string) => ({ gt: `${name} `, lt: `${name}!` })

/**
 * Opens a store in LevelDB. A corrupt one is replaced with an empty one. Writes that arrive while the disk is busy are
 * synced together.
 */
export async function openStore(folder: string, logger: Logger): Promise<Store> {
  await onDisk(folder, () => makeFolder(folder))
  const why = await damageIn(folder)
  if (why !== undefined) {
    logger.error('the queue of webhook events is corrupt, and has been reset: its events are lost', { folder, why })
    await onDisk(folder, () => ClassicLevel.destroy(folder))
  }
  const db = new ClassicLevel<string, unknown>(folder, { valueEncoding: 'json' })
  await onDisk(folder, () => db.open())
  const unwritten = new Map<string, unknown>()
  let written = Promise.resolve()
  let isFailing = false
  const flush = async () => {
    const rows = [...unwritten]
    unwritten.clear()
    try {
      await db.batch(
        rows.map(([key, value]) => (value === undefined ? { type: 'del', key } : { type: 'put', key, value })),
        { sync: true },
      )
      await flushDriveCache(db)
      isFailing = false
    } catch (err) {
      // Deliveries go on from memory: a full disk is when alerts matter.
      if (!isFailing) logger.error('cannot store webhook events, so a restart may lose them', { folder, err })
      isFailing = true
    }
  }
  return {
    async table<T>(name: string) {
      await written
      const rows = await onDisk(folder, () => db.iterator(rangeOf(name)).all())
      return {
        // The cast is safe: only `write` has put values in this table. Emptying `rows` frees them after one reading.
        get loaded() {
          return rows.splice(0).map(([key, value]) => [key.slice(name.length + 1), value as T] as const)
        },
        write(key, value) {
          if (unwritten.size === 0) written = written.then(flush)
          unwritten.set(`${name} ${key}`, value)
        },
      }
    },
    drop: (word) => written.then(() => onDisk(folder, () => db.clear(rangeOf(word)))),
    close: () => written.then(() => db.close()),
  }
}
