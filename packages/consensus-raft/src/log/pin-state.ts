import { type CidText, errorText, type Logger, type PinWrite } from '@cluster/interface'
import { type LoadedStore, PinStore, type PinStoreOptions, pinWrite } from '@cluster/pinset'
import type { Entry, SnapshotMeta, StateMachine } from '@cluster/raft'
import { decodeLogOp } from './log-op.ts'
import { decodeSnapshot, encodeSnapshot } from './snapshot-format.ts'

/** The effect of a committed command on the pinset. It is the same on every peer. */
export type ApplyOutcome =
  | { readonly type: 'pin' | 'unpin'; readonly cid: CidText; readonly index: number }
  /** The command was invalid or already applied, and changed nothing. */
  | { readonly type: 'ignored'; readonly why: string; readonly index: number }

/** The pinset as raft's state machine, with Go's formats for commands and snapshots. */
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
    const writes: PinWrite[] = []
    let applied = this.appliedIndex()
    const outcomes = entries.map(({ index, term, data }): ApplyOutcome => {
      if (index <= applied) return { type: 'ignored', why: `entry ${index} has already been applied`, index }
      applied = index
      try {
        const op = decodeLogOp(data)
        writes.push(pinWrite(op, index, term))
        return { type: op.type, cid: op.pin.cid, index }
      } catch (err) {
        this.#logger.warn('ignoring a log entry that is not a valid pin or unpin', { index, err })
        return { type: 'ignored', why: errorText(err), index }
      }
    })
    await this.commit(writes, applied)
    return outcomes
  }

  async snapshot(): Promise<{ read(): AsyncIterable<Uint8Array>; close(): Promise<void> }> {
    // Always verify the store's checksums first. A peer that receives the snapshot cannot tell that pins are missing,
    // and the log entries that the snapshot covers get deleted.
    const view = await this.view(0)
    return { read: () => encodeSnapshot(view.records()), close: view.close }
  }

  async restore(meta: SnapshotMeta, data: AsyncIterable<Uint8Array>): Promise<void> {
    await this.replaceWith(meta.index, decodeSnapshot(data))
  }
}
