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

/**
 * The key-value stores for the pinset. One store is current, and a snapshot or import atomically replaces it with a new
 * one.
 */
export interface StateStores {
  /**
   * Opens the current store, which is empty on the first start, and deletes any unfinished stores. If the current store
   * may have lost changes, calls `onLoss` with the reason and returns an empty store instead. Raft then refills that
   * store from its snapshot and log.
   */
  open(onLoss?: (why: string) => void): Promise<Level>
  create(): Promise<NewStore>
  /**
   * Checks an open store for corruption, and returns a description of any that it finds. If the store is corrupt, the
   * next `open` starts with an empty one.
   */
  damageIn?(level: Level): Promise<string | undefined>
  /** Syncs the current store to disk and closes it. */
  close(level: Level): Promise<void>
  /** Closes and removes a store that is no longer current. */
  retire(level: Level): Promise<void>
}
