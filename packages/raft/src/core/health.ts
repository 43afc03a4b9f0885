import type { Index, NodeId, RaftStatus } from './types.ts'

/** A leader's assessment of one member. */
export interface MemberHealth {
  readonly id: NodeId
  readonly isVoter: boolean
  /** It has responded within the last election timeout. */
  readonly isResponsive: boolean
  /** It responds, and keeps up with the log. */
  readonly isHealthy: boolean
  /** It has been healthy without interruption for a third of the replacement timeout. */
  readonly isStable: boolean
  /** It has been unhealthy without interruption for the replacement timeout. */
  readonly hasFailed: boolean
}

export interface HealthLimits {
  readonly electionTicks: number
  /** A member keeps up if it has the entries that were committed this long ago, in the unit of `now`. */
  readonly lagTimeout: number
  /** How long a voter may be unhealthy before it is replaced, in the unit of `now`. */
  readonly replacementTimeout: number
}

const STABLE_FRACTION = 1 / 3

/** Tracks for how long each member has been healthy or unhealthy. Each term starts from scratch. */
export class HealthTracker {
  readonly #limits: HealthLimits
  #states = new Map<NodeId, { readonly isHealthy: boolean; readonly since: number }>()
  #term = 0
  /** The commit index at two earlier times, which are at least `lagTimeout` apart. */
  #commits: { readonly older: Index; readonly newer: Index; readonly newerAt: number } | undefined

  constructor(limits: HealthLimits) {
    this.#limits = limits
  }

  /** Call this regularly with the status of a leader. Returns the members in the order of the configuration. */
  observe(status: RaftStatus, now: number): readonly MemberHealth[] {
    const { electionTicks, lagTimeout, replacementTimeout } = this.#limits
    const isSameTerm = status.term === this.#term
    const before = isSameTerm ? this.#states : undefined
    // Lag is measured in time: under load every follower is many entries behind, and when idle a stalled disk only a few.
    const { commit } = status
    if (!isSameTerm || this.#commits === undefined) this.#commits = { older: commit, newer: commit, newerAt: now }
    else if (now - this.#commits.newerAt >= lagTimeout)
      this.#commits = { older: this.#commits.newer, newer: commit, newerAt: now }
    const needed = this.#commits.older
    const progress = new Map(status.progress.map((peer) => [peer.id, peer]))
    this.#states = new Map()
    this.#term = status.term
    return status.configuration.servers.map(({ id, suffrage }) => {
      const peer = progress.get(id)
      const isResponsive = peer === undefined || (peer.ackedId > 0 && peer.silentTicks < electionTicks)
      const isHealthy = isResponsive && (peer === undefined || peer.match >= Math.max(1, needed))
      const known = before?.get(id)
      const state = known?.isHealthy === isHealthy ? known : { isHealthy, since: now }
      this.#states.set(id, state)
      return {
        id,
        isVoter: suffrage === 'voter',
        isResponsive,
        isHealthy,
        isStable: isHealthy && now - state.since >= replacementTimeout * STABLE_FRACTION,
        hasFailed: !isHealthy && now - state.since >= replacementTimeout,
      }
    })
  }
}
