import type { AbortOptions, PeerId } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { WHOLE_CLUSTER } from '../../../membership/peers/index.ts'
import type { Survey } from '../../replicas/survey.ts'
import type { MoveDeps } from '../deps.ts'
import type { Copy, CopyGate } from './gate.ts'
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
  queue: readonly Transfer[]
  /** The queue holds all remaining moves, so no further round is needed. */
  readonly isLast: boolean
  moved: number
  lacksRoom: boolean
  /** The time until which the rate limit allows no further moves, in monotonic milliseconds. */
  usedUntil: number
  /** The earliest start of the next round if target peers lacked room in this one, in monotonic milliseconds. */
  readonly idleUntil: number
}

const isComplete = ({ queue, lacksRoom, isLast, moved }: Round): boolean =>
  queue.length === 0 && !lacksRoom && (isLast || moved === 0)

const copyOf = ({ pin, to }: Transfer): Copy => ({ pin, targets: [to], isRepair: false })

/** Executes a rebalance that an operator has requested. It works in rounds, each planned from the current pinset. */
export class Rebalancer {
  readonly #deps: MoveDeps
  readonly #gate: CopyGate
  /** The timestamp of the rebalance request that the current round belongs to. */
  #saidAt: number | undefined
  #round: Round | undefined
  /**
   * The pins that this rebalance has moved to or from each peer. They are not sent to that peer again, even if it had
   * no space for them, or if their size turns out to differ from the estimate.
   */
  readonly #visited = new Map<PeerId, CidSet>()

  constructor(deps: MoveDeps, gate: CopyGate) {
    this.#deps = deps
    this.#gate = gate
  }

  /** With `hasBacklog`, the rebalance does not end: the reconciler's other moves may be part of it. */
  async step(survey: Survey, { hasBacklog, ...options }: AbortOptions & { hasBacklog: boolean }): Promise<void> {
    const deps = this.#deps
    const { adminStates, logger, clock } = deps
    const record = adminStates.get('rebalance', WHOLE_CLUSTER)
    if (record?.saidAt !== this.#saidAt) {
      this.#saidAt = record?.saidAt
      this.#round = undefined
      this.#visited.clear()
    }
    if (record === undefined) return
    // `catchUp` throws if there is no leader. Without this check, a partitioned peer would consider itself responsible
    // for the rebalance, find nothing to move, and end it.
    await deps.policy.catchUp(options)
    if (this.#round === undefined || (this.#round.queue.length === 0 && !isComplete(this.#round))) {
      const checksRoom = this.#round?.lacksRoom === true
      if (checksRoom && clock.monotonic() < (this.#round?.idleUntil ?? 0)) return
      this.#round = await this.#plan(survey, { ...options, checksRoom })
    }
    const round = this.#round
    await this.#advance(round, record.perSecond ?? REBALANCE_PER_SECOND, options)
    if (!isComplete(round) || hasBacklog || adminStates.get('rebalance', WHOLE_CLUSTER) !== record) return
    logger.info('the rebalance has made all its moves')
    await adminStates.set('rebalance', WHOLE_CLUSTER, 0)
  }

  async #plan(survey: Survey, options: AbortOptions & { checksRoom: boolean }): Promise<Round> {
    const { clock } = this.#deps
    const startedAt = clock.monotonic()
    const { transfers, count, stuck } = await planRebalance(this.#deps, survey, options)
    const now = clock.monotonic()
    return {
      queue: transfers.filter(({ pin, to }) => !this.#visited.get(to)?.has(pin.cid)),
      isLast: count === transfers.length,
      moved: 0,
      lacksRoom: stuck.count > 0,
      usedUntil: now,
      idleUntil: now + Math.max(REPLAN_MS, (now - startedAt) / DUTY_CYCLE),
    }
  }

  /** Executes as many moves as the rate limit and the gate currently allow. */
  async #advance(round: Round, perSecond: number, options: AbortOptions): Promise<void> {
    const deps = this.#deps
    const now = deps.clock.monotonic()
    const from = Math.max(round.usedUntil, now - SLICE_MS)
    const open = round.queue.filter((next) => this.#gate.isOpen(copyOf(next)))
    const due = open.slice(0, Math.floor(((now - from) / 1_000) * perSecond))
    const handled = new Set(due)
    const postponed: Transfer[] = []
    const execute = async (next: Transfer) => {
      const size = await deps.capacity.sizeOf(next.pin, options)
      if (mustWait(deps, next)) postponed.push(next)
      else if (lackOfRoom(deps, next, size) !== undefined) round.lacksRoom = true
      else if (!this.#gate.admit(copyOf(next), size)) handled.delete(next)
      else if (await transfer(deps, next, size, options)) {
        for (const peer of [next.from, next.to]) {
          const cids = this.#visited.get(peer) ?? new CidSet()
          this.#visited.set(peer, cids)
          cids.add(next.pin.cid)
        }
        return true
      } else this.#gate.refund(copyOf(next))
      return false
    }
    round.moved += await runMoves(deps, due, Math.max(perSecond, MOVES_PER_SECOND), execute, options)
    round.usedUntil = from + (handled.size / perSecond) * 1_000
    round.queue = [...round.queue.filter((next) => !handled.has(next)), ...postponed]
  }
}
