import type { PinsetPoint } from '@cluster/interface'
import {
  type Alert,
  type Clock,
  ClusterError,
  type Logger,
  type PeerId,
  type PinsetDifference,
  type PinsetDivergence,
  type Startable,
} from '@cluster/interface'
import type { RaftStatus } from '@cluster/raft'
import { alertOf, callAll, type Loop, Workers } from '@cluster/runtime'
import type { PinState } from '../log/pin-state.ts'
import type { RaftRemote } from '../remote.ts'

export interface PinsetComparisonDeps {
  readonly self: PeerId
  readonly members: () => readonly PeerId[]
  /** Former members that may have been recovered into a second cluster. */
  readonly leftOut?: readonly PeerId[]
  readonly voters: () => readonly PeerId[]
  readonly raft?: {
    status(): Pick<RaftStatus, 'term' | 'leader' | 'lastTerm'> & Partial<Pick<RaftStatus, 'group'>>
    termAt?(index: number): number | undefined
  }
  readonly remote: Pick<RaftRemote, 'comparePinset'>
  readonly state: Pick<PinState, 'appliedIndex' | 'digestAt'>
  readonly workers?: Workers
  readonly clock: Clock
  readonly logger: Logger
}

const INTERVAL_MS = 60_000
/**
 * The interval between comparisons while a member's pinset differs from this peer's. It is short because the reply of
 * one more peer may settle which pinset the majority has.
 */
const DIFFERING_INTERVAL_MS = 5_000
/**
 * If a non-member's pinset differs from this peer's, the difference is remembered for this long after the non-member's
 * last comparison request.
 */
const NON_MEMBER_TTL_MS = 3 * INTERVAL_MS
/**
 * Maximum number of differing peers tracked. The limit is needed because any peer with the cluster secret can send a
 * comparison request.
 */
const DIFFERENCES_MAX = 100

const indexOf = ({ index, entry }: PinsetPoint): number => entry?.index ?? index

/**
 * Whether two peers have the same pinset at the same log index; undefined if that is unknown. After a crash, a peer no
 * longer has its pinset digests for earlier indexes. The raft terms of the entry at that index are then compared
 * instead: different terms also prove that the logs have diverged.
 */
function agrees(a: PinsetPoint, b: PinsetPoint): boolean | undefined {
  if (indexOf(a) !== indexOf(b)) return undefined
  if (a.index > 0 && b.index > 0) return a.digest === b.digest
  return a.entry && b.entry && a.entry.term !== b.entry.term ? false : undefined
}

interface Found extends PinsetDifference {
  readonly alert: Alert
  /**
   * When the differing peer last sent a comparison request, in monotonic milliseconds. It keeps sending them for as
   * long as it considers this peer a member.
   */
  readonly calledAt: number
}

/**
 * Detects split brain (docs/operations/split-brain.md). Peers with the same log have the same pinset after each entry,
 * so every minute each voter compares its pinset digest with all members, and each non-voter with the voters. A peer
 * also compares digests sent by non-members, so both sides notice a split even after they have removed each
 * other.
 */
export class PinsetComparison implements Startable {
  readonly #deps: PinsetComparisonDeps
  readonly #loop: Loop
  readonly #found = new Map<PeerId, Found>()
  readonly #compared = Promise.withResolvers<void>()
  readonly #admitted = new Set<PeerId>()
  readonly #awaitingComparison = new Set<PeerId>()
  #onDiverged = (_: PinsetDivergence) => {}
  #isStarted = false

  constructor(deps: PinsetComparisonDeps) {
    this.#deps = deps
    const { workers = new Workers(deps) } = deps
    const run = async (signal: AbortSignal) => {
      const awaiting = [...this.#awaitingComparison]
      await this.#compareWithMembers(signal).finally(() => {
        this.#compared.resolve()
        for (const peer of awaiting) {
          this.#awaitingComparison.delete(peer)
          this.#admitted.add(peer)
        }
      })
      return deps.members().some((peer) => this.#found.has(peer)) ? DIFFERING_INTERVAL_MS : undefined
    }
    this.#loop = workers.add({ name: 'comparing pinsets', logger: deps.logger, intervalMs: INTERVAL_MS, run })
  }

  /** Sets the listener that is called when a majority of the voters agree on a pinset that differs from this peer's. */
  onDiverged(listener: (divergence: PinsetDivergence) => void): void {
    this.#onDiverged = listener
  }

  start(): Promise<void> {
    this.#isStarted = true
    return this.#loop.start()
  }

  /** Resolves as soon as the first replies show whether this peer differs from the majority. */
  async startAndCompare(): Promise<void> {
    await this.start()
    await this.#compared.promise
  }

  stop(): Promise<void> {
    return this.#loop.stop()
  }

  /** The peers whose pinset is known to differ from this peer's. */
  get differences(): readonly PinsetDifference[] {
    return [...this.#found.values()].map(({ peer, index }) => ({ peer, index }))
  }

  /**
   * Whether raft must ignore requests from `peer`. Always false unless some peer's pinset is known to differ from this
   * peer's.
   *
   * A voter with a different pinset is ignored as long as the other voters could form a majority without it. Otherwise
   * it could win this peer's vote before the other voters are up. A voter whose pinset has not been compared yet is
   * ignored until the next comparison finishes, because that comparison may show that this peer itself has diverged.
   */
  distrusts(peer: PeerId): boolean {
    if (this.#found.size === 0) return false
    const voters = this.#deps.voters()
    // Never ignore a peer that is not a voter in the local peerset. If it is a leader whose log contradicts the local
    // log, raft detects that and stops this peer.
    if (!voters.includes(peer)) return false
    const undisputed = voters.filter((voter) => !this.#found.has(voter)).length
    if (this.#found.has(peer) && undisputed > voters.length / 2) return true
    if (undisputed === voters.length || this.#admitted.has(peer)) return false
    if (this.#awaitingComparison.has(peer)) return true
    this.#awaitingComparison.add(peer)
    this.#loop.trigger()
    return true
  }

  get alerts(): readonly Alert[] {
    return [...this.#found.values()].map(({ alert }) => alert)
  }

  /** Replies with this peer's digest at the caller's log index, or at the last applied index if that is lower. */
  answer(from: PeerId, theirs: PinsetPoint): PinsetPoint {
    const wasKnown = this.#found.has(from)
    const differs = this.#compare(from, theirs, this.#deps.clock.monotonic())
    if (differs && !wasKnown && this.#isStarted && this.#deps.members().includes(from)) this.#loop.trigger()
    const point = this.#pointAt(Math.min(indexOf(theirs), this.#deps.state.appliedIndex()))
    const status = this.#deps.raft?.status()
    return status?.leader === undefined ? point : { ...point, ledTerm: status.term }
  }

  #pointAt(index: number): PinsetPoint {
    const digest = this.#deps.state.digestAt(index)
    const term = index === 0 ? undefined : this.#deps.raft?.termAt?.(index)
    const clusterId = this.#deps.raft?.status().group
    return {
      ...(clusterId !== undefined && { clusterId }),
      ...(digest === undefined ? { index: 0, digest: '' } : { index, digest }),
      ...(term !== undefined && { entry: { index, term } }),
    }
  }

  async #compareWithMembers(signal: AbortSignal): Promise<void> {
    const { self, members, raft, remote, state, clock } = this.#deps
    this.#forget()
    const ours = this.#pointAt(state.appliedIndex())
    const lastTerm = raft?.status().lastTerm ?? 0
    if (ours.index === 0 && lastTerm === 0) return
    const rolledBack = new Set<PeerId>()
    const call = async (peer: PeerId, options: { signal: AbortSignal }): Promise<number | undefined> => {
      const theirs = await remote.comparePinset(peer, ours, options)
      const { index, ledTerm = lastTerm } = theirs
      // After a crash, this peer has no pinset digests for earlier indexes, so compare raft terms instead. This peer's
      // last log entry proves that a majority once voted in that entry's term. If a majority now follows a leader of an
      // earlier term, their disks must have been restored to an older state.
      if (ledTerm < lastTerm && (index === 0 || state.digestAt(index) === undefined)) rolledBack.add(peer)
      // An empty pinset is no evidence against that of this peer.
      if (!this.#compare(peer, theirs) || indexOf(theirs) === 0) return undefined
      // A lagging peer does not have our latest log index yet, so send it our digest at the index that it has reached.
      if (indexOf(theirs) < indexOf(ours)) await remote.comparePinset(peer, this.#pointAt(indexOf(theirs)), options)
      return indexOf(theirs)
    }
    const voters = this.#deps.voters()
    const isNonVoter = (peer: PeerId) => voters.length > 0 && !voters.includes(peer)
    // Two non-voters that both agree with the voters also agree with each other.
    const isImplied = (peer: PeerId) => isNonVoter(self) && isNonVoter(peer) && !this.#found.has(peer)
    const compared = new Set([...members(), ...(this.#deps.leftOut ?? [])])
    const others = [...compared].filter((peer) => peer !== self && !isImplied(peer))
    const pending = new Set(voters.filter((peer) => peer !== self))
    const differing = new Map<PeerId, number>()
    const reportIfSettled = () => {
      if (differing.size + rolledBack.size + pending.size <= voters.length / 2) this.#compared.resolve()
    }
    reportIfSettled()
    // A peer that does not reply is retried in the next round. Go peers do not support this call.
    const callOrSkip = (peer: PeerId, options: { signal: AbortSignal }) => call(peer, options).catch(() => undefined)
    for await (const answer of callAll(others, callOrSkip, { clock, signal })) {
      if (!pending.delete(answer.peer)) continue
      if ('value' in answer && answer.value !== undefined) {
        differing.set(answer.peer, answer.value)
        if (differing.size > voters.length / 2) await this.#findMajority(differing, voters.length, signal)
      }
      const behind = voters.filter((peer) => rolledBack.has(peer)).sort()
      if (behind.length > voters.length / 2) this.#onDiverged({ index: ours.index, majority: behind })
      reportIfSettled()
    }
  }

  /**
   * Looks for a majority that shares one pinset. Peers that differ from this peer may also differ from each other, so
   * they are all compared at the same log index.
   */
  async #findMajority(differing: ReadonlyMap<PeerId, number>, voters: number, signal: AbortSignal): Promise<void> {
    const { remote, clock } = this.#deps
    const ours = this.#pointAt(Math.min(...differing.values()))
    const index = indexOf(ours)
    if (index === 0) return
    const groups = new Map<string, readonly PeerId[]>()
    const call = (peer: PeerId, options: { signal: AbortSignal }) => remote.comparePinset(peer, ours, options)
    for await (const answer of callAll([...differing.keys()], call, { clock, signal })) {
      if (!('value' in answer) || agrees(ours, answer.value) !== false) continue
      // Group the peers both by pinset digest and by the raft term of the compared log entry. A peer that has crashed
      // may know only the term.
      const { digest, entry } = answer.value
      for (const key of [digest, entry && entry.term !== ours.entry?.term && `term ${entry.term}`]) {
        if (!key) continue
        const agreeing = [...(groups.get(key) ?? []), answer.peer].sort()
        groups.set(key, agreeing)
        if (agreeing.length > voters / 2) return this.#onDiverged({ index, majority: agreeing })
      }
    }
  }

  /** Compares another peer's digest with ours, records the result, and returns whether the pinsets differ. */
  #compare(peer: PeerId, theirs: PinsetPoint, calledAt?: number): boolean {
    const { self, state, clock, logger } = this.#deps
    const index = state.appliedIndex() === 0 ? 0 : indexOf(theirs)
    const isSame = this.#isSameAt(index, peer, theirs)
    if (isSame === undefined) return false
    const known = this.#found.get(peer)
    if (isSame) {
      this.#admitted.add(peer)
      if (this.#found.delete(peer)) logger.info('the pinset of a peer matches the local one again', { peer, index })
      return false
    }
    if (known === undefined && this.#found.size >= DIFFERENCES_MAX) return true
    const alert =
      known?.alert ?? alertOf({ name: 'two_histories', peer, value: `different pins after log entry ${index}` }, clock)
    this.#found.set(peer, { peer, index, alert, calledAt: calledAt ?? known?.calledAt ?? Number.NEGATIVE_INFINITY })
    if (known === undefined) {
      this.#admitted.delete(peer)
      const { message, fix } = new ClusterError('PINSETS_DIFFER', { peer: self, other: peer, index })
      logger.error(`${message}. ${fix}`)
    }
    return true
  }

  #isSameAt(index: number, peer: PeerId, theirs: PinsetPoint): boolean | undefined {
    if (index > this.#deps.state.appliedIndex()) return undefined
    const ours = this.#pointAt(index)
    if (index > 0) return agrees(ours, theirs)
    // A second cluster without a write has no digest, so only its ID gives it away. An equal ID proves no more than that
    // this difference is over.
    if (ours.clusterId === undefined || theirs.clusterId === undefined) return undefined
    if (ours.clusterId !== theirs.clusterId) return false
    return this.#found.get(peer)?.index === 0 ? true : undefined
  }

  #forget(): void {
    const { members, clock } = this.#deps
    const current = new Set(members())
    for (const peer of this.#admitted) if (!current.has(peer)) this.#admitted.delete(peer)
    const since = clock.monotonic() - NON_MEMBER_TTL_MS
    for (const { peer, calledAt } of this.#found.values())
      if (!current.has(peer) && calledAt < since) this.#found.delete(peer)
  }
}
