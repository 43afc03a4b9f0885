import { type AbortOptions, isEverywhere, type MoveCount, type PeerId, type Pin } from '@cluster/interface'
import { confirmedOf, isConfirmed, type ObservedPin, type ReplicaState } from '../../holdings/observed.ts'
import { WHOLE_CLUSTER } from '../../membership/peers/index.ts'
import type { MoveDeps } from '../deps.ts'
import { factorsOf, type Move } from './plan.ts'
import type { Planner } from './planner.ts'
import { Sizer } from './sizer.ts'

/** Maximum number of pins whose size one count requests from other peers. Sizes are cached for the next one. */
const QUERIES_MAX = 1_000
const FETCHING: ReadonlySet<ReplicaState | undefined> = new Set(['unchecked', 'fetching', 'stalled'])

/** The allocated peers that are copying a pin from a confirmed replica, or have queued it. */
export function fetchersOf(observed: ObservedPin): readonly PeerId[] {
  if (confirmedOf(observed) === 0) return []
  const { pin, replicas } = observed
  const allocated = isEverywhere(pin) ? [...replicas.keys()] : pin.allocations
  return allocated.filter((peer) => FETCHING.has(replicas.get(peer)))
}

/** The peers that a move would make copy a pin from a confirmed replica. */
export const targetsOf = ({ observed, added }: Move): readonly PeerId[] =>
  confirmedOf(observed) === 0 ? [] : added.filter((peer) => !isConfirmed(observed.replicas.get(peer)))

/** Whether a pin has more allocations than its maximum, as it does during a move. */
export const hasSurplus = (pin: Pin): boolean => pin.allocations.length > factorsOf(pin).max

/**
 * The number of replicas that go once the remaining ones were read. It is 0 while one of those is lost or unreachable,
 * since nothing is dropped then.
 */
function surplusOf({ pin, replicas }: ObservedPin): number {
  if (isEverywhere(pin)) return 0
  const { min, max } = factorsOf(pin)
  const isThere = (peer: PeerId) => replicas.get(peer) === 'pinned' || replicas.get(peer) === 'unchecked'
  const kept = pin.allocations.slice(0, max).filter(isThere).length
  const retained = kept < min ? 0 : [...replicas.values()].filter((state) => state === 'retained').length
  return retained + (kept < max ? 0 : pin.allocations.slice(max).filter(isThere).length)
}

/** What an operator has set with the `moves` commands. */
export interface Throttle {
  readonly isPaused: boolean
  /** In bytes per second. */
  readonly limit: number | undefined
}

export const throttleOf = ({ adminStates }: Pick<MoveDeps, 'adminStates'>): Throttle => ({
  isPaused: adminStates.has('pause', WHOLE_CLUSTER),
  limit: adminStates.get('limit', WHOLE_CLUSTER)?.bytesPerSecond,
})

/** The bytes that were left to copy at one moment. */
export interface Sample extends Throttle {
  readonly bytes: number
  /** In monotonic milliseconds. */
  readonly at: number
}

/** Sums up the copies that are running or waiting. */
export class PendingCopies {
  readonly copying: MoveCount = { pins: 0, bytes: 0 }
  readonly waiting: MoveCount = { pins: 0, bytes: 0 }
  /** Of the pins that need no copy. */
  readonly surplus: MoveCount = { pins: 0, bytes: 0 }
  /** Whether any copy may be receiving blocks. */
  isRunning = false
  readonly #deps: MoveDeps
  readonly #sizer: Sizer
  readonly #unsized: { pin: Pin; running: number; planned: number; surplus: number }[] = []
  #examined = 0

  constructor(deps: MoveDeps) {
    this.#deps = deps
    this.#sizer = new Sizer(deps, QUERIES_MAX)
  }

  get sample(): Sample {
    const bytes = this.copying.bytes + this.waiting.bytes
    return { bytes, at: this.#deps.clock.monotonic(), ...throttleOf(this.#deps) }
  }

  /** Adds a pin with its planned move. The sums include it after the next `flush`. */
  add(observed: ObservedPin, move: Move | undefined): void {
    const fetchers = fetchersOf(observed)
    this.isRunning ||= fetchers.some((peer) => observed.replicas.get(peer) !== 'stalled')
    const running = fetchers.length
    const planned = move === undefined ? 0 : targetsOf(move).length
    const surplus = running + planned > 0 ? 0 : surplusOf(observed)
    if (running + planned + surplus > 0) this.#unsized.push({ pin: observed.pin, running, planned, surplus })
  }

  /** Adds pins with the moves that `planner` would make. Only the first ones are checked against the free space. */
  async addPlanned(pins: readonly ObservedPin[], planner: Planner | undefined, options: AbortOptions): Promise<void> {
    const add = async (observed: ObservedPin) => {
      const move = planner?.draft(observed).move
      const isExamined = move?.added.length && this.#examined++ < QUERIES_MAX
      this.add(observed, isExamined ? (await planner?.final(observed, options))?.move : move)
    }
    await Promise.all(pins.map(add))
    await this.flush(options)
  }

  async flush(options: AbortOptions): Promise<void> {
    const entries = this.#unsized.splice(0)
    const pins = entries.map(({ pin }) => pin)
    const sizes = await this.#sizer.sizesOf(pins, options)
    for (const [i, { running, planned, surplus }] of entries.entries()) {
      const size = sizes[i] ?? this.#sizer.mean
      if (surplus > 0) this.surplus.pins++
      else this[planned > 0 ? 'waiting' : 'copying'].pins++
      this.surplus.bytes += surplus * size
      this.copying.bytes += running * size
      this.waiting.bytes += planned * size
    }
  }
}
