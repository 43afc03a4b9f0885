import { access, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { AbortOptions, CidText, Clock, Logger, Startable } from '@cluster/interface'
import { ClusterError, errorText } from '@cluster/interface'
import { damageIn, damageInOpen, WriteBuffer } from '@cluster/pinset'
import { writeDurably } from '@cluster/runtime/files'
import { cidFromBytes, cidToBytes } from '@cluster/runtime/forms'
import { ClassicLevel } from 'classic-level'
import { ENTRIES, type LedgerMark, type PinLedger } from './ledger-store.ts'

const LIST_CHUNK = 500
/** Bytes that an iterator reads ahead. */
const READ_AHEAD = 64 * 1024
/**
 * Buffered entries are flushed after this delay. They are flushed earlier if `WAITING_MAX` entries are buffered, or
 * along with an entry that has to be written immediately, such as `started`.
 */
const WAIT_MS = 250
const WAITING_MAX = 500
/** More than the pins of all batches that run at once. */
const REQUESTED_MAX = 2_000
/**
 * A CID's state is stored as one byte, its 1-based position in this list. Release 0.0.0 knows only 1 and 2, and
 * did not name its pins. Every release reads an unknown byte as `started`. The request index follows in decimal;
 * releases before 1.2.0 neither write nor read it.
 */
const MARKS: readonly LedgerMark[] = [
  'started',
  'adopted',
  'held',
  'presumed',
  'adding',
  'damaged',
  'adopted-damaged',
  'unpinned-damaged',
  'held-direct',
  'adopted-direct',
  'restarted',
  'adopted-restarted',
]
/** A key that sorts before all CIDs. */
const NO_CID = Uint8Array.of(0)
/**
 * A marker file meaning that ledger entries were lost to disk corruption. It is in the LevelDB directory, under a name
 * that LevelDB does not use.
 */
const LOST = 'LOST'
/**
 * The name of a file in the LevelDB directory. It stores the progress of the scan for IPFS pins that the cluster
 * created earlier (`replica/src/adoption/store.ts`). The file is deleted when a corrupt ledger is reset.
 */
export const ADOPTION_FILE = 'ADOPTION'

interface Stored {
  readonly mark: LedgerMark
  readonly requestIndex: number
}

/**
 * Stores the ledger of cluster-made pins in a LevelDB inside the pinset's directory. A new pinset therefore starts with
 * an empty ledger, which `replica/src/adoption/adoption.ts` fills. Confirmed pins and deletions are buffered and written in
 * batches: if a crash loses some, those pins are checked again. All other entries are written immediately.
 */
export class LevelLedger implements PinLedger, Startable {
  readonly #folder: string
  readonly #logger: Logger
  /**
   * The database. It is created only in `start`, because a LevelDB instance opens its files soon after construction.
   */
  #opened: ClassicLevel<Uint8Array, Uint8Array> | undefined
  /** The entries that are not written yet. An undefined value stands for a deletion. */
  readonly #buffer: WriteBuffer<Stored | undefined>
  /**
   * True after a failed write, until LevelDB has switched to a new log file. The current file may contain a torn
   * record.
   */
  #isTorn = false
  #hasLost = false
  /** Recent entries in the state `requested`. Each is read again when IPFS has answered, and LevelDB's lookups are slow. */
  readonly #requested = new Map<CidText, Stored>()

  constructor(folder: string, { clock, logger }: { clock: Clock; logger: Logger }) {
    this.#folder = folder
    this.#logger = logger
    this.#buffer = new WriteBuffer({
      clock,
      logger,
      waitMs: WAIT_MS,
      max: WAITING_MAX,
      write: (entries) => this.#write(entries),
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
   * Opens the ledger of cluster-made pins. A corrupt ledger is replaced with an empty one, since a wrong entry could
   * get a user's pin removed. Throws DISK_FAILED, DATA_DAMAGED.
   */
  async start(): Promise<void> {
    this.#requested.clear()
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
    return this.#read(cid)?.mark
  }

  requestIndex(cid: CidText): number {
    return this.#read(cid)?.requestIndex ?? 0
  }

  mayHave(cid: CidText): boolean {
    try {
      return this.#read(cid) !== undefined
    } catch {
      // The ledger is not open, or unreadable. The caller goes on to `get`, which reports a lasting failure.
      return true
    }
  }

  #read(cid: CidText): Stored | undefined {
    if (this.#buffer.has(cid)) return this.#buffer.get(cid)
    const requested = this.#requested.get(cid)
    if (requested !== undefined) return requested
    // Read synchronously. For a small pin, a round trip through the thread pool would take longer than all the rest of
    // the work.
    const value = this.#level.getSync(cidToBytes(cid))
    return value && decode(value)
  }

  async set(cid: CidText, mark: LedgerMark, requestIndex?: number): Promise<void> {
    const { state } = ENTRIES[mark]
    const stored = { mark, requestIndex: requestIndex ?? (state === 'temporary' ? 0 : this.requestIndex(cid)) }
    this.#buffer.put(cid, stored)
    if (this.#requested.size >= REQUESTED_MAX) this.#requested.clear()
    if (state === 'requested') this.#requested.set(cid, stored)
    else this.#requested.delete(cid)
    await (state === 'pinned' ? this.#buffer.room() : this.#buffer.flush())
  }

  async delete(cid: CidText): Promise<void> {
    this.#buffer.put(cid, undefined)
    this.#requested.delete(cid)
    await this.#buffer.room()
  }

  async *list({ signal }: AbortOptions = {}): AsyncIterable<readonly (readonly [CidText, LedgerMark])[]> {
    if (!this.#buffer.isEmpty) await this.#buffer.flush()
    // The files may have been corrupted since startup. If so, reopen the database with `start`, which resets it.
    if ((await damageInOpen(this.#folder)) !== undefined) {
      await this.#level.close()
      await this.start()
    }
    // Read the values as strings, which LevelDB's binding creates much faster than buffers.
    const iterator = this.#level.iterator<Uint8Array, string>({ highWaterMarkBytes: READ_AHEAD, valueEncoding: 'utf8' })
    try {
      for (;;) {
        signal?.throwIfAborted()
        // Convert the keys to strings right away, so that their buffers are not kept while the caller processes the
        // chunk. V8 frees long-lived buffers in one long pause.
        const marks = await iterator.nextv(LIST_CHUNK).then(marksOf)
        if (marks.length === 0) return
        yield marks
      }
    } finally {
      await iterator.close()
    }
  }

  async #write(entries: ReadonlyMap<CidText, Stored | undefined>): Promise<void> {
    try {
      const batch = this.#level.batch()
      for (const [cid, stored] of entries) {
        if (stored === undefined) batch.del(cidToBytes(cid))
        else batch.put(cidToBytes(cid), encode(stored))
      }
      await batch.write()
      if (this.#isTorn) await this.#rotateLog()
    } catch (err) {
      this.#isTorn = true
      throw this.#failure(err)
    }
  }

  /**
   * Flushes everything into a LevelDB table and starts a new log file. Called once the disk accepts writes again after
   * a failure. The failed write may have left a torn record in the old log file, and all records after it would be lost
   * at the next start.
   */
  async #rotateLog(): Promise<void> {
    await this.#level.compactRange(NO_CID, NO_CID)
    // `compactRange` does not report failure, so follow it with a dummy write, which fails if the compaction has
    // failed.
    await this.#level.del(NO_CID)
    this.#isTorn = false
  }

  #failure(err: unknown): ClusterError<'DISK_FAILED'> {
    return new ClusterError('DISK_FAILED', { file: this.#folder, why: errorText(err) }, { cause: err })
  }
}

const markAt = (byte = 0): LedgerMark => MARKS[byte - 1] ?? 'started'
const encode = ({ mark, requestIndex }: Stored): Uint8Array =>
  Buffer.from(`${String.fromCharCode(MARKS.indexOf(mark) + 1)}${requestIndex}`, 'latin1')
const decode = (value: Uint8Array): Stored => ({
  mark: markAt(value[0]),
  requestIndex: Number(String.fromCharCode(...value.subarray(1))),
})
const marksOf = (entries: readonly (readonly [Uint8Array, string])[]) =>
  entries.map(([key, value]) => [cidFromBytes(key), markAt(value.charCodeAt(0))] as const)
