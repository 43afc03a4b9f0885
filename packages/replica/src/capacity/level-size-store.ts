import type { CidText, Clock, Logger } from '@cluster/interface'
import { CidSet, damageIn, WriteBuffer } from '@cluster/pinset'
import { ClassicLevel } from 'classic-level'
import type { SizeStore, StoredSize } from './size-store.ts'

const WAIT_MS = 250
const WAITING_MAX = 500
/** Below this many keys, a round trip to LevelDB's thread pool costs more than reading synchronously. */
const ASYNC_FROM = 16
const INDEX_CHUNK = 1_000

type Level = ClassicLevel<string, string>

/** Stores sizes in a dedicated LevelDB, opened on first use. A corrupt database is discarded. */
export class LevelSizeStore implements SizeStore {
  readonly #folder: string
  readonly #logger: Logger
  /** Buffers writes to the database. An undefined value deletes the entry. */
  readonly #buffer: WriteBuffer<StoredSize | undefined>
  /** Resolves to undefined if the database cannot be opened or has been closed. */
  #level: Promise<Level | undefined> | undefined
  /**
   * All CIDs that have, or once had, an entry in the database. When pins are listed, a CID that is not in this set is
   * not looked up in the database.
   */
  readonly #index = new CidSet()
  #isIndexed = false
  #hasWarned = false

  constructor(folder: string, { clock, logger }: { clock: Clock; logger: Logger }) {
    this.#folder = folder
    this.#logger = logger
    const write = (sizes: ReadonlyMap<CidText, StoredSize | undefined>) => this.#write(sizes)
    this.#buffer = new WriteBuffer({ clock, logger, waitMs: WAIT_MS, max: WAITING_MAX, write })
  }

  async getMany(cids: readonly CidText[]): Promise<readonly (StoredSize | undefined)[]> {
    const buffer = this.#buffer
    const sizes = cids.map((): StoredSize | undefined => undefined)
    const keys: CidText[] = []
    const positions: number[] = []
    for (const [i, cid] of cids.entries()) {
      if (this.#isIndexed && !this.#index.has(cid)) continue
      if (buffer.has(cid)) sizes[i] = buffer.get(cid)
      else {
        keys.push(cid)
        positions.push(i)
      }
    }
    if (keys.length === 0) return sizes
    const values = await this.#use(async (level) =>
      keys.length < ASYNC_FROM ? keys.map((key) => level.getSync(key)) : level.getMany(keys),
    )
    for (const [i, position] of positions.entries()) sizes[position] = decode(values?.[i])
    return sizes
  }

  set(cid: CidText, size: StoredSize): void {
    this.#index.add(cid)
    this.#buffer.put(cid, size)
    void this.#buffer.room()
  }

  delete(cid: CidText): void {
    if (this.#isIndexed && !this.#index.has(cid)) return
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
      this.#buildIndex(level).catch((err: unknown) => level.status === 'open' && this.#warn(err))
      return level
    }
    const damage = await damageIn(this.#folder)
    const opened = damage === undefined ? await open().catch(() => undefined) : undefined
    if (opened !== undefined) return opened
    this.#logger.info('the pin size cache is unreadable and has been reset', { folder: this.#folder, why: damage })
    await ClassicLevel.destroy(this.#folder)
    return open()
  }

  /** Loads all keys into `#index`, in the background. Rejects if the database is closed meanwhile. */
  async #buildIndex(level: Level): Promise<void> {
    await using iterator = level.keys()
    for (let keys = await iterator.nextv(INDEX_CHUNK); keys.length > 0; keys = await iterator.nextv(INDEX_CHUNK))
      for (const key of keys) this.#index.add(key)
    this.#isIndexed = true
  }

  #warn(err: unknown): undefined {
    if (!this.#hasWarned) this.#logger.warn('cannot use the pin size cache', { folder: this.#folder, err })
    this.#hasWarned = true
  }
}

function decode(value: string | undefined): StoredSize | undefined {
  if (value === undefined) return undefined
  const gap = value.indexOf(' ')
  const bytes = Number(value.slice(gap + 1))
  return Number.isSafeInteger(bytes) ? { depth: Number(value.slice(0, gap)), bytes } : undefined
}
