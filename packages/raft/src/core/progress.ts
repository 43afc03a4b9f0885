import type { Admission, Index, NodeId } from './types.ts'

/** A request with entries. The answer does not repeat it, so the leader has to remember it. */
export interface Sent {
  readonly id: number
  readonly prevIndex: Index
  readonly lastIndex: Index
  /** The commit index that it carried. */
  readonly commit: Index
  /** Up to where the peer was known to have the log at that time. */
  readonly matchThen: Index
  ageTicks: number
  /** The leader does not wait for the answer any more. If it comes, a success still counts, and a refusal does not. */
  expired: boolean
}

/** A peer that has lost its log, or a part of it that it had acknowledged. */
interface Forgetful {
  /**
   * The random number of the peer's process that has reported the loss. Undefined if the leader noticed the loss
   * itself: then the peer keeps its log.
   */
  readonly life: number | undefined
  /** The entry that was written for its return (docs/raft.md#the-rule). */
  since: Index | undefined
}

/** What the leader knows of one peer. */
export class Progress {
  readonly id: NodeId
  /** The peer has the log of the leader on disk up to here. */
  match: Index = 0
  /** The first entry of the next request. */
  next: Index
  /**
   * Probe: one request at a time, until one fits the log of the peer. Replicate: several at a time. Snapshot: one is on
   * its way.
   */
  state: 'probe' | 'replicate' | 'snapshot' = 'probe'
  /** Nothing is sent until the next heartbeat. A peer that is away, or refuses, would be asked in a loop otherwise. */
  paused = false
  silentTicks = 0
  /** Whether the peer has answered anything in this term. */
  heard = false
  /** The highest id of a request that was answered in this term. */
  ackedId = 0
  /** The commit index that the peer has acknowledged. */
  commitAcked: Index = 0
  /** The commit index that this peer has to learn at once, before the others do. */
  announced: Index = 0
  snapshotId = 0
  /** The entry that has removed the peer. It still gets the log up to there, so that it learns of it. */
  removedAt: Index | undefined
  /** Set from when the peer has lost its log until it is let in again. Meanwhile nothing that it says counts. */
  forgot: Forgetful | undefined
  /** The peer has said in this term that it still lacks entries that it may have acknowledged. */
  isReturning = false
  /** The name of the group that the peer has sent in this term. */
  group: string | undefined
  #newestId = 0
  #sent: Sent[] = []
  #step = 1
  #isLetIn = false
  /** The number of the process that was let in last. */
  #backInLife: number | undefined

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

  /** Whether its answers count, for the majority and for commits. */
  get counts(): boolean {
    return this.forgot === undefined
  }

  get isWaiting(): boolean {
    return !this.counts && !this.#isLetIn
  }

  /**
   * Whether the peer may become a voter. Not before it was heard in this term, since the leader does not know what it
   * has.
   */
  get mayVote(): boolean {
    return this.heard && this.counts && !this.isReturning
  }

  /** The fields with which the next request lets the peer in. */
  get admission(): Omit<Admission, 'group'> | undefined {
    const { life, since } = this.forgot ?? {}
    return life === undefined || since === undefined ? undefined : { life, since }
  }

  /** Gives true if the peer has answered a later request already. Then what this answer says of its log is out of date. */
  heardFrom(id: number): boolean {
    const isLate = id < this.#newestId
    this.#newestId = Math.max(this.#newestId, id)
    this.silentTicks = 0
    this.heard = true
    if (this.counts) this.ackedId = Math.max(this.ackedId, id)
    return isLate
  }

  /** The peer has lost its log, or a part of it. Answers to requests from before do not count any more. */
  forget(life: number | undefined, lastIndex: Index): void {
    // This process was let in already. The answer is from before that, and comes late.
    if (life !== undefined && (life === this.forgot?.life || life === this.#backInLife)) return
    if (this.forgot !== undefined && life === undefined) return
    this.forgot = { life, since: undefined }
    this.match = 0
    this.commitAcked = 0
    this.#isLetIn = false
    this.#sent = []
    this.probeFrom(lastIndex + 1)
  }

  /** The peer has answered the request that lets it in. */
  hasReturned(): void {
    if (this.forgot === undefined) return
    this.#backInLife = this.forgot.life
    this.forgot = undefined
  }

  /** The peer may be let in when the entry that was written for its return is committed. */
  mayReturn(commit: Index): void {
    const { forgot } = this
    if (forgot?.since === undefined || forgot.since > commit) return
    this.#isLetIn = true
    if (forgot.life === undefined) this.forgot = undefined
  }

  /** Remembers a request, and forgets the oldest ones beyond `rememberedMax`. */
  record(sent: Sent, rememberedMax: number): void {
    this.#sent.push(sent)
    if (this.#sent.length > rememberedMax) this.#sent.shift()
    if (this.state === 'replicate') this.next = sent.lastIndex + 1
  }

  takeSent(id: number): Sent | undefined {
    const at = this.#sent.findIndex((sent) => sent.id === id)
    return at < 0 ? undefined : this.#sent.splice(at, 1)[0]
  }

  /** True if the peer has more than before. */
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
   * The peer does not have the entry before those that were sent. If its log is shorter, the next request begins at its
   * end. If it has entries of other terms there, the leader goes back in steps that double: answers do not tell how
   * far. It stops at `lowest`, the first entry that is still in memory, since a step beyond it needs a snapshot.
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

  /** The peer needs a snapshot. Answers to earlier requests must not end the wait for it. */
  awaitSnapshot(id: number): void {
    this.probeFrom(this.next)
    this.state = 'snapshot'
    this.snapshotId = id
  }

  /** The peer may have been restarted. Then it has its log, and does not know what is committed. */
  lostContact(): void {
    this.commitAcked = 0
  }

  /** A request was lost. With the next heartbeat the leader sends again what the peer is not known to have. */
  lost(): void {
    this.probeFrom(this.state === 'replicate' ? this.match + 1 : this.next)
    this.paused = true
  }

  tick(resendTicks: number): void {
    this.silentTicks++
    let overdue = false
    for (const sent of this.#sent) {
      sent.ageTicks++
      if (!sent.expired && sent.ageTicks >= resendTicks) overdue = true
    }
    if (overdue) this.lost()
  }
}
