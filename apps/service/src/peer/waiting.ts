import type { Waiting } from '@cluster/core'
import type { Clock, Logger, PeerId, Timer } from '@cluster/interface'
import type { DialAttempt } from '@cluster/peerstore'

/** Milliseconds until the same is said again: each time twice as long, since a start may wait for days. */
const REPEAT_MS = 5_000
const LAST_REPEAT_MS = 10 * 60_000

/** The reason why a start waits. A peer without a log waits for other peers to say whether they have a log. */
export type StartWaiting = Waiting | WordWaiting

interface WordWaiting {
  readonly for: 'word'
  readonly from: readonly PeerId[]
  /** This peer had a log. */
  readonly isLost: boolean
  /**
   * True if the awaited peers are founders of the new cluster. Other peers may be gone for good, which only an operator
   * knows.
   */
  readonly isSure: boolean
}

export interface WaitingReportDeps {
  clock: Clock
  logger: Logger
  members: () => readonly PeerId[]
  missing: () => readonly PeerId[]
  lastFailure: (peer: PeerId) => readonly DialAttempt[] | undefined
}

/** Logs which peers a start waits for, with the last dial error of each address: at each new cause, and at intervals. */
export class WaitingReport {
  readonly #deps: WaitingReportDeps
  #waiting: StartWaiting | undefined
  #timer: Timer | undefined
  #last = ''
  #repeatMs = REPEAT_MS
  /** Monotonic milliseconds. */
  #repeatAt = 0

  constructor(deps: WaitingReportDeps) {
    this.#deps = deps
    this.#schedule()
  }

  readonly onWaiting = (waiting: StartWaiting): void => {
    this.#waiting = waiting
    this.#say()
  }

  end(): void {
    this.#timer?.cancel()
  }

  #schedule(): void {
    this.#timer = this.#deps.clock.schedule(REPEAT_MS, () => {
      this.#say()
      this.#schedule()
    })
  }

  #say(): void {
    if (this.#waiting === undefined) return
    const text = this.#text(this.#waiting)
    const { clock, logger } = this.#deps
    const now = clock.monotonic()
    const isNews = text !== this.#last
    if (!isNews && (this.#waiting.for === 'log' || now < this.#repeatAt)) return
    this.#repeatMs = isNews ? REPEAT_MS : Math.min(2 * this.#repeatMs, LAST_REPEAT_MS)
    this.#repeatAt = now + this.#repeatMs
    this.#last = text
    logger.info(text)
  }

  #text(waiting: StartWaiting): string {
    switch (waiting.for) {
      case 'word':
        return this.#wordText(waiting)
      case 'membership':
        return 'waiting for a member to let this peer in'
      case 'leader':
        return this.#leaderText()
      case 'commit-index':
        return `waiting to hear from the leader ${waiting.leader} what is committed`
      case 'log':
        return `catching up: ${waiting.applied} of ${waiting.target} log entries applied`
      case 'vote':
        return 'waiting for the leader to make this peer a voter'
    }
  }

  #wordText({ from, isLost, isSure }: WordWaiting): string {
    const what = isLost
      ? 'the log of this peer is lost: waiting for a member of its cluster that has one'
      : `waiting to hear from ${from.join(', ')} whether there is a log already`
    const parts = [`${what}: ${this.#upText()}`, this.missingText()]
    if (!isSure)
      parts.push('If they are gone, or have none either, stop this peer and run `state cleanup` to begin anew')
    return parts.filter((text) => text !== '').join('. ')
  }

  #leaderText(): string {
    const up = `waiting for a leader: ${this.#upText()}`
    return this.#deps.missing().length === 0 ? `${up}, an election is under way` : `${up}. ${this.missingText()}`
  }

  #upText(): string {
    const all = this.#deps.members().length
    return `${all - this.#deps.missing().length} of ${all} peers are up`
  }

  /** Names each missing peer, with the reason why it cannot be reached. */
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
