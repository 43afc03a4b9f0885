import type { Clock, Logger, PeerId, Timer } from '@cluster/interface'
import type { DialAttempt } from '@cluster/peerstore'
import type { Waiting } from '../session/membership.ts'

/** Initial interval for repeating the same log line. It doubles each time, since startup can wait for days. */
const REPEAT_MS = 5_000
const REPEAT_MAX_MS = 10 * 60_000
/** Peers that start together lack a quorum for a moment, and need no advice. */
const ADVICE_AFTER_MS = 30_000

const NO_ADDRESS_ADVICE = 'If one of them is running, restart this peer with --bootstrap and its address'
const LOST_ADVICE =
  'If they are permanently lost, `state recover` makes a cluster of the rest: follow docs/operations/majority-lost.md'

/** What startup is waiting for. A peer without a log waits for the log status of other peers. */
export type StartWaiting = Waiting | LogStatusWaiting

interface LogStatusWaiting {
  readonly for: 'log-status'
  readonly from: readonly PeerId[]
  /** Whether this peer used to have a raft log and has lost it. */
  readonly isLost: boolean
  /**
   * True if every peer in `from` is an initial peer of the cluster being bootstrapped. Any other peer may be
   * permanently gone. So if this is false, the log message also tells the operator how to start without waiting for
   * those peers.
   */
  readonly areInitialPeers: boolean
}

export interface WaitingReportDeps {
  clock: Clock
  logger: Logger
  members: () => readonly PeerId[]
  missing: () => readonly PeerId[]
  lastFailure: (peer: PeerId) => readonly DialAttempt[] | undefined
  /** Whether there is no leader, and too few voters are connected to elect one. */
  lacksQuorum?: () => boolean
}

/**
 * Logs which peers startup is waiting for, with the last dial error for each address. The line is logged whenever its
 * text changes, and repeated at growing intervals.
 */
export class WaitingReport {
  readonly #deps: WaitingReportDeps
  readonly #startedMs: number
  #waiting: StartWaiting | undefined
  #timer: Timer | undefined
  #last = ''
  #repeatMs = REPEAT_MS
  /** When to repeat the log line, in milliseconds on the monotonic clock. */
  #repeatAt = 0

  constructor(deps: WaitingReportDeps) {
    this.#deps = deps
    this.#startedMs = deps.clock.monotonic()
    this.#schedule()
  }

  readonly onWaiting = (waiting: StartWaiting): void => {
    this.#waiting = waiting
    this.#log()
  }

  end(): void {
    this.#timer?.cancel()
  }

  #schedule(): void {
    this.#timer = this.#deps.clock.schedule(REPEAT_MS, () => {
      this.#log()
      this.#schedule()
    })
  }

  #log(): void {
    if (this.#waiting === undefined) return
    const text = this.#adviceText() ?? this.#text(this.#waiting)
    const { clock, logger } = this.#deps
    const now = clock.monotonic()
    const hasChanged = text !== this.#last
    if (!hasChanged && (this.#waiting.for === 'log' || now < this.#repeatAt)) return
    this.#repeatMs = hasChanged ? REPEAT_MS : Math.min(2 * this.#repeatMs, REPEAT_MAX_MS)
    this.#repeatAt = now + this.#repeatMs
    this.#last = text
    logger.info(text)
  }

  /** A lost quorum holds up every step of the start, including the admission. */
  #adviceText(): string | undefined {
    const { clock, missing, lastFailure, lacksQuorum } = this.#deps
    if (clock.monotonic() - this.#startedMs < ADVICE_AFTER_MS || missing().length === 0 || !lacksQuorum?.())
      return undefined
    const lacksAddress = missing().some((peer) => lastFailure(peer)?.length === 0)
    return [
      this.#leaderText(),
      'Start the missing peers',
      ...(lacksAddress ? [NO_ADDRESS_ADVICE] : []),
      LOST_ADVICE,
    ].join('. ')
  }

  #text(waiting: StartWaiting): string {
    switch (waiting.for) {
      case 'log-status':
        return this.#logStatusText(waiting)
      case 'membership':
        return 'waiting for a member to admit this peer'
      case 'leader':
        return this.#leaderText()
      case 'commit-index':
        return `waiting for the commit index from the leader ${waiting.leader}`
      case 'log':
        return `catching up: ${waiting.applied} of ${waiting.target} log entries applied`
      case 'vote':
        return 'waiting for the leader to make this peer a voter'
    }
  }

  #logStatusText({ from, isLost, areInitialPeers }: LogStatusWaiting): string {
    const what = isLost
      ? 'this peer has lost its raft log: waiting for a member of its cluster that still has the log'
      : `waiting to hear from ${from.join(', ')} whether a raft log already exists`
    const parts = [`${what}: ${this.#upText()}`, this.missingText()]
    if (!areInitialPeers)
      parts.push(
        'If those peers are gone, or have no log either, stop this peer and run `state cleanup` to start from scratch',
      )
    return parts.filter((text) => text !== '').join('. ')
  }

  #leaderText(): string {
    const up = `waiting for a leader: ${this.#upText()}`
    return this.#deps.missing().length === 0 ? `${up}, an election is in progress` : `${up}. ${this.missingText()}`
  }

  #upText(): string {
    const all = this.#deps.members().length
    return `${all - this.#deps.missing().length} of ${all} peers are up`
  }

  /** Lists each missing peer and why it is unreachable. */
  missingText(): string {
    return this.#deps
      .missing()
      .map((peer) => `Missing ${peer} (${failureText(this.#deps.lastFailure(peer))})`)
      .join('. ')
  }
}

function failureText(attempts: readonly DialAttempt[] | undefined): string {
  if (attempts === undefined) return 'dialling'
  return attempts.map(({ address, error }) => `${address}: ${error}`).join('; ') || 'no address is known'
}
