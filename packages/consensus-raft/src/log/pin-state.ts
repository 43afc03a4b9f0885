import { applyCommand, type Command, type Outcome, Transaction, writeOwnPin } from '@cluster/accounts'
import { type CidText, errorText, type Logger, type PinWrite, pinOf } from '@cluster/interface'
import { type LoadedStore, PinStore, type PinStoreOptions, pinWrite } from '@cluster/pinset'
import type { Entry, SnapshotMeta, StateMachine } from '@cluster/raft'
import { decodeAccountCommand, isAccountCommand } from './account-command.ts'
import { decodeLogOp, type LogOp } from './log-op.ts'
import { decodeSnapshot, encodeSnapshot, snapshotRecords } from './snapshot-format.ts'

/** The effect of a committed command on the pinset. It is the same on every peer. */
export type ApplyOutcome =
  | { readonly type: 'pin' | 'unpin'; readonly cid: CidText; readonly index: number }
  | { readonly type: 'account'; readonly outcome: Outcome; readonly index: number }
  /** The command was invalid or already applied, and changed nothing. */
  | { readonly type: 'ignored'; readonly why: string; readonly index: number }

type Decoded = { readonly command: Command } | { readonly op: LogOp; readonly write: PinWrite }

/** The pinset and the accounts as raft's state machine. Without accounts, commands and snapshots have Go's formats. */
export class PinState extends PinStore implements StateMachine {
  readonly #logger: Logger

  private constructor(options: PinStoreOptions, loaded: LoadedStore) {
    super(options, loaded)
    this.#logger = options.logger
  }

  /** Opens the pinset on disk. Throws LOCKED, DISK_FAILED. */
  static override async open(options: PinStoreOptions): Promise<PinState> {
    return new PinState(options, await PinStore.load(options))
  }

  /** Applies committed log entries. An invalid command has the outcome `ignored`. Throws DISK_FAILED. */
  async apply(entries: readonly Entry[]): Promise<readonly ApplyOutcome[]> {
    const tx = new Transaction(this)
    const writes: PinWrite[] = []
    let applied = this.appliedIndex()
    let { isInUse } = tx.tables
    const outcomes = entries.map((entry): ApplyOutcome => {
      const { index, term } = entry
      if (index <= applied) return { type: 'ignored', why: `entry ${index} has already been applied`, index }
      applied = index
      const decoded = this.#decode(entry)
      if ('why' in decoded) return { type: 'ignored', why: decoded.why, index }
      if ('command' in decoded) {
        // The transaction has not seen the pins that this batch has written so far.
        if (!isInUse) for (const { cid, pin } of writes) tx.assume(cid, pin)
        isInUse = true
        const outcome = applyCommand(tx, index, decoded.command)
        writes.push(...writesOf(tx, term))
        return { type: 'account', outcome, index }
      }
      const { op, write } = decoded
      if (isInUse) {
        writeOwnPin(tx, write)
        writes.push(...writesOf(tx, term, write))
      } else writes.push(write)
      return { type: op.type, cid: write.cid, index }
    })
    await this.commit(writes, applied, tx.rowWrites)
    return outcomes
  }

  /** Applies commands and pins outside the log, to a state that is being imported. Returns the commands' outcomes. */
  async load(commands: readonly Command[], pins: readonly PinWrite[] = []): Promise<readonly Outcome[]> {
    const index = this.appliedIndex()
    const tx = new Transaction(this)
    const outcomes = commands.map((command) => applyCommand(tx, index, command))
    for (const write of pins) writeOwnPin(tx, write)
    await this.commit(writesOf(tx, 0), index, tx.rowWrites)
    return outcomes
  }

  async snapshot(): Promise<{ read(): AsyncIterable<Uint8Array>; close(): Promise<void> }> {
    // Always verify the store's checksums first. A peer that receives the snapshot cannot tell that pins are missing,
    // and the log entries that the snapshot covers get deleted.
    const view = await this.view(0)
    return { read: () => encodeSnapshot(snapshotRecords(view)), close: view.close }
  }

  async restore(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void> {
    await this.replaceWith(meta.index, decodeSnapshot(data))
  }

  /** Only decoding may fail quietly. An error while a command is applied is a fault of this peer, and must stop it. */
  #decode({ index, term, data }: Entry): Decoded | { readonly why: string } {
    try {
      if (isAccountCommand(data)) return { command: decodeAccountCommand(data) }
      const op = decodeLogOp(data)
      return { op, write: pinWrite(op, index, term) }
    } catch (err) {
      this.#logger.warn('ignoring a log entry that is not a valid pin or unpin', { index, err })
      return { why: errorText(err) }
    }
  }
}

/** Takes the pin updates out of a transaction. `encoded` is reused if the transaction has left it as it is. */
const writesOf = (tx: Transaction, term: number, encoded?: PinWrite): readonly PinWrite[] =>
  tx.pinUpdates.splice(0).map(({ index, cid, pin, operation, endsRequest }) => {
    if (encoded !== undefined && pin === encoded.pin) return encoded
    const write = pinWrite({ type: pin ? 'pin' : 'unpin', pin: pin ?? pinOf(cid), operation }, index, term)
    return endsRequest ? { ...write, endsRequest } : write
  })
