import type { AbortOptions, PeerId } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { catchUp } from '../../common/consensus.ts'
import { WHOLE_CLUSTER } from '../../peers/index.ts'
import type { Survey } from '../../replicas/survey.ts'
import type { MoveDeps } from '../deps.ts'
import { lackOfRoom, mustWait, planRebalance, type Transfer, transfer } from './rebalancing.ts'
import { DUTY_CYCLE, MOVES_PER_SECOND, runMoves } from './runner.ts'

export const REBALANCE_PER_SECOND = 32
/**
 * Limits one call of `step` to the number of moves that the rate limit allows in this time. Repairs of under-replicated
 * pins then do not have to wait for a whole rebalance.
 */
const SLICE_MS = 3_000
/** Minimum delay before planning again while the target peers have no room for the remaining pins. */
export const REPLAN_MS = 5_000

interface Round {
  readonly queue: Transfer[]
  /** The queue holds all remaining moves, so no further round is needed. */
  readonly isLast: boolean
  moved: number
  lacksRoom: boolean
  /** The time until which the rate limit allows no further moves, in monotonic milliseconds. */
  usedUntil: number
  /** The earliest start of the next round if target peers lacked room in this one, in monotonic milliseconds. */
  readonly idleUntil: number
}

/** Executes a rebalance that an operator has requested. It works in rounds, each planned from the current pinset. */
export class Rebalancer {
  readonly #deps: MoveDeps
  /** The timestamp of the rebalance request that the current round belongs to. */
  #saidAt: number | undefined
  #round: Round | undefined
  /**
   * The pins that were already moved to each peer. If a peer had no space for a pin and the pin was moved away again,
   * it is not sent to that peer a second time.
   */
  readonly #given = new Map<PeerId, CidSet>()

  constructor(deps: MoveDeps) {
    this.#deps = deps
  }

  async step(survey: Survey, options: AbortOptions): Promise<void> {
    const deps = this.#deps
    const { adminStates, logger, clock } = deps
    const record = adminStates.get('rebalance', WHOLE_CLUSTER)
    if (record?.saidAt !== this.#saidAt) {
      this.#saidAt = record?.saidAt
      this.#round = undefined
      this.#given.clear()
    }
    if (record === undefined) return
    // `catchUp` throws if there is no leader. Without this check, a partitioned peer would consider itself responsible
    // for the rebalance, find nothing to move, and end it.
    await catchUp(deps, options)
    if (this.#round === undefined || this.#round.queue.length === 0) {
      const checksRoom = this.#round?.lacksRoom === true
      if (checksRoom && clock.monotonic() < (this.#round?.idleUntil ?? 0)) return
      this.#round = await this.#plan(survey, { ...options, checksRoom })
    }
    const round = this.#round
    await this.#advance(round, record.perSecond ?? REBALANCE_PER_SECOND, options)
    const isComplete = round.queue.length === 0 && !round.lacksRoom && (round.isLast || round.moved === 0)
    if (!isComplete || adminStates.get('rebalance', WHOLE_CLUSTER) !== record) return
    logger.info('the rebalance has made all its moves')
    await adminStates.set('rebalance', WHOLE_CLUSTER, 0)
  }

  async #plan(survey: Survey, options: AbortOptions & { checksRoom: boolean }): Promise<Round> {
    const { clock } = this.#deps
    const startedAt = clock.monotonic()
    const { transfers, count, stuck } = await planRebalance(this.#deps, survey, options)
    const now = clock.monotonic()
    return {
      queue: transfers.filter(({ pin, to }) => !this.#given.get(to)?.has(pin.cid)),
      isLast: count === transfers.length,
      moved: 0,
      lacksRoom: stuck.count > 0,
      usedUntil: now,
      idleUntil: now + Math.max(REPLAN_MS, (now - startedAt) / DUTY_CYCLE),
    }
  }

  /** Executes as many moves as the rate limit currently allows. */
  async #advance(round: Round, perSecond: number, options: AbortOptions): Promise<void> {
    const deps = this.#deps
    const now = deps.clock.monotonic()
    const from = Math.max(round.usedUntil, now - SLICE_MS)
    const due = round.queue.slice(0, Math.floor(((now - from) / 1_000) * perSecond))
    round.usedUntil = from + (due.length / perSecond) * 1_000
    const postponed: Transfer[] = []
    const execute = async (next: Transfer) => {
      const size = await deps.capacity.sizeOf(next.pin, options)
      if (mustWait(deps, next)) postponed.push(next)
      else if (lackOfRoom(deps, next, size) !== undefined) round.lacksRoom = true
      else if (await transfer(deps, next, size, options)) {
        const given = this.#given.get(next.to) ?? new CidSet()
        this.#given.set(next.to, given)
        given.add(next.pin.cid)
        return true
      }
      return false
    }
    round.moved += await runMoves(deps, due, Math.max(perSecond, MOVES_PER_SECOND), execute, options)
    round.queue.splice(0, due.length)
    round.queue.push(...postponed)
  }
}
