import type { CidText, Pin } from './pin.ts'
import type { StateChange, StateReader } from './ports.ts'
import type { Rows } from './rows.ts'
import type { AbortOptions } from './runtime.ts'

/** Called with changes in the order in which they were applied, once they are visible to reads. Must not throw. */
export type StateListener = (changes: readonly StateChange[]) => void

/**
 * The local replica of the pinset. The consensus provider gives each change an index, which only ever increases. With
 * raft, it is the index of the log entry.
 */
export interface Pinset extends StateReader {
  appliedIndex(): number
  /** The digest of the pinset after the change at `index`. Undefined if it is not known yet or no longer retained. */
  digestAt(index: number): string | undefined
  /** Opens a point-in-time view, which the caller must close. */
  view(): Promise<PinsetView>
  /** Returns a function that removes the listener. */
  onChange(listener: StateListener): () => void
}

/** A point-in-time view of the pinset at one index, unaffected by later changes. */
export interface PinsetView {
  readonly index: number
  /** Yields the encoded pins in the byte order of their CIDs. */
  records(options?: AbortOptions): AsyncIterable<readonly Uint8Array[]>
  /** The rows at the same index, and a lookup of pins for the records in them. Missing if there are no rows. */
  readonly accounts?: { readonly rows: Rows; pin(cid: CidText): Pin | undefined } | undefined
  close(): Promise<void>
}

/** A write to the pinset: the new pin record of a CID. If `value` is undefined, the record is deleted. */
export interface PinWrite {
  readonly index: number
  /** The raft term of the write; 0 with a provider that has no terms. */
  readonly term: number
  readonly cid: CidText
  readonly key: Uint8Array
  readonly value: Uint8Array | undefined
  /** The pin that `value` encodes; undefined for an unpin. */
  readonly pin: Pin | undefined
  readonly operation: string | undefined
  /** An account's request has stopped holding the CID. The pin stays if others need it. */
  readonly endsRequest?: boolean
}

/** An observer of the pinset, which receives each write together with the pin record that the write replaces. */
export interface StateJournal {
  /** Called when the pinset has been opened, with its applied index. */
  opened(applied: number): void
  record(write: PinWrite, before: Uint8Array | undefined): void
  /** Called when a snapshot replaces the changes after `after`, up to and including `through`. */
  skipped(after: number, through: number): void
  /** Persists what the journal has recorded. The pinset awaits this before it writes its own changes to disk. */
  flush(): Promise<void>
}

/** The digest of a peer's pinset at a log index. Index 0 means that the digest is unknown. */
export interface PinsetPoint {
  readonly index: number
  readonly digest: string
  /** In a reply: the current raft term if the peer knows a leader, otherwise 0. */
  readonly ledTerm?: number
  /** The log entry at which the pinsets are compared. It is sent even if the digest is unknown. */
  readonly entry?: { readonly index: number; readonly term: number }
  /** Omitted until the cluster has an ID. */
  readonly clusterId?: string
}
