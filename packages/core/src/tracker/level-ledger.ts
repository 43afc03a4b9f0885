import { access, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { AbortOptions, CidText, Clock, Logger, Startable } from '@cluster/interface'
import { ClusterError, errorText } from '@cluster/interface'
import { cidFromBytes, cidToBytes } from '@cluster/interface/forms'
import { writeDurably } from '@cluster/runtime/files'
import { ClassicLevel } from 'classic-level'
import { damageIn, damageInOpen } from '../level/damage.ts'
import { WriteBuffer } from '../write-buffer.ts'
import { isHeldMark, type LedgerMark, type PinLedger } from './ledger.ts'

const LIST_CHUNK = 500
/** Bytes that an iterator reads ahead. */
const READ_AHEAD = 64 * 1024
/** Buffered entries are flushed with the next `started` mark, after this delay, or when `WAITING_MAX` are buffered. */
const WAIT_MS = 250
const WAITING_MAX = 500
/**
 * A mark is stored as its 1-based index in this list. The first releases know only the first two, and read them as
 * `started` and `held`. Every release reads an unknown mark as `started`.
 */
const MARKS: readonly LedgerMark[] = [
  'started',
  'adopted',
  'held',
  'claimed',
  'adding',
  'damaged',
  'adopted-damaged',
  'unpinned-damaged',
]
/** A key that sorts before all CIDs. */
const NO_CID = Uint8Array.of(0)
/**
 * A marker file meaning that entries were lost. It is in LevelDB's directory, under a name that LevelDB does not use.
 */
const LOST = 'LOST'
/** The file in the same directory that holds the adoption stage (`adoption/store.ts`). It is reset with the entries. */
export const ADOPTION_FILE = 'ADOPTION'

/**
 * Stores the ledger in a LevelDB inside the directory of its pinset. A new pinset starts a new ledger, which
 * `adoption/adoption.ts` fills. Only `started` entries are written immediately. Others are buffered and written in
 * batches: if a crash loses some, those pins are checked again.
 */
export class LevelLedger implements PinLedger, Startable {
  readonly #folder: string
  readonly #logger: Logger
  /** Created in `start`, because a LevelDB instance opens its files soon after construction. */
  #opened: ClassicLevel<Uint8Array, Uint8Array> | undefined
  /** An undefined mark deletes the entry. */
  readonly #buffer: WriteBuffer<LedgerMark | undefined>
  /** A write has failed, and LevelDB is still appending to the same log file. */
  #isTorn = false
  #hasLost = false

  constructor(folder: string, { clock, logger }: { clock: Clock; logger: Logger }) {
    this.#folder = folder
    this.#logger = logger
    this.#buffer = new WriteBuffer({
      clock,
      logger,
      waitMs: WAIT_MS,
      max: WAITING_MAX,
      write: (marks) => this.#write(marks),
    })
  }

  get #level(): ClassicLevel<Uint8Array, Uint8Array> {
    if (this.#opened === undefined) throw new ClusterError('STOPPED', {})
    return this.#opened
  }

  get hasLost(): boolean {
    return this.#hasLost
  }

  /**
   * A corrupt ledger is replaced with an empty one, since a wrong entry could get a user's pin removed. Throws
   * DISK_FAILED, DATA_DAMAGED.
   */
  async start(): Promise<void> {
    const lost = join(this.#folder, LOST)
    const damage = await damageIn(this.#folder)
    try {
      if (damage !== undefined) {
        this.#logger.warn(
          'the ledger of cluster-created pins is corrupt, and will be rebuilt from the pins in IPFS. Pins that were still waiting to be unpinned stay in IPFS',
          { why: damage },
        )
        await rm(join(this.#folder, ADOPTION_FILE), { force: true })
        await writeDurably(lost, `${damage}\n`)
        await ClassicLevel.destroy(this.#folder)
      }
      this.#opened = new ClassicLevel(this.#folder, { keyEncoding: 'view', valueEncoding: 'view' })
      await this.#opened.open()
      this.#hasLost = await access(lost).then(
        () => true,
        () => false,
      )
    } catch (err) {
      const cause = err instanceof Error && err.cause !== undefined ? err.cause : err
      const why = errorText(cause)
      // These are LevelDB's messages for corrupt files.
      if (/^Corruption|No such file/.test(why))
        throw new ClusterError('DATA_DAMAGED', { file: this.#folder, offset: 0, why }, { cause: err })
      throw this.#failure(cause)
    }
  }

  async stop(): Promise<void> {
    try {
      if (!this.#buffer.isEmpty) await this.#buffer.flush()
    } finally {
      await this.#opened?.close()
    }
  }

  async get(cid: CidText): Promise<LedgerMark | undefined> {
    if (this.#buffer.has(cid)) return this.#buffer.get(cid)
    // Synchronous: a read on LevelDB's thread pool would cost more than all the other work for a small pin.
    const value = this.#level.getSync(cidToBytes(cid))
    return value === undefined ? undefined : markOf(value[0])
  }

  set(cid: CidText, mark: LedgerMark): Promise<void> {
    this.#buffer.put(cid, mark)
    return isHeldMark(mark) ? this.#buffer.room() : this.#buffer.flush()
  }

  async delete(cid: CidText): Promise<void> {
    this.#buffer.put(cid, undefined)
    await this.#buffer.room()
  }

  async *list({ signal }: AbortOptions = {}): AsyncIterable<readonly (readonly [CidText, LedgerMark])[]> {
    if (!this.#buffer.isEmpty) await this.#buffer.flush()
    // The files may have been corrupted since startup.
    if ((await damageInOpen(this.#folder)) !== undefined) {
      await this.#level.close()
      await this.start()
    }
    // LevelDB's binding creates strings much faster than buffers.
    const iterator = this.#level.iterator<Uint8Array, string>({ highWaterMarkBytes: READ_AHEAD, valueEncoding: 'utf8' })
    try {
      for (;;) {
        signal?.throwIfAborted()
        // Do not hold on to the key buffers while the caller works: V8 frees long-lived buffers in one long pause.
        const marks = await iterator.nextv(LIST_CHUNK).then(marksOf)
        if (marks.length === 0) return
        yield marks
      }
    } finally {
      await iterator.close()
    }
  }

  async #write(marks: ReadonlyMap<CidText, LedgerMark | undefined>): Promise<void> {
    try {
      const batch = this.#level.batch()
      for (const [cid, mark] of marks) {
        if (mark === undefined) batch.del(cidToBytes(cid))
        else batch.put(cidToBytes(cid), bytesOf(mark))
      }
      await batch.write()
      if (this.#isTorn) await this.#rotateLog()
    } catch (err) {
      this.#isTorn = true
      throw this.#failure(err)
    }
  }

  /**
   * A failed write may have left a torn record in LevelDB's log file, and everything after it would be lost at the next
   * start. Now that the disk accepts writes again, flush everything into a table and start a new log file.
   */
  async #rotateLog(): Promise<void> {
    await this.#level.compactRange(NO_CID, NO_CID)
    // `compactRange` does not report failure, but if it has failed, so does this write.
    await this.#level.del(NO_CID)
    this.#isTorn = false
  }

  #failure(err: unknown): ClusterError<'DISK_FAILED'> {
    return new ClusterError('DISK_FAILED', { file: this.#folder, why: errorText(err) }, { cause: err })
  }
}

const BYTES = new Map(MARKS.map((mark, i) => [mark, Buffer.from([i + 1])]))
const bytesOf = (mark: LedgerMark): Uint8Array => BYTES.get(mark) ?? new Uint8Array()
const markOf = (byte = 0): LedgerMark => MARKS[byte - 1] ?? 'started'
const marksOf = (entries: readonly (readonly [Uint8Array, string])[]) =>
  entries.map(([key, value]) => [cidFromBytes(key), markOf(value.charCodeAt(0))] as const)
