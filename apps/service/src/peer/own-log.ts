import type { PeerId } from '@cluster/interface'
import { FileStorage, type RaftInitialState } from '@cluster/raft'

type StoredLog = Omit<RaftInitialState, 'applied'>

/**
 * This peer's raft log. `peek` reads the log before raft starts and caches its content. `open` later returns the cached
 * content to raft, so that the log is read only once.
 */
export class OwnLog extends FileStorage {
  #stored: Promise<StoredLog> | undefined

  peek(): Promise<StoredLog> {
    this.#stored ??= super.open()
    return this.#stored
  }

  override open(): Promise<StoredLog> {
    const stored = this.peek()
    // Drop the reference to free memory: raft owns the entries from now on.
    this.#stored = undefined
    return stored
  }

  /** Closes the log and drops the content cached by `peek`. A later `open` or `peek` reads it from disk again. */
  override close(): Promise<void> {
    this.#stored = undefined
    return super.close()
  }
}

export interface LogContent {
  readonly log: 'none' | 'founding' | 'member'
  /** The latest peerset in the log. */
  readonly members: readonly PeerId[]
  /** The log has a term but no entries. Raft refuses to bootstrap a cluster in that state. */
  readonly hasTermOnly: boolean
}

export function contentOf({ entries, snapshot, hardState }: StoredLog): LogContent {
  const latest = entries.findLast((entry) => entry.configuration)?.configuration ?? snapshot?.configuration
  const members = latest?.servers.map(({ id }) => id) ?? []
  const lastIndex = entries.at(-1)?.index ?? snapshot?.index ?? 0
  const log = lastIndex > 1 || snapshot !== undefined ? 'member' : lastIndex === 1 ? 'founding' : 'none'
  // A log with `hasTermOnly` gets discarded, so do not set that flag if `hardState.since` is set. `since` means that
  // this peer lost its log and was then readmitted to its cluster. Its log also has a term but no entries, and that
  // term must be kept.
  return { log, members, hasTermOnly: log === 'none' && hardState.term > 0 && hardState.since === undefined }
}
