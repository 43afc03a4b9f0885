import type { CidText, Clock, Logger } from '@cluster/interface'
import { ClassicLevel } from 'classic-level'
import { damageIn } from '../level/damage.ts'
import { WriteBuffer } from '../write-buffer.ts'
import type { SizeStore, StoredSize } from './size-store.ts'

const WAIT_MS = 250
const WAITING_MAX = 500

type Level = ClassicLevel<string, string>

/** Sizes in a LevelDB of their own, opened on first use. A damaged one is discarded. */
export class LevelSizeStore implements SizeStore {
  readonly #folder: string
  readonly #logger: Logger
  /** An undefined value deletes the entry. */
  readonly #buffer: WriteBuffer<StoredSize | undefined>
  /** Resolves to undefined if it cannot be opened, or is closed. */
  #level: Promise<Level | undefined> | undefined
  #hasWarned = false

  constructor(folder: string, { clock, logger }: { clock: Clock; logger: Logger }) {
    this.#folder = folder
    this.#logger = logger
    const write = (sizes: ReadonlyMap<CidText, StoredSize | undefined>) => this.#write(sizes)
    this.#buffer = new WriteBuffer({ clock, logger, waitMs: WAIT_MS, max: WAITING_MAX, write })
  }

  async getMany(cids: readonly CidText[]): Promise<readonly (StoredSize | undefined)[]> {
    const buffer = this.#buffer
    // Read first: the buffer may be written while LevelDB is read.
    const buffered = buffer.isEmpty ? [] : cids.map((cid) => buffer.has(cid) && { size: buffer.get(cid) })
    const values = await this.#use((level) => level.getMany([...cids]))
    return cids.map((_, i) => {
      const entry = buffered[i]
      return entry ? entry.size : decode(values?.[i])
    })
  }

  set(cid: CidText, size: StoredSize): void {
    this.#buffer.put(cid, size)
    void this.#buffer.room()
  }

  delete(cid: CidText): void {
    this.#buffer.put(cid, undefined)
    void this.#buffer.room()
  }

  clear(): void {
    void this.#buffer.flush().then(() => this.#use((level) => level.clear()))
  }

  async close(): Promise<void> {
    if (!this.#buffer.isEmpty) await this.#buffer.flush()
    const opened = this.#level
    this.#level = Promise.resolve(undefined)
    await (await opened)?.close().catch((err: unknown) => this.#warn(err))
  }

  async #write(sizes: ReadonlyMap<CidText, StoredSize | undefined>): Promise<void> {
    if (sizes.size === 0) return
    await this.#use((level) => {
      const batch = level.batch()
      for (const [cid, size] of sizes) {
        if (size === undefined) batch.del(cid)
        else batch.put(cid, `${size.depth} ${size.bytes}`)
      }
      return batch.write()
    })
  }

  async #use<T>(run: (level: Level) => Promise<T>): Promise<T | undefined> {
    this.#level ??= this.#open().catch((err: unknown) => this.#warn(err))
    const level = await this.#level
    try {
      return level && (await run(level))
    } catch (err) {
      return this.#warn(err)
    }
  }

  async #open(): Promise<Level> {
    const open = async () => {
      const level: Level = new ClassicLevel(this.#folder)
      await level.open()
      return level
    }
    const damage = await damageIn(this.#folder)
    const opened = damage === undefined ? await open().catch(() => undefined) : undefined
    if (opened !== undefined) return opened
    this.#logger.info('the cache of pin sizes is unreadable and starts empty', { folder: this.#folder, why: damage })
    await ClassicLevel.destroy(this.#folder)
    return open()
  }

  #warn(err: unknown): undefined {
    if (!this.#hasWarned) this.#logger.warn('cannot use the cache of pin sizes', { folder: this.#folder, err })
    this.#hasWarned = true
  }
}

function decode(value: string | undefined): StoredSize | undefined {
  if (value === undefined) return undefined
  const gap = value.indexOf(' ')
  const bytes = Number(value.slice(gap + 1))
  return Number.isSafeInteger(bytes) ? { depth: Number(value.slice(0, gap)), bytes } : undefined
}
