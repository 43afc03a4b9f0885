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
import type { PinsetPoint } from '../rpc/methods.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { PinState } from '../state/pin-state.ts'
import { alertOf } from './alerts.ts'
import { askAll } from './fan-out.ts'
import { Loop } from './loop.ts'

export interface PinsetComparisonDeps {
  readonly self: PeerId
  readonly members: () => readonly PeerId[]
  /** `onDiverged` is called when a majority of the voters has one pinset, and this peer another. */
  readonly majority?: {
    voters(): readonly PeerId[]
    onDiverged(divergence: PinsetDivergence): void
  }
  readonly raft?: {
    status(): Pick<RaftStatus, 'term' | 'leader' | 'lastTerm'>
    termAt?(index: number): number | undefined
  }
  readonly remote: Pick<RemotePeers, 'comparePinset'>
  readonly state: Pick<PinState, 'appliedIndex' | 'digestAt'>
  readonly clock: Clock
  readonly logger: Logger
}

const INTERVAL_MS = 60_000
/** While a member differs, a peer that has not answered yet may settle who is right. */
const DIFFERING_INTERVAL_MS = 5_000
/** A peer that is no member here, and has not asked for so long, is forgotten. */
const FORGOTTEN_MS = 3 * INTERVAL_MS
/** No more differences than this are remembered, since any peer with the secret can ask. */
const DIFFERENCES_MAX = 100

const indexOf = ({ index, entry }: PinsetPoint): number => entry?.index ?? index

/**
 * Whether two peers have the same pins after one log entry; undefined if that cannot be told. A crash loses the earlier
 * digests, but an applied entry with two different terms also proves that the logs have diverged.
 */
function agrees(a: PinsetPoint, b: PinsetPoint): boolean | undefined {
  if (indexOf(a) !== indexOf(b)) return undefined
  if (a.index > 0 && b.index > 0) return a.digest === b.digest
  return a.entry && b.entry && a.entry.term !== b.entry.term ? false : undefined
}

interface Found extends PinsetDifference {
  readonly alert: Alert
  /** When the other peer asked last. It does so as long as it counts this one as a member. Monotonic milliseconds. */
  readonly askedAt: number
}

/**
 * Notices two histories (docs/operations/split-brain.md). Peers with the same log have the same pins after each
 * entry. So each peer compares the digest of its pinset with that of all members, every minute. A peer also compares
 * when it is asked by a peer that it does not count as a member. So both sides notice it when each goes on without the
 * other.
 */
export class PinsetComparison implements Startable {
  readonly #deps: PinsetComparisonDeps
  readonly #loop: Loop
  readonly #found = new Map<PeerId, Found>()
  readonly #compared = Promise.withResolvers<void>()
  readonly #admitted = new Set<PeerId>()
  readonly #awaitingComparison = new Set<PeerId>()
  #isStarted = false

  constructor(deps: PinsetComparisonDeps) {
    this.#deps = deps
    const { clock, logger } = deps
    const run = async (signal: AbortSignal) => {
      const awaiting = [...this.#awaitingComparison]
      await this.#askMembers(signal).finally(() => {
        this.#compared.resolve()
        for (const peer of awaiting) {
          this.#awaitingComparison.delete(peer)
          this.#admitted.add(peer)
        }
      })
      return deps.members().some((peer) => this.#found.has(peer)) ? DIFFERING_INTERVAL_MS : undefined
    }
    this.#loop = new Loop({ name: 'comparing pinsets', intervalMs: INTERVAL_MS, clock, logger, run })
  }

  start(): Promise<void> {
    this.#isStarted = true
    return this.#loop.start()
  }

  /** Resolves as soon as the first answers show whether this peer differs from the majority. */
  async startAndCompare(): Promise<void> {
    await this.start()
    await this.#compared.promise
  }

  stop(): Promise<void> {
    return this.#loop.stop()
  }

  /** The peers that are known to have other pins than this one. */
  get differences(): readonly PinsetDifference[] {
    return [...this.#found.values()].map(({ peer, index }) => ({ peer, index }))
  }

  /**
   * Whether raft must ignore a request of a voter while pinsets differ. A voter that differs is ignored as long as the
   * others may still be a majority, or it could win this peer's vote before the deciding peers are up. A voter that is
   * not known to agree is ignored until the next comparison ends, which may show that this peer has diverged.
   */
  distrusts(peer: PeerId): boolean {
    if (this.#found.size === 0) return false
    const voters = this.#deps.majority?.voters() ?? []
    // A leader that is no voter here must be heard: raft stops a peer whose own log contradicts it.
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

  /** Answers another peer with the digest after the same entry, or after the last one here if that is earlier. */
  answer(from: PeerId, theirs: PinsetPoint): PinsetPoint {
    const wasKnown = this.#found.has(from)
    const differs = this.#judge(from, theirs, this.#deps.clock.monotonic())
    if (differs && !wasKnown && this.#isStarted && this.#deps.members().includes(from)) this.#loop.trigger()
    const point = this.#pointAt(Math.min(indexOf(theirs), this.#deps.state.appliedIndex()))
    const status = this.#deps.raft?.status()
    return status?.leader === undefined ? point : { ...point, ledTerm: status.term }
  }

  #pointAt(index: number): PinsetPoint {
    const digest = this.#deps.state.digestAt(index)
    const term = index === 0 ? undefined : this.#deps.raft?.termAt?.(index)
    return {
      ...(digest === undefined ? { index: 0, digest: '' } : { index, digest }),
      ...(term !== undefined && { entry: { index, term } }),
    }
  }

  async #askMembers(signal: AbortSignal): Promise<void> {
    const { self, members, majority, raft, remote, state, clock } = this.#deps
    this.#forget()
    const ours = this.#pointAt(state.appliedIndex())
    const lastTerm = raft?.status().lastTerm ?? 0
    if (ours.index === 0 && lastTerm === 0) return
    const rolledBack = new Set<PeerId>()
    const ask = async (peer: PeerId, options: { signal: AbortSignal }): Promise<number | undefined> => {
      const theirs = await remote.comparePinset(peer, ours, options)
      const { index, ledTerm = lastTerm } = theirs
      // After a crash the earlier digests are gone. But a majority took part in the term of our last log entry, so no
      // majority can have a leader in an earlier term, unless its disks were rolled back.
      if (ledTerm < lastTerm && (index === 0 || state.digestAt(index) === undefined)) rolledBack.add(peer)
      if (!this.#judge(peer, theirs)) return undefined
      // A peer that is behind cannot compare our latest digest. So it is told an earlier one.
      if (indexOf(theirs) < indexOf(ours)) await remote.comparePinset(peer, this.#pointAt(indexOf(theirs)), options)
      return indexOf(theirs)
    }
    const others = members().filter((peer) => peer !== self)
    const voters = majority?.voters() ?? []
    const pending = new Set(voters.filter((peer) => peer !== self))
    const differing = new Map<PeerId, number>()
    const reportIfSettled = () => {
      if (differing.size + rolledBack.size + pending.size <= voters.length / 2) this.#compared.resolve()
    }
    reportIfSettled()
    // A peer that has not answered is asked again the next time. Go peers never answer this.
    const askOrSkip = (peer: PeerId, options: { signal: AbortSignal }) => ask(peer, options).catch(() => undefined)
    for await (const answer of askAll(others, askOrSkip, { clock, signal })) {
      if (!pending.delete(answer.peer)) continue
      if ('value' in answer && answer.value !== undefined) {
        differing.set(answer.peer, answer.value)
        if (differing.size > voters.length / 2) await this.#findMajority(differing, voters.length, signal)
      }
      const behind = voters.filter((peer) => rolledBack.has(peer)).sort()
      if (behind.length > voters.length / 2) majority?.onDiverged({ index: ours.index, majority: behind })
      reportIfSettled()
    }
  }

  /** Peers that differ from this one may differ from each other, too. So all are asked about one log entry. */
  async #findMajority(differing: ReadonlyMap<PeerId, number>, voters: number, signal: AbortSignal): Promise<void> {
    const { remote, majority, clock } = this.#deps
    const ours = this.#pointAt(Math.min(...differing.values()))
    const index = indexOf(ours)
    if (index === 0) return
    const groups = new Map<string, readonly PeerId[]>()
    const ask = (peer: PeerId, options: { signal: AbortSignal }) => remote.comparePinset(peer, ours, options)
    for await (const answer of askAll([...differing.keys()], ask, { clock, signal })) {
      if (!('value' in answer) || agrees(ours, answer.value) !== false) continue
      // After a crash some peers know only the term of the entry, so peers are grouped by both.
      const { digest, entry } = answer.value
      for (const key of [digest, entry && entry.term !== ours.entry?.term && `term ${entry.term}`]) {
        if (!key) continue
        const agreeing = [...(groups.get(key) ?? []), answer.peer].sort()
        groups.set(key, agreeing)
        if (agreeing.length > voters / 2) return majority?.onDiverged({ index, majority: agreeing })
      }
    }
  }

  /** Whether the digest of another peer shows that it has other pins. */
  #judge(peer: PeerId, theirs: PinsetPoint, askedAt?: number): boolean {
    const { self, state, clock, logger } = this.#deps
    const index = indexOf(theirs)
    const isSame = index === 0 || index > state.appliedIndex() ? undefined : agrees(this.#pointAt(index), theirs)
    if (isSame === undefined) return false
    const known = this.#found.get(peer)
    if (isSame) {
      this.#admitted.add(peer)
      if (this.#found.delete(peer)) logger.info('the pinset of a peer is that of this one again', { peer, index })
      return false
    }
    if (known === undefined && this.#found.size >= DIFFERENCES_MAX) return true
    const alert =
      known?.alert ?? alertOf({ name: 'two_histories', peer, value: `other pins behind log entry ${index}` }, clock)
    this.#found.set(peer, { peer, index, alert, askedAt: askedAt ?? known?.askedAt ?? Number.NEGATIVE_INFINITY })
    if (known === undefined) {
      this.#admitted.delete(peer)
      const { message, fix } = new ClusterError('PINSETS_DIFFER', { peer: self, other: peer, index })
      logger.error(`${message}. ${fix}`)
    }
    return true
  }

  #forget(): void {
    const { members, clock } = this.#deps
    const current = new Set(members())
    for (const peer of this.#admitted) if (!current.has(peer)) this.#admitted.delete(peer)
    const since = clock.monotonic() - FORGOTTEN_MS
    for (const { peer, askedAt } of this.#found.values())
      if (!current.has(peer) && askedAt < since) this.#found.delete(peer)
  }
}
