import type { PeerId } from '@cluster/interface'
import { FileStorage, type RaftInitialState } from '@cluster/raft'

type Found = Omit<RaftInitialState, 'applied'>

/**
 * The log of this peer. `look` reads it before raft starts, and raft then gets the same content without reading it
 * again.
 */
export class OwnLog extends FileStorage {
  #found: Promise<Found> | undefined

  look(): Promise<Found> {
    this.#found ??= super.open()
    return this.#found
  }

  override open(): Promise<Found> {
    const found = this.look()
    // Free the memory: from now on raft has the entries.
    this.#found = undefined
    return found
  }

  /** The log can be opened again, and is read anew then. */
  override close(): Promise<void> {
    this.#found = undefined
    return super.close()
  }
}

export interface LogContent {
  readonly log: 'none' | 'founding' | 'member'
  /** The latest peerset in the log. */
  readonly members: readonly PeerId[]
  /** The log has no entries, but a term. Raft does not found a cluster then. */
  readonly hasTermOnly: boolean
}

export function contentOf({ entries, snapshot, hardState }: Found): LogContent {
  const latest = entries.findLast((entry) => entry.configuration)?.configuration ?? snapshot?.configuration
  const members = latest?.servers.map(({ id }) => id) ?? []
  const lastIndex = entries.at(-1)?.index ?? snapshot?.index ?? 0
  const log = lastIndex > 1 || snapshot !== undefined ? 'member' : lastIndex === 1 ? 'founding' : 'none'
  // `since` is set if a cluster has accepted this peer without a log. Then it has a term, too, and must keep it.
  return { log, members, hasTermOnly: log === 'none' && hardState.term > 0 && hardState.since === undefined }
}
