import type { Entry, Index, NodeId } from './types.ts'
import { EntryType } from './types.ts'

/** Sent by a server that does not know whether its group has an ID. */
const UNKNOWN = '?'

const bytesOf = (groupId: string): Uint8Array => new TextEncoder().encode(groupId)

/** The group ID carried by a noop entry, if any. The noops of Go leaders are empty. */
function groupIdIn({ type, data }: Entry): string | undefined {
  if (type !== EntryType.noop || data.length === 0) return undefined
  const groupId = new TextDecoder().decode(data)
  return isGroupId(groupId) ? groupId : undefined
}

const isGroupId = (text: string | undefined): text is string => text !== undefined && /^[0-9a-f]{32}$/.test(text)

/** 128 random bits. */
const newGroupId = (random: () => number): string =>
  Array.from({ length: 32 }, () => Math.floor(random() * 16).toString(16)).join('')

/**
 * Tracks the group ID (docs/raft.md#group-id). The first leader generates it and writes it to the log, so that all
 * members agree on it. The first committed ID is permanent; an ID whose entry is truncated never takes effect.
 */
export class GroupId {
  /** The ID reported by each peer, collected while this server does not know it. */
  readonly #reports = new Map<NodeId, string>()
  #committed: string | undefined
  #proposed: { readonly index: Index; readonly groupId: string } | undefined

  /** `known` is '' if the group has no ID yet, and undefined if it is unknown whether it has one. */
  constructor(known: string | undefined) {
    this.#committed = known
  }

  /** The committed ID, as stored in the hard state. */
  get committed(): string | undefined {
    return this.#committed
  }

  /** The ID to put in requests. It may be uncommitted, since a leader already uses the ID that it has proposed. */
  get forRequests(): string {
    return this.#proposed?.groupId ?? this.#committed ?? UNKNOWN
  }

  /** The ID to put in responses. Only a committed ID is used: other servers may have discarded an uncommitted one. */
  get forResponses(): string {
    return this.#committed ?? UNKNOWN
  }

  /** The ID to send with a snapshot, which replaces the entry that carries it. */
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

  /** Returns true if this commits the group ID. */
  commitTo(index: Index): boolean {
    if (this.#proposed === undefined || this.#proposed.index > index) return false
    this.#committed = this.#proposed.groupId
    this.#proposed = undefined
    return true
  }

  /**
   * Adopts the committed ID from a leader, for a server that will never receive the entry that carries it. Go leaders
   * send no ID, which leaves it unknown whether there is one. Returns true if the ID changed.
   */
  learn(reported: string | undefined): boolean {
    this.#proposed = undefined
    if (isGroupId(this.#committed)) return false
    const before = this.#committed
    this.#committed = isGroupId(reported) ? reported : undefined
    return this.#committed !== before
  }

  /**
   * Records the ID in a peer's response. This is how an initial peer that has been offline since bootstrap learns the
   * ID, even if it does not know the current leader. Returns true once a quorum of its known voters reports the same
   * ID.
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

  /** Whether a request's sender belongs to this group. Undefined if the ID is inconclusive and the log must decide. */
  isShared(reported: string | undefined): boolean | undefined {
    if (this.#proposed !== undefined && this.#proposed.groupId === reported) return true
    if (!isGroupId(this.#committed) || reported === undefined || reported === UNKNOWN) return undefined
    return reported === this.#committed
  }

  /** Whether a response comes from another group. A missing ID does not count: a new member may not know it yet. */
  isForeignResponse(reported: string | undefined): boolean {
    return isGroupId(reported) && this.isShared(reported) === false
  }

  /**
   * The data for an entry that assigns the group ID, if the leader should append one. A new group gets its ID
   * immediately. If it is unknown whether an ID exists, the leader first waits for every member to report, in case one
   * of them knows it.
   */
  toPropose(random: () => number, others: readonly (string | undefined)[] | undefined): Uint8Array | undefined {
    if (this.isUnassigned) return bytesOf(newGroupId(random))
    if (this.forRequests !== UNKNOWN || others === undefined || others.includes(undefined)) return undefined
    return bytesOf(others.find(isGroupId) ?? newGroupId(random))
  }
}
