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
/** Entries that may wait are written with the next `started`, after so many milliseconds, or when there are so many. */
const WAIT_MS = 250
const WAITING_MAX = 500
/**
 * An entry is the position in this list, from 1. The first releases know only the first two, and take them for started
 * and held. Every release takes an entry that it does not know for `started`.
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
/** This file says that entries were lost. It is in the folder of LevelDB, which uses no such name. */
const LOST = 'LOST'
/** This file, in the same folder, says how far earlier pins are entered (`adoption/store.ts`). It goes with the entries. */
export const ADOPTION_FILE = 'ADOPTION'

/**
 * The ledger, in a LevelDB in the folder of the pinset that it belongs to. With another pinset a new ledger begins, which
 * `adoption/adoption.ts` fills. Only `started` entries are written at once. Others wait and are written together:
 * if a crash takes some of them away, these pins are checked again.
 */
export class LevelLedger implements PinLedger, Startable {
  readonly #folder: string
  readonly #logger: Logger
  /** Made by `start`, since LevelDB opens its files soon after it was made. */
  #opened: ClassicLevel<Uint8Array, Uint8Array> | undefined
  /** An undefined mark deletes the entry. */
  readonly #buffer: WriteBuffer<LedgerMark | undefined>
  /** A write has failed, and LevelDB still uses the same log file. */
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
   * If the ledger is damaged, a new one begins: a wrong entry could remove the pin of a user. Throws DISK_FAILED,
   * DATA_DAMAGED.
   */
  async start(): Promise<void> {
    const lost = join(this.#folder, LOST)
    const damage = await damageIn(this.#folder)
    try {
      if (damage !== undefined) {
        this.#logger.warn(
          'the ledger of the pins that the cluster made is damaged, and built anew from what IPFS holds. Pins of IPFS that the pinset did not want any more stay there',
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
      // With these texts LevelDB says that its files are damaged.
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
    // Synchronous: a read on LevelDB's threads would cost more than all the rest of a small pin.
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
    // The disk may have changed it since the start.
    if ((await damageInOpen(this.#folder)) !== undefined) {
      await this.#level.close()
      await this.start()
    }
    // LevelDB's binding makes a text much faster than a buffer.
    const iterator = this.#level.iterator<Uint8Array, string>({ highWaterMarkBytes: READ_AHEAD, valueEncoding: 'utf8' })
    try {
      for (;;) {
        signal?.throwIfAborted()
        // The buffers of the keys must not be kept while the caller works. V8 frees old buffers in one long turn.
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
      if (this.#isTorn) await this.#mend()
    } catch (err) {
      this.#isTorn = true
      throw this.#failure(err)
    }
  }

  /**
   * A failed write may have left a part of itself in the log file of LevelDB. At the next start, everything after it
   * would be lost. Now the disk takes writes again. So everything goes into a table, and a new log file begins.
   */
  async #mend(): Promise<void> {
    await this.#level.compactRange(NO_CID, NO_CID)
    // `compactRange` does not tell whether it has failed. But if it has, this write fails.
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
