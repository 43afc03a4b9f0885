import type { Entry, Index, NodeId } from './types.ts'
import { EntryType } from './types.ts'

/** The placeholder that a server sends as its group ID when it does not know whether its group has one. */
const UNKNOWN = '?'

/** Stored in place of the group ID from a forced recovery until the recovered group has committed a new one. */
export const RECOVERED = 'recovered'

const bytesOf = (groupId: string): Uint8Array => new TextEncoder().encode(groupId)

/** The group ID carried by a noop entry, if any. The noops of Go leaders are empty. */
function groupIdIn({ type, data }: Entry): string | undefined {
  if (type !== EntryType.noop || data.length === 0) return undefined
  const groupId = new TextDecoder().decode(data)
  return isGroupId(groupId) ? groupId : undefined
}

const isGroupId = (text: string | undefined): text is string => text !== undefined && /^[0-9a-f]{32}$/.test(text)

/** Generates a group ID from 128 random bits. */
const newGroupId = (random: () => number): string =>
  Array.from({ length: 32 }, () => Math.floor(random() * 16).toString(16)).join('')

/**
 * Tracks the group ID (docs/internals/raft.md#group-id). The first leader generates it and writes it to the log, so that all
 * members agree on it. The first committed ID is permanent; an ID whose entry is truncated never takes effect.
 */
export class GroupId {
  /** The group ID reported by each peer. Reports are collected only while this server does not know the ID itself. */
  readonly #reports = new Map<NodeId, string>()
  readonly #wasRecovered: boolean
  #committed: string | undefined
  #proposed: { readonly index: Index; readonly groupId: string } | undefined

  /**
   * `known` is the stored group ID: '' if the group has no ID yet, or undefined if this server does not know whether
   * the group has one.
   */
  constructor(known: string | undefined) {
    this.#wasRecovered = known === RECOVERED
    this.#committed = this.#wasRecovered ? '' : known
  }

  get committed(): string | undefined {
    return this.#committed
  }

  /** The value for the hard state. */
  get stored(): string | undefined {
    return this.#wasRecovered && this.#committed === '' ? RECOVERED : this.#committed
  }

  /** Whether the log has no entry of a leader that was elected after a forced recovery. */
  get isRecovering(): boolean {
    return this.#wasRecovered && this.isUnassigned
  }

  /**
   * The group ID to put in requests. It may be uncommitted, since a leader already uses the ID that it has proposed.
   */
  get forRequests(): string {
    return this.#proposed?.groupId ?? this.#committed ?? UNKNOWN
  }

  /**
   * The group ID to put in responses. Only a committed ID is used, since other servers may have discarded an
   * uncommitted one.
   */
  get forResponses(): string {
    return this.#committed ?? UNKNOWN
  }

  /**
   * The group ID to send with a snapshot. The receiver needs it because the snapshot replaces the log entry that
   * carries the ID.
   */
  get forSnapshots(): string {
    return this.#committed || UNKNOWN
  }

  /** Whether the group is new and no leader has proposed an ID. */
  get isUnassigned(): boolean {
    return this.forRequests === ''
  }

  append(entry: Entry): void {
    if (isGroupId(this.forRequests)) return
    const groupId = groupIdIn(entry)
    if (groupId !== undefined) this.#proposed = { index: entry.index, groupId }
  }

  truncateFrom(index: Index): void {
    if (this.#proposed !== undefined && this.#proposed.index >= index) this.#proposed = undefined
  }

  /**
   * Records that the log is committed up to `index`. Returns true if the entry that carries the group ID has just
   * become committed.
   */
  commitTo(index: Index): boolean {
    if (this.#proposed === undefined || this.#proposed.index > index) return false
    this.#committed = this.#proposed.groupId
    this.#proposed = undefined
    return true
  }

  /**
   * Adopts the committed group ID received from a leader. This is needed when this server will never receive the log
   * entry that carries the ID. A Go leader sends no ID; in that case, it remains unknown whether the group has one.
   * Returns true if the ID changed.
   */
  learn(reported: string | undefined): boolean {
    this.#proposed = undefined
    if (isGroupId(this.#committed)) return false
    const before = this.#committed
    this.#committed = isGroupId(reported) ? reported : undefined
    return this.#committed !== before
  }

  /**
   * Records the group ID from a peer's response. Returns true once a quorum of the known voters has sent the same ID. A
   * founding member that has been offline since bootstrap learns the ID in this way, even if it does not know the
   * current leader.
   */
  recordReport(
    from: NodeId,
    reported: string | undefined,
    hasMajority: (holds: (id: NodeId) => boolean) => boolean,
  ): boolean {
    if (isGroupId(this.#committed) || !isGroupId(reported)) return false
    this.#reports.set(from, reported)
    return hasMajority((id) => this.#reports.get(id) === reported)
  }

  /**
   * Whether the sender of a request belongs to this group. `reported` is the group ID in the request. Returns undefined
   * if comparing the IDs is inconclusive; the caller must then compare log entries instead.
   */
  isShared(reported: string | undefined): boolean | undefined {
    if (this.#proposed !== undefined && this.#proposed.groupId === reported) return true
    if (!isGroupId(this.#committed) || reported === undefined || reported === UNKNOWN) return undefined
    return reported === this.#committed
  }

  /**
   * Whether a response comes from another group. A response without a group ID is not treated as foreign, since a new
   * member may not know the ID yet.
   */
  isForeignResponse(reported: string | undefined): boolean {
    return isGroupId(reported) && this.isShared(reported) === false
  }

  /**
   * Returns the data of a log entry that assigns the group ID, or undefined if the leader should not append one now. A
   * new group gets its ID immediately. If the leader does not know whether the group already has an ID, it first waits
   * for a response from every member, in case one of them knows the ID.
   */
  toPropose(random: () => number, others: readonly (string | undefined)[] | undefined): Uint8Array | undefined {
    if (this.isUnassigned) return bytesOf(newGroupId(random))
    if (this.forRequests !== UNKNOWN || others === undefined || others.includes(undefined)) return undefined
    return bytesOf(others.find(isGroupId) ?? newGroupId(random))
  }
}
