import { type Clock, errorText, type Logger, type PeerId, type Timer } from '@cluster/interface'
import type { LogStatus } from '@cluster/raft'
import { inRotation, type Loop, nearestFirst, PEER_TIMEOUT_MS, pause, Workers, within } from '@cluster/runtime'
import { clusterIdOf, pinsetPointOf } from '../fallbacks.ts'
import type { RaftRemote } from '../remote.ts'
import type { LogStatuses } from './log-statuses.ts'
import { type Answer, type Answers, type Mismatch, type OwnView, type RemovalReport, verdictOf } from './verdict.ts'

const RETRY_MS = 500
const SAMPLE_TIMEOUT_MS = 5_000
const REPORT_TIMEOUT_MS = 30_000
/** Maximum number of peersets requested per poll. Each lists all members, so asking all would cost their square. */
const SAMPLE_SIZE = 8
/** The interval between polls while there is no leader. */
const LEADERLESS_MS = 5_000
/** All members lose the leader together. Their checks must not overload a large cluster while it elects a new one. */
const LEADERLESS_PER_MEMBER_MS = 500
/** Interval at which the same advice is logged again. */
const REPEAT_MS = 60_000

export interface PollerDeps {
  readonly self: PeerId
  readonly remote: Pick<RaftRemote, 'id' | 'clusterId' | 'comparePinset'>
  /** Without this, no peer answers with its log status. */
  readonly logStatuses?: Pick<LogStatuses, 'ask'>
  readonly isConnected: (peer: PeerId) => boolean
  readonly workers?: Workers
  readonly clock: Clock
  readonly logger: Logger
}

/** What the poller reads from a running peer. */
export interface LocalPeer {
  peers(): readonly PeerId[]
  leader(): PeerId | undefined
  until(check: () => true | undefined, options: { signal: AbortSignal }): Promise<unknown>
}

/**
 * Gathers the answers from which `verdictOf` decides. It chooses when to ask and whom, and has no rule of its own for
 * what the answers mean. A ready peer that has a leader asks nothing (docs/internals/raft.md#the-membership-check).
 */
export class MembershipPoller {
  readonly #deps: PollerDeps

  constructor(deps: PollerDeps) {
    this.#deps = deps
  }

  /**
   * During startup: asks each member for its peerset until it has answered once, and reports the first mismatch.
   * `settled` asks once more, and waits for all requests so far. That can take longer than the leader election.
   */
  comparePeersets(local: LocalPeer, signal: AbortSignal): { mismatch: Promise<Mismatch>; settled(): Promise<unknown> } {
    const mismatch = Promise.withResolvers<Mismatch>()
    const requests = new Map<PeerId, Promise<void>>()
    let round = 0
    const request = async (peer: PeerId) => {
      const verdict = await this.#compare(local, [peer], signal)
      if (verdict.type === 'unknown') requests.delete(peer)
      if (verdict.type === 'mismatch') mismatch.resolve(verdict)
    }
    const requestMore = () => {
      const unasked = this.#connected(local).filter((peer) => !requests.has(peer))
      for (const peer of inRotation(unasked, SAMPLE_SIZE, round++)) requests.set(peer, request(peer))
      return Promise.all(requests.values())
    }
    void requestMore()
    // A slow member must not delay the requests to the others.
    repeat(this.#deps.clock, RETRY_MS, signal, async () => void requestMore())
    return { mismatch: mismatch.promise, settled: requestMore }
  }

  /**
   * Whether a report that this peer was removed is true. Keeps asking until that is decided. Calls `onCredible` before it
   * turns to the other peers.
   */
  async confirm(own: OwnView, first: RemovalReport, signal: AbortSignal, onCredible?: () => void): Promise<boolean> {
    const { self, remote, clock, logger } = this.#deps
    const ask = async (peer: PeerId) => {
      const answer = await this.#peersetOf(peer, REPORT_TIMEOUT_MS, signal)
      // Until a peer has started raft and has a peerset, its log status presents every member as a voter.
      return answer?.peerset?.includes(self) === false ? this.#statusOf(peer, signal) : answer
    }
    let report = first
    let answers: Answers = new Map()
    for (let polls = 0; ;) {
      const step = verdictOf({ ...own, report, answers, polls })
      if (step.type === 'ask-pinset') {
        report = { ...report, pinset: await pinsetPointOf(remote, report.peer, step.ours, { signal }) }
      } else if (step.type === 'ask-peers') {
        if (polls === 0) onCredible?.()
        if (polls === 2) logger.warn('waiting for a majority of the voters to confirm whether this peer was removed')
        if (polls >= 2) await pause(clock, RETRY_MS, signal)
        answers = await poll(step.peers, ask)
        signal.throwIfAborted()
        polls++
      } else return step.type === 'removed'
    }
  }

  /** Like `confirm`, for a mismatch that a running peer has found. */
  async isRemoval(found: Mismatch, own: OwnView, signal: AbortSignal, onCredible?: () => void): Promise<boolean> {
    const { peer, isListed } = found.difference
    if (isListed) return false
    const clusterId = await clusterIdOf(this.#deps, peer, signal)
    return this.confirm(own, { peer, peerset: found.peerset, clusterId }, signal, onCredible)
  }

  /**
   * Resolves if this peer was removed without being notified, and would wait for a leader forever. That happens if its
   * process was suspended during the removal, or if a Go leader stopped replicating to it before sending the removal
   * entry. Rejects only when the peer stops.
   */
  async whenRemoved(local: LocalPeer, own: () => OwnView, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#deps
    const isLeaderless = () => (local.leader() === undefined ? true : undefined)
    for (let round = 0; ; round++) {
      await local.until(isLeaderless, { signal })
      await pause(clock, Math.max(LEADERLESS_MS, LEADERLESS_PER_MEMBER_MS * local.peers().length), signal)
      if (!isLeaderless()) continue
      const verdict = await this.#compare(local, inRotation(this.#connected(local), 2 * SAMPLE_SIZE, round), signal)
      try {
        if (verdict.type === 'mismatch' && (await this.isRemoval(verdict, own(), signal)) && isLeaderless()) return
      } catch (err) {
        signal.throwIfAborted()
        logger.debug('cannot confirm with the members whether this peer was removed', { err: errorText(err) })
      }
    }
  }

  /**
   * Finds out whether the removal in this peer's log is committed. A TypeScript leader reports that, but a Go leader
   * only sends the entry, and then stops contacting the peer (docs/internals/go/raft.md#rules).
   */
  watchSuccessors(local: { successors(): readonly PeerId[]; confirmRemoved(): void }, intervalMs: number): Loop {
    const { self, workers = new Workers(this.#deps) } = this.#deps
    const run = async (signal: AbortSignal): Promise<undefined> => {
      const successors = local.successors()
      const answers = await poll(successors, (peer) => this.#peersetOf(peer, PEER_TIMEOUT_MS, signal))
      if (verdictOf({ self, members: successors, successors, answers }).type === 'removed') local.confirmRemoved()
    }
    return workers.add({ name: 'checking whether this peer was removed', logger: this.#deps.logger, intervalMs, run })
  }

  /** While there is no leader, asks the members for their log status, and logs advice if an operator must intervene. */
  watchQuorum(local: LocalPeer, own: () => LogStatus, signal: AbortSignal): void {
    const { self, clock, logger, workers = new Workers(this.#deps) } = this.#deps
    let logged = { advice: '', atMs: 0 }
    const run = async () => {
      if (local.leader() !== undefined) return
      const verdict = verdictOf({ self, members: local.peers(), answers: await this.#statusesOfAll(own(), signal) })
      const advice = 'advice' in verdict ? verdict.advice : undefined
      // A leader may have been elected in the meantime.
      if (advice === undefined || signal.aborted || local.leader() !== undefined) return
      if (advice === logged.advice && clock.monotonic() - logged.atMs < REPEAT_MS) return
      logged = { advice, atMs: clock.monotonic() }
      logger.error(advice)
    }
    const loop = workers.add({
      name: 'looking for a quorum',
      logger: this.#deps.logger,
      intervalMs: LEADERLESS_MS,
      run,
    })
    loop.runIn(LEADERLESS_MS)
    signal.addEventListener('abort', () => void loop.stop(), { once: true })
  }

  async #statusesOfAll(own: LogStatus, signal: AbortSignal): Promise<Answers> {
    const { self, isConnected } = this.#deps
    const withMembersOf = async (answers: Answers) => {
      const members = new Set([...answers.values()].flatMap(({ status }) => status?.members.map(({ id }) => id) ?? []))
      const unheard = [...members].filter((id) => !answers.has(id) && isConnected(id))
      return new Map([...answers, ...(await poll(unheard, (peer) => this.#statusOf(peer, signal)))])
    }
    const answers = await withMembersOf(new Map([[self, { status: own }]]))
    // A peer without a log may not know all members.
    return own.log === 'member' ? answers : withMembersOf(answers)
  }

  async #compare(local: LocalPeer, peers: readonly PeerId[], signal: AbortSignal) {
    const answers = await poll(peers, (peer) => this.#peersetOf(peer, SAMPLE_TIMEOUT_MS, signal))
    return verdictOf({ self: this.#deps.self, members: local.peers(), answers })
  }

  #connected(local: LocalPeer): readonly PeerId[] {
    return nearestFirst(local.peers(), this.#deps.self).filter((peer) => this.#deps.isConnected(peer))
  }

  async #peersetOf(peer: PeerId, timeoutMs: number, signal: AbortSignal): Promise<Answer | undefined> {
    const { remote, clock, logger } = this.#deps
    try {
      const { clusterPeers } = await within(clock, timeoutMs, { signal }, (call) => remote.id(peer, call))
      if (clusterPeers.length > 0) return { peerset: clusterPeers }
    } catch (err) {
      if (!signal.aborted) logger.debug(`cannot get the peerset of ${peer}`, { err })
    }
    return undefined
  }

  async #statusOf(peer: PeerId, signal: AbortSignal): Promise<Answer | undefined> {
    const { logStatuses, logger } = this.#deps
    return logStatuses?.ask(peer, signal).catch((err: unknown): undefined => {
      logger.debug(`cannot get the log status of ${peer}`, { err })
    })
  }
}

async function poll(peers: readonly PeerId[], ask: (peer: PeerId) => Promise<Answer | undefined>): Promise<Answers> {
  const answers = new Map<PeerId, Answer>()
  await Promise.all(peers.map((peer) => ask(peer).then((answer) => answer && answers.set(peer, answer))))
  return answers
}

/** Runs `task` after `ms`, and again `ms` after each run, until the signal aborts. */
function repeat(clock: Clock, ms: number, signal: AbortSignal, task: () => Promise<void>): void {
  let timer: Timer | undefined
  const schedule = () => {
    if (!signal.aborted) timer = clock.schedule(ms, () => void task().then(schedule))
  }
  signal.addEventListener('abort', () => timer?.cancel(), { once: true })
  schedule()
}
