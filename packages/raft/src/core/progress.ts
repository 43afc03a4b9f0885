import type { Admission, Index, NodeId } from './types.ts'

/** An in-flight append. Responses do not echo the request, so the leader must remember it. */
export interface Sent {
  readonly id: number
  readonly prevIndex: Index
  readonly lastIndex: Index
  /** The commit index that the request carried. */
  readonly commit: Index
  /** The peer's match index when the request was sent. */
  readonly matchThen: Index
  ageTicks: number
  /**
   * True once the leader has stopped waiting for the response. If the response still arrives, a success is processed
   * but a rejection is ignored.
   */
  expired: boolean
}

/**
 * Tracks the readmission of a peer that lost its whole log or some acknowledged entries. The peer counts towards no
 * quorum until the leader readmits it.
 */
interface Readmission {
  /**
   * The random ID of the peer's process (its incarnation number), if the peer reported that it lost its log. Undefined
   * if it was the leader that noticed missing entries; such a peer keeps the rest of its log.
   */
  readonly life: number | undefined
  /**
   * The index of the entry that the leader appended to readmit the peer. The peer may vote again once its log reaches
   * this index (docs/internals/raft.md#readmission).
   */
  since: Index | undefined
}

/** The leader's view of one follower. */
export class Progress {
  readonly id: NodeId
  /** The highest index known to be replicated on the peer's disk. */
  match: Index = 0
  /** The index of the first entry to send in the next append request. */
  next: Index
  /**
   * `probe`: one request at a time, until one matches the peer's log. `replicate`: requests are pipelined. `snapshot`:
   * a snapshot is in flight.
   */
  state: 'probe' | 'replicate' | 'snapshot' = 'probe'
  /**
   * While true, the leader sends the peer nothing until the next heartbeat. This avoids a busy loop with a peer that is
   * down or keeps rejecting.
   */
  paused = false
  silentTicks = 0
  /** Ticks since this leader began to replicate to the peer. */
  ticks = 0
  /** Whether the peer has responded in this term. */
  heard = false
  /** The highest request ID acknowledged in this term. */
  ackedId = 0
  /** The commit index that the peer has acknowledged. */
  commitAcked: Index = 0
  /** A commit index to send to this peer immediately, without waiting until it is sent to all followers. */
  announced: Index = 0
  snapshotId = 0
  /**
   * The index of the entry that removed the peer. Replication continues up to that entry, so that the peer learns of
   * its removal.
   */
  removedAt: Index | undefined
  /**
   * Set from the moment the peer loses its log until the leader readmits it. During that time, the peer's responses
   * count towards no quorum.
   */
  readmission: Readmission | undefined
  /** True if the peer has reported in this term that it is still catching up after losing its log. */
  isReturning = false
  /** The group ID that the peer reported in this term. */
  group: string | undefined
  #newestId = 0
  #sent: Sent[] = []
  #step = 1
  #isAdmitted = false
  /** The incarnation number (a random ID per process) that the peer had when the leader last admitted it. */
  #admittedLife: number | undefined

  constructor(id: NodeId, next: Index) {
    this.id = id
    this.next = next
  }

  get waiting(): number {
    let count = 0
    for (const sent of this.#sent) if (!sent.expired) count++
    return count
  }

  hasRoom(inflightMax: number): boolean {
    switch (this.state) {
      case 'snapshot':
        return false
      case 'probe':
        return !this.paused && this.waiting === 0
      case 'replicate':
        return this.waiting < inflightMax
    }
  }

  /** Whether the peer's responses count towards quorums and commits. */
  get counts(): boolean {
    return this.readmission === undefined
  }

  /** Whether the peer has lost its log, and the leader has not admitted it yet. */
  get isWaiting(): boolean {
    return !this.counts && !this.#isAdmitted
  }

  /**
   * Whether the peer may be promoted to voter. The peer must have responded in this term, or the leader would not know
   * the state of the peer's log.
   */
  get mayVote(): boolean {
    return this.heard && this.counts && !this.isReturning
  }

  /**
   * The admission to include in the next append request. A peer that lost its log needs an admission before it may
   * follow this leader.
   */
  get admission(): Omit<Admission, 'group'> | undefined {
    const { life, since } = this.readmission ?? {}
    return life === undefined || since === undefined ? undefined : { life, since }
  }

  /** Records a response. Returns true if it is stale, because the peer has already responded to a later request. */
  recordResponse(id: number): boolean {
    const isLate = id < this.#newestId
    this.#newestId = Math.max(this.#newestId, id)
    this.silentTicks = 0
    this.heard = true
    if (this.counts) this.ackedId = Math.max(this.ackedId, id)
    return isLate
  }

  /** Records that the peer lost all or part of its log. Responses to earlier requests no longer count. */
  forget(life: number | undefined, lastIndex: Index): void {
    // Ignore a repeated or delayed report that the peer has no log. `life` identifies the peer's process; the leader is
    // already readmitting that process, or has readmitted it.
    if (life !== undefined && (life === this.readmission?.life || life === this.#admittedLife)) return
    if (this.readmission !== undefined && life === undefined) return
    this.readmission = { life, since: undefined }
    this.match = 0
    this.commitAcked = 0
    this.#isAdmitted = false
    this.#sent = []
    this.probeFrom(lastIndex + 1)
  }

  /** Ends the readmission of a peer that lost its log. Called when the peer responds to the request that admits it. */
  endReadmission(): void {
    if (this.readmission === undefined) return
    this.#admittedLife = this.readmission.life
    this.readmission = undefined
  }

  /**
   * Allows a peer that lost its log to rejoin, once the entry that the leader appended for that purpose (at index
   * `readmission.since`) is committed.
   */
  admitIfCommitted(commit: Index): void {
    const { readmission } = this
    if (readmission?.since === undefined || readmission.since > commit) return
    this.#isAdmitted = true
    if (readmission.life === undefined) this.readmission = undefined
  }

  /** Records a request that was sent. If more than `rememberedMax` requests are recorded, the oldest one is dropped. */
  record(sent: Sent, rememberedMax: number): void {
    this.#sent.push(sent)
    if (this.#sent.length > rememberedMax) this.#sent.shift()
    if (this.state === 'replicate') this.next = sent.lastIndex + 1
  }

  takeSent(id: number): Sent | undefined {
    const at = this.#sent.findIndex((sent) => sent.id === id)
    return at < 0 ? undefined : this.#sent.splice(at, 1)[0]
  }

  /** Returns true if the match index advanced. */
  succeeded(sent: Sent): boolean {
    const more = sent.lastIndex > this.match
    this.match = Math.max(this.match, sent.lastIndex)
    this.commitAcked = Math.max(this.commitAcked, Math.min(sent.commit, sent.lastIndex))
    this.next = Math.max(this.next, this.match + 1)
    this.#step = 1
    this.paused = false
    if (this.state === 'probe') this.state = 'replicate'
    return more
  }

  /**
   * Handles an append request that the peer rejected because the logs do not match. If the peer's log is shorter, the
   * leader continues from the end of that log. If the peer has conflicting entries, the leader searches backwards and
   * doubles its step each time, since responses carry no conflict hint. The search stops at `lowest`, the first entry
   * in memory, because going further would require a snapshot.
   */
  conflicted(sent: Sent, peerLastIndex: Index, lowest: Index): void {
    const shorter = peerLastIndex < sent.prevIndex
    const target = shorter ? peerLastIndex + 1 : sent.prevIndex + 1 - this.#step
    if (!shorter) this.#step *= 2
    const floor = Math.max(this.match + 1, peerLastIndex + 1 >= lowest ? lowest : 1)
    this.probeFrom(Math.max(1, Math.min(sent.prevIndex, Math.max(target, floor))))
    if (sent.prevIndex === 0) this.paused = true
  }

  probeFrom(next: Index): void {
    this.state = 'probe'
    this.next = next
    this.paused = false
    for (const sent of this.#sent) sent.expired = true
  }

  /** Waits for the response to the snapshot request `id`. Responses to earlier requests must not end the wait. */
  awaitSnapshot(id: number): void {
    this.probeFrom(this.next)
    this.state = 'snapshot'
    this.snapshotId = id
  }

  /**
   * Forgets which commit index the peer has acknowledged. The peer may have restarted, which preserves its log but
   * loses its commit index.
   */
  lostContact(): void {
    this.commitAcked = 0
  }

  /** Handles a lost request: after the next heartbeat, resend everything that the peer has not acknowledged. */
  lost(): void {
    this.probeFrom(this.state === 'replicate' ? this.match + 1 : this.next)
    this.paused = true
  }

  tick(resendTicks: number): void {
    this.ticks++
    this.silentTicks++
    let overdue = false
    for (const sent of this.#sent) {
      sent.ageTicks++
      if (!sent.expired && sent.ageTicks >= resendTicks) overdue = true
    }
    if (overdue) this.lost()
  }
}
