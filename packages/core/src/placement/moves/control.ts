import { type AbortOptions, ClusterError, type Moves } from '@cluster/interface'
import { assertWritable } from '@cluster/peer-kit'
import { pause } from '@cluster/runtime'
import { NEVER_EXPIRES, WHOLE_CLUSTER } from '../../membership/peers/index.ts'
import type { PlacementDeps } from '../deps.ts'
import { PendingCopies } from '../reconciler/pending-copies.ts'
import { Planner } from '../reconciler/planner.ts'
import { planRebalance } from '../reconciler/rebalancing.ts'
import { Estimator, RATE_FROM_MS } from './estimator.ts'

/** Reports, pauses and limits the background copying (docs/reference/peer-operations.md#moves). */
export class MoveControl {
  readonly #deps: PlacementDeps
  /** Shared by all callers, so that a client that polls gets a rate over a longer time. */
  readonly #estimator = new Estimator()

  constructor(deps: PlacementDeps) {
    this.#deps = deps
  }

  /** The first call during a move takes a little longer, to measure the rate. */
  async moves(options: AbortOptions = {}): Promise<Moves> {
    const moves = await this.#measure(options)
    const missingMs = RATE_FROM_MS - this.#estimator.observedMs
    if (moves.bytesLeft === 0 || moves.isPaused || missingMs <= 0) return moves
    await pause(this.#deps.clock, missingMs, options.signal)
    return this.#measure(options)
  }

  async movesPause(): Promise<void> {
    assertWritable(this.#deps)
    await this.#deps.adminStates.set('pause', WHOLE_CLUSTER, NEVER_EXPIRES)
  }

  async movesResume(): Promise<void> {
    assertWritable(this.#deps)
    await this.#deps.adminStates.set('pause', WHOLE_CLUSTER, 0)
  }

  async movesLimit(bytesPerSecond: number | undefined): Promise<void> {
    const { adminStates } = this.#deps
    assertWritable(this.#deps)
    if (bytesPerSecond === undefined) return adminStates.set('limit', WHOLE_CLUSTER, 0)
    if (!Number.isSafeInteger(bytesPerSecond) || bytesPerSecond < 1)
      throw new ClusterError('BAD_REQUEST', {
        why: `the limit must be a positive whole number of bytes per second, not ${bytesPerSecond}`,
      })
    await adminStates.set('limit', WHOLE_CLUSTER, NEVER_EXPIRES, { bytesPerSecond })
  }

  async #measure(options: AbortOptions): Promise<Moves> {
    const deps = this.#deps
    using survey = await deps.holdings.survey(options)
    const planner = new Planner(deps, survey)
    const backlog = new PendingCopies(deps)
    for await (const chunk of survey.exceptions()) await backlog.addPlanned(chunk, planner, options)
    const { copying, waiting, surplus } = backlog
    if (deps.adminStates.has('rebalance', WHOLE_CLUSTER)) {
      const { count, bytes } = await planRebalance(deps, survey, options)
      waiting.pins += count
      waiting.bytes += bytes
    }
    const { sample } = backlog
    const { limit } = sample
    return {
      copying,
      waiting,
      ...(surplus.pins > 0 && { surplus }),
      ...this.#estimator.of(sample),
      ...(limit !== undefined && { limit }),
    }
  }
}
