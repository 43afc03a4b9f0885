import type { CidText, Clock } from '@cluster/interface'
import { POLL_MAX_MS, POLL_WAIT_MS } from '@cluster/peer-kit'
import type { CheckOptions, CheckResult, Depth, Replica } from './check.ts'

const ENTRIES_MAX = 10_000
const DEPTHS: readonly Depth[] = ['root', 'path', 'whole']

/** Times are monotonic milliseconds. */
interface Entry {
  readonly result: CheckResult
  readonly maxDepth: number
  readonly endedAt: number
  /** Until when handovers may use the result, and the number of bad blocks that were known before their read. */
  readonly handover: { readonly until: number; readonly badBlocks: number } | undefined
}

/**
 * The replicas that were recently found intact.
 *
 * Invariant: another peer deletes its replica on the word of a handover's check. So a handover gets a stored result
 * only if the read was made for a handover, and if no new bad block has been reported since it was requested.
 */
export class CheckResults {
  readonly #clock: Clock
  #entries = new Map<string, Entry>()
  #badBlocks = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get({ cid, maxDepth }: Replica, { depth, priority, maxAgeMs = 0 }: CheckOptions): CheckResult | undefined {
    const entry = this.#entries.get(keyOf(cid, depth))
    if (entry?.maxDepth !== maxDepth) return undefined
    const { result, endedAt, handover } = entry
    const now = this.#clock.monotonic()
    const isUsable =
      priority === 'handover'
        ? handover?.badBlocks === this.#badBlocks && now < handover.until
        : now < endedAt + maxAgeMs
    return isUsable ? { ...result, isCached: true } : undefined
  }

  /** Call this before a check is queued. Returns the function that stores its result, if that is `intact`. */
  begin({ cid, maxDepth }: Replica, { depth, priority }: CheckOptions): (result: CheckResult) => void {
    const [queuedAt, badBlocks] = [this.#clock.monotonic(), this.#badBlocks]
    return (result) => {
      const endedAt = this.#clock.monotonic()
      const freshMs = priority === 'handover' ? freshMsOf(depth, endedAt - queuedAt) : 0
      if (depth !== 'whole' && freshMs === 0) return
      if (this.#entries.size >= ENTRIES_MAX) this.#evict()
      const before = this.#entries.get(keyOf(cid, depth))
      const kept = before?.maxDepth === maxDepth ? before.handover : undefined
      const handover = freshMs > 0 ? { until: endedAt + freshMs, badBlocks } : kept
      this.#entries.set(keyOf(cid, depth), { result, maxDepth, endedAt, handover })
    }
  }

  forget(cid: CidText): void {
    for (const depth of DEPTHS) this.#entries.delete(keyOf(cid, depth))
  }

  /** Call this for a new bad block, which may belong to any replica. */
  countBadBlock(): void {
    this.#badBlocks++
  }

  /** Drops the older half. A scrub of many small pins must not displace a result that a handover has yet to poll. */
  #evict(): void {
    const rank = ({ endedAt, handover }: Entry) => Math.max(endedAt, handover?.until ?? 0)
    this.#entries = new Map([...this.#entries].sort(([, a], [, b]) => rank(a) - rank(b)).slice(ENTRIES_MAX / 2))
  }
}

const keyOf = (cid: CidText, depth: Depth): string => `${depth} ${cid}`

/**
 * How long a result is fresh enough for handovers. One that came too late for its poll must last until the next. A
 * quicker whole read lasts in proportion to its cost, because a move asks several times within seconds.
 */
function freshMsOf(depth: Depth, tookMs: number): number {
  if (tookMs >= POLL_WAIT_MS) return POLL_MAX_MS
  return depth === 'whole' ? (tookMs / POLL_WAIT_MS) * POLL_MAX_MS : 0
}
