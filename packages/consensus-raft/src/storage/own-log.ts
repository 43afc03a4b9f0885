import type { PeerId } from '@cluster/interface'
import {
  type Entry,
  EntryType,
  type HardState,
  type Index,
  type RaftInitialState,
  type RaftStorage,
  type SnapshotMeta,
  type StorageWrite,
} from '@cluster/raft'

type StoredLog = Omit<RaftInitialState, 'applied'>

/**
 * This peer's raft log. `peek` reads the log before raft starts and caches its content. `open` later returns the cached
 * content to raft, so that the log is read only once.
 */
export class OwnLog implements RaftStorage {
  readonly location?: string
  readonly #create: () => RaftStorage
  #storage: RaftStorage
  #stored: Promise<StoredLog> | undefined

  constructor(create: () => RaftStorage) {
    this.#create = create
    this.#storage = create()
    if (this.#storage.location !== undefined) this.location = this.#storage.location
  }

  peek(): Promise<StoredLog> {
    this.#stored ??= this.#storage.open()
    return this.#stored
  }

  /** Closes the log if `peek` has opened it, and runs `change`, which may replace the log. It can then be read again. */
  async release<T>(change?: () => Promise<T>): Promise<T | undefined> {
    if (this.#stored !== undefined) await this.close()
    const result = await change?.()
    this.#storage = this.#create()
    return result
  }

  open(): Promise<StoredLog> {
    const stored = this.peek()
    // Drop the reference to free memory: raft owns the entries from now on.
    this.#stored = undefined
    return stored
  }

  close(): Promise<void> {
    this.#stored = undefined
    return this.#storage.close()
  }

  readonly write = (write: StorageWrite): Promise<void> => this.#storage.write(write)
  readonly compact = (index: Index): Promise<void> => this.#storage.compact(index)
  readonly createSnapshot: RaftStorage['createSnapshot'] = (meta) => this.#storage.createSnapshot(meta)
  readonly newestSnapshot: RaftStorage['newestSnapshot'] = () => this.#storage.newestSnapshot()
  readonly resetTo = (meta: SnapshotMeta, state: HardState | undefined): Promise<void> =>
    this.#storage.resetTo(meta, state)
}

export interface LogContent {
  readonly log: 'none' | 'founding' | 'member'
  /** The latest peerset in the log. */
  readonly members: readonly PeerId[]
  readonly nonVoters?: readonly PeerId[]
  readonly lastWrite?: Index
  /** The log has one member, and its peerset has never changed. */
  readonly wasAlwaysAlone?: boolean
  /** The log has a term but no entries. Raft refuses to bootstrap a cluster in that state. */
  readonly hasTermOnly: boolean
}

/** The index of the last entry that changes the pinset, or 0. */
export const lastWriteIn = (entries: readonly Entry[]): Index =>
  entries.findLast(({ type }) => type === EntryType.command)?.index ?? 0

export function contentOf({ entries, snapshot, hardState }: StoredLog): LogContent {
  const change = entries.findLast((entry) => entry.configuration)
  const latest = change?.configuration ?? snapshot?.configuration
  const members = latest?.servers.map(({ id }) => id) ?? []
  const nonVoters = latest?.servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? [] : id)) ?? []
  const lastIndex = entries.at(-1)?.index ?? snapshot?.index ?? 0
  const log = lastIndex > 1 || snapshot !== undefined ? 'member' : lastIndex === 1 ? 'founding' : 'none'
  const wasAlwaysAlone = members.length === 1 && (change?.index ?? snapshot?.configurationIndex ?? 0) <= 1
  // A log with `hasTermOnly` gets discarded, so do not set that flag if `hardState.since` is set. `since` means that
  // this peer lost its log and was then readmitted to its cluster. Its log also has a term but no entries, and that
  // term must be kept.
  const hasTermOnly = log === 'none' && hardState.term > 0 && hardState.since === undefined
  return { log, members, nonVoters, lastWrite: lastWriteIn(entries), wasAlwaysAlone, hasTermOnly }
}
