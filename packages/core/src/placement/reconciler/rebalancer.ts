import type { AbortOptions, PeerId, Pin } from '@cluster/interface'
import { DutyCycle } from '@cluster/peer-kit'
import { CidSet } from '@cluster/pinset'
import { Stopwatch } from '@cluster/runtime'
import type { Survey } from '../../holdings/survey.ts'
import { WHOLE_CLUSTER } from '../../membership/peers/index.ts'
import type { MoveDeps } from '../deps.ts'
import type { Copy, CopyGate } from './gate.ts'
import { lackOfRoom, mustWait, pinsToMove, planRebalance, type Transfer, transfer } from './rebalancing.ts'
import { MOVES_PER_SECOND, runMoves } from './runner.ts'
import { largestOf } from './units.ts'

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

const copyOf = (pin: Pin, to: PeerId): Copy => ({ pin, targets: [to], isRepair: false })

const pinCountOf = (transfers: Iterable<Transfer>): number =>
  [...transfers].reduce((sum, { pins }) => sum + pins.length, 0)

/** Executes a rebalance that an operator has requested. It works in rounds, each planned from the current pinset. */
export class Rebalancer {
  readonly #deps: MoveDeps
  readonly #gate: CopyGate
  readonly #planning = new DutyCycle()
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
    using planning = new Stopwatch(clock)
    const { transfers, count, stuck } = await planRebalance(this.#deps, survey, options)
    const now = clock.monotonic()
    return {
      queue: transfers.filter(({ pins, to }) => !pins.some(({ cid }) => this.#visited.get(to)?.has(cid))),
      isLast: count === pinCountOf(transfers),
      moved: 0,
      lacksRoom: stuck.count > 0,
      usedUntil: now,
      idleUntil: now + Math.max(REPLAN_MS, this.#planning.restAfter(planning.read())),
    }
  }

  /** Executes as many moves as the rate limit and the gate currently allow. */
  async #advance(round: Round, perSecond: number, options: AbortOptions): Promise<void> {
    const deps = this.#deps
    const now = deps.clock.monotonic()
    const from = Math.max(round.usedUntil, now - SLICE_MS)
    let allowed = Math.floor(((now - from) / 1_000) * perSecond)
    const due: Transfer[] = []
    for (const next of round.queue) {
      if (!this.#isOpen(next) || allowed <= 0) continue
      due.push(next)
      allowed -= next.pins.length
    }
    const handled = new Set(due)
    const postponed: Transfer[] = []
    const execute = async (next: Transfer) => {
      const pins = await pinsToMove(deps, next)
      const sizes = await Promise.all(pins.map((pin) => deps.capacity.sizeOf(pin, options)))
      if (mustWait(deps, next)) postponed.push(next)
      else if (lackOfRoom(deps, next.to, largestOf(sizes)) !== undefined) round.lacksRoom = true
      else if (!this.#isOpen(next)) handled.delete(next)
      else if (deps.holdings.reports.get(next.from)?.confirms) return this.#start({ ...next, pins }, sizes, options)
      return false
    }
    round.moved += await runMoves(deps, due, Math.max(perSecond, MOVES_PER_SECOND), execute, options)
    round.usedUntil = from + (pinCountOf(handled) / perSecond) * 1_000
    round.queue = [...round.queue.filter((next) => !handled.has(next)), ...postponed]
  }

  #isOpen({ pins: [pin], to }: Transfer): boolean {
    return pin !== undefined && this.#gate.isOpen(copyOf(pin, to))
  }

  /** Writes all pins of a unit at once, so that neither the gate nor a stop separates them. Returns whether any moves. */
  async #start(next: Transfer, sizes: readonly (number | undefined)[], options: AbortOptions): Promise<boolean> {
    const { pins, from, to } = next
    this.#deps.inFlight.add([to], largestOf(sizes))
    const move = async (pin: Pin, i: number) => {
      this.#gate.start(copyOf(pin, to), sizes[i])
      if (!(await transfer(this.#deps, pin, next, options))) {
        this.#gate.refund(copyOf(pin, to))
        return false
      }
      for (const peer of [from, to]) this.#visited.getOrInsertComputed(peer, () => new CidSet()).add(pin.cid)
      return true
    }
    return (await Promise.all(pins.map(move))).includes(true)
  }
}
