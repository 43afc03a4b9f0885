import { randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, errorText } from '@cluster/interface'
import type { Level } from '@cluster/pinset'
import { damageIn } from '@cluster/pinset'
import { ClassicLevel } from 'classic-level'
import { MemoryLevel } from 'memory-level'

export interface TemporaryStore extends AsyncDisposable {
  readonly level: Level
}

/** The stores for a peer's undo history, and for the plans of running bulk changes. */
export interface HistoryStores {
  /** A corrupt history is replaced with an empty one, and `onLoss` is called with the reason. Throws DISK_FAILED. */
  open(onLoss: (why: string) => void): Promise<Level>
  /** Opens a store that is deleted on disposal, or by the next `open`. */
  temporary(): Promise<TemporaryStore>
}

const BYTES = { keyEncoding: 'view', valueEncoding: 'view' } as const
const ALL = { recursive: true, force: true } as const

export const plansIn = (folder: string): string => join(folder, 'plans')

export function levelHistoryStores(folder: string): HistoryStores {
  const entries = join(folder, 'entries')
  const plans = plansIn(folder)
  const open = async (path: string): Promise<Level> => {
    const level = new ClassicLevel<Uint8Array, Uint8Array>(path, BYTES)
    try {
      await level.open()
      return level
    } catch (err) {
      const why = errorText(err instanceof Error && err.cause !== undefined ? err.cause : err)
      // LevelDB's error messages for corrupt or missing files.
      if (/^Corruption|No such file/.test(why)) throw new ClusterError('DATA_DAMAGED', { file: path, offset: 0, why })
      throw new ClusterError('DISK_FAILED', { file: path, why }, { cause: err })
    }
  }
  return {
    async open(onLoss) {
      await rm(plans, ALL)
      let damage = await damageIn(entries)
      try {
        if (damage === undefined) return await open(entries)
      } catch (err) {
        if (!(err instanceof ClusterError) || err.code !== 'DATA_DAMAGED') throw err
        damage = err.message
      }
      onLoss(damage)
      await rm(entries, ALL)
      return open(entries)
    },
    async temporary() {
      const path = join(plans, randomUUID())
      const level = await open(path)
      return { level, [Symbol.asyncDispose]: () => level.close().finally(() => rm(path, ALL)) }
    },
  }
}

/**
 * In-memory stores. If a restarted peer is given the same object, its history is still there, as it would be on disk.
 */
export function memoryHistoryStores(): HistoryStores {
  const open = async (level = new MemoryLevel<Uint8Array, Uint8Array>(BYTES)) => level.open().then(() => level)
  let entries: MemoryLevel<Uint8Array, Uint8Array> | undefined
  return {
    async open() {
      entries = await open(entries)
      return entries
    },
    async temporary() {
      const level = await open()
      return { level, [Symbol.asyncDispose]: () => level.close() }
    },
  }
}
