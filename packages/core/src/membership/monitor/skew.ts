import { USUAL_TTL_MS } from './lifetime.ts'

/**
 * The tolerated clock skew between peers. Go peers in effect tolerate the same skew: a metric is republished when half
 * of its TTL is still left.
 */
const TOLERATED_SKEW_MS = USUAL_TTL_MS / 2
/** A clock counts as wrong after this many implausible pings in a row. A single one may just have been delayed. */
const SKEWED_IN_ROW = 3
/** Pings are on schedule if the longest of the latest intervals is at most this multiple of the shortest. */
const STEADY_RATIO = 1.25

/** The latest run of pings with an implausible expiry time. */
export interface SkewedRun {
  readonly pings: number
  readonly lastedMs: number
}

export interface PingTimes {
  /** The time until the ping expires, by this peer's clock. */
  readonly claimedMs: number
  /** The sender's TTL, if its ping states it. */
  readonly statedMs: number | undefined
  /** The TTL that the intervals between its pings imply. */
  readonly observedMs: number
  /** This peer's own TTL. */
  readonly expectedMs: number
  /** The latest intervals between its pings, newest first. */
  readonly gaps: readonly number[]
}

/**
 * Estimates how far the clock of a ping's sender is off. The result is 0 until that is certain.
 *
 * A late expiry time means a clock that is ahead, or a long TTL. Unless the ping states its TTL, only the schedule tells
 * them apart. But peers also ping when they start or have news, so short intervals count only if they are steady and
 * last.
 */
export function skewOf(
  { claimedMs, statedMs, observedMs, expectedMs, gaps }: PingTimes,
  before: SkewedRun = { pings: 0, lastedMs: 0 },
): { skewMs: number; run?: SkewedRun } {
  const [gap] = gaps
  if (gap === undefined) return { skewMs: 0 }
  const ttls = statedMs === undefined ? [expectedMs, observedMs, USUAL_TTL_MS] : [statedMs]
  const isBehind = claimedMs < Math.min(...ttls) - TOLERATED_SKEW_MS
  const isAhead = claimedMs > Math.max(...ttls) + TOLERATED_SKEW_MS
  const needsSchedule = isAhead && statedMs === undefined
  const isSteady = Math.max(...gaps) <= STEADY_RATIO * Math.min(...gaps)
  if (!(needsSchedule ? isSteady : isBehind || isAhead)) return { skewMs: 0 }
  const run = { pings: before.pings + 1, lastedMs: before.lastedMs + gap }
  const isCertain = run.pings >= SKEWED_IN_ROW && (!needsSchedule || run.lastedMs >= USUAL_TTL_MS)
  return { skewMs: isCertain ? claimedMs - (statedMs ?? observedMs) : 0, run }
}
