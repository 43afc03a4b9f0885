import type { Configuration, Index, NodeId, RaftOutput, RaftStatus, Role, Term } from '../core/types.ts'
import type { ChangeLogger } from './change-logger.ts'

/** The node state passed to change listeners. */
export interface RaftChange {
  readonly role: Role
  readonly leader: NodeId | undefined
  readonly term: Term
  /** The group ID, once assigned. */
  readonly group: string | undefined
  /** The latest configuration in the log, which is active whether or not it is committed. */
  readonly configuration: Configuration
  readonly applied: Index
}

/** Holds a node's last known state and notifies listeners of changes. Listeners must not throw or block. */
export class Changes {
  readonly #changeLogger: ChangeLogger
  readonly #listeners = new Set<(change: RaftChange) => void>()
  #current: RaftChange = {
    role: 'follower',
    leader: undefined,
    term: 0,
    group: undefined,
    configuration: { servers: [] },
    applied: 0,
  }

  constructor(changeLogger: ChangeLogger) {
    this.#changeLogger = changeLogger
  }

  get current(): RaftChange {
    return this.#current
  }

  get voters(): readonly NodeId[] {
    return this.#current.configuration.servers.flatMap(({ id, suffrage }) => (suffrage === 'voter' ? [id] : []))
  }

  add(listener: (change: RaftChange) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  update(status: RaftStatus, applied: Index): void {
    const { role, leader, term, group, configuration } = status
    this.#changeLogger.update(this.#current, status)
    this.#notify({ role, leader, term, group, configuration, applied })
  }

  /** Notifies listeners that the node has stopped and is no longer the leader. */
  end(): void {
    const { role, leader } = this.#current
    const isOwn = role === 'leader'
    this.#notify({ ...this.#current, role: 'follower', leader: isOwn ? undefined : leader })
  }

  updateApplied(applied: Index): void {
    if (applied > this.#current.applied) this.#notify({ ...this.#current, applied })
  }

  #notify(change: RaftChange): void {
    this.#current = change
    for (const listener of this.#listeners) listener(change)
  }
}

/** Whether a core output changes any status field other than the last index and the commit index. */
export const changesStatus = (output: RaftOutput): boolean =>
  output.hardState !== undefined ||
  output.snapshot !== undefined ||
  output.truncateFrom !== undefined ||
  output.entries.some((entry) => entry.configuration) ||
  output.committed.some((entry) => entry.configuration)
