import type { AbstractLevel } from 'abstract-level'

/** An ordered map of bytes with atomic batches and consistent views. */
export type Level = AbstractLevel<string | Buffer | Uint8Array, Uint8Array, Uint8Array>

/** A store that is being filled. Finish with exactly one call to either `adopt` or `discard`. */
export interface NewStore {
  readonly level: Level
  /** Durably makes this the current store. Returns the handle to use from now on. */
  adopt(): Promise<Level>
  /** Closes and deletes the store. */
  discard(): Promise<void>
}

/** The stores of the pinset. One is current, and a new one replaces it atomically. */
export interface StateStores {
  /**
   * Opens the current store, which is empty on the first start. It is also empty if the previous store may have lost
   * changes: then `onLoss` is called with the reason, and raft rebuilds it from snapshot and log. Deletes unfinished
   * stores.
   */
  open(onLoss?: (why: string) => void): Promise<Level>
  create(): Promise<NewStore>
  /** Describes the corruption in an open store, if any. In that case the next `open` starts with an empty store. */
  damageIn?(level: Level): Promise<string | undefined>
  /** Syncs the current store to disk and closes it. */
  close(level: Level): Promise<void>
  /** Closes and removes a store that is no longer current. */
  retire(level: Level): Promise<void>
}
