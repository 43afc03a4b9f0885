import { type CidText, errorText, type Logger, type Pin, type StateChange } from '@cluster/interface'
import { cidToBytes } from '@cluster/interface/forms'
import type { Entry, Index } from '@cluster/raft'
import { decodeLogOp, type LogOp } from './log-op.ts'
import { asStored, encodePinRecord } from './pin-record.ts'

/** The effect of a committed command on the pinset. It is the same on every peer. */
export type ApplyOutcome =
  | { readonly type: 'pin' | 'unpin'; readonly cid: CidText; readonly index: number }
  /** The command was invalid or already applied, and changed nothing. */
  | { readonly type: 'ignored'; readonly why: string; readonly index: number }

/** A write to the pinset store: the new pin record of a CID. If `value` is undefined, the record is deleted. */
export interface Write {
  readonly index: Index
  readonly cid: CidText
  readonly key: Uint8Array
  readonly value: Uint8Array | undefined
  readonly term: number
  /** The pin that `value` encodes; undefined for an unpin. */
  readonly pin: Pin | undefined
  readonly operation: string | undefined
}

/** An observer of the pinset, which receives each write together with the pin record that the write replaces. */
export interface StateJournal {
  /** Called when the pinset has been opened, with its applied index. */
  opened(applied: Index): void
  record(write: Write, before: Uint8Array | undefined): void
  /** Called when a snapshot replaces the log entries after `after`, up to and including `through`. */
  skipped(after: Index, through: Index): void
  /** Persists what the journal has recorded. The pinset awaits this before it writes its own changes to disk. */
  flush(): Promise<void>
}

/** Turns one command into a write for the store and a change for listeners, and appends them to the given lists. */
export function plan(
  entry: Entry,
  { changes, writes }: { changes: StateChange[]; writes: Write[] },
  logger: Logger,
): ApplyOutcome {
  const { index } = entry
  let op: LogOp
  let key: Uint8Array
  let value: Uint8Array | undefined
  try {
    op = decodeLogOp(entry.data)
    key = cidToBytes(op.pin.cid)
    if (op.type === 'pin') value = encodePinRecord(op.pin)
  } catch (err) {
    logger.warn('ignoring a log entry that is not a valid pin or unpin', { index, err })
    return { type: 'ignored', why: errorText(err), index }
  }
  const { cid } = op.pin
  const pin = op.type === 'pin' ? asStored(op.pin) : undefined
  writes.push({ index, cid, key, value, term: entry.term, pin, operation: op.operation })
  changes.push(pin === undefined ? { type: 'unpin', index, cid } : { type: 'pin', index, pin })
  return { type: op.type, cid, index }
}
