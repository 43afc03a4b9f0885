import type { PeerId } from '@cluster/interface'
import type { HardState, Index, RaftInitialState, RaftStorage, SnapshotMeta, StorageWrite } from '@cluster/raft'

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
  /** The log has a term but no entries. Raft refuses to bootstrap a cluster in that state. */
  readonly hasTermOnly: boolean
}

export function contentOf({ entries, snapshot, hardState }: StoredLog): LogContent {
  const latest = entries.findLast((entry) => entry.configuration)?.configuration ?? snapshot?.configuration
  const members = latest?.servers.map(({ id }) => id) ?? []
  const nonVoters = latest?.servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? [] : id)) ?? []
  const lastIndex = entries.at(-1)?.index ?? snapshot?.index ?? 0
  const log = lastIndex > 1 || snapshot !== undefined ? 'member' : lastIndex === 1 ? 'founding' : 'none'
  // A log with `hasTermOnly` gets discarded, so do not set that flag if `hardState.since` is set. `since` means that
  // this peer lost its log and was then readmitted to its cluster. Its log also has a term but no entries, and that
  // term must be kept.
  return { log, members, nonVoters, hasTermOnly: log === 'none' && hardState.term > 0 && hardState.since === undefined }
}
