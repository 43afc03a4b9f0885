import { type Metric, millisOf } from '@cluster/interface'

/** The TTL of every metric in Go's default configuration. */
export const USUAL_TTL_MS = 30_000
/** A TTL is capped at this multiple of the expected one. */
const TTL_FACTOR_MAX = 4
/** Tolerated clock skew. Go peers tolerate the same, since metrics are sent twice per TTL. */
const TOLERATED_SKEW_MS = USUAL_TTL_MS / 2
/** Consecutive skewed metrics before the sender's clock counts as wrong. A single one may just have been delayed. */
const SKEWED_IN_ROW = 3
/** Use the median of this many arrival intervals, so that a single lost metric does not matter. */
const GAPS = 3

/** The recent arrival times of one metric of a peer, in monotonic milliseconds. */
export interface Arrivals {
  readonly arrivedAt: number
  /** The intervals between the latest arrivals, newest first. */
  readonly gaps: readonly number[]
  readonly skewedInRow: number
}

export interface Arrival {
  readonly metric: Metric
  /** Wall clock time, as in the metric itself. */
  readonly nowMs: number
  readonly arrivedAt: number
  /** The TTL that this peer uses for the metric of the same name. */
  readonly expectedMs: number
  readonly before: Arrivals | undefined
}

export interface Lifetime {
  readonly lifetimeMs: number
  /** The skew of the sender's clock; 0 unless it is certain. */
  readonly skewMs: number
  readonly arrivals: Arrivals
}

/**
 * Computes how long a metric stays valid. The sender sets the expiry by its own clock, which may be wrong, and peers
 * may use different intervals. So the lifetime is clamped: no shorter than this peer's own TTL or the TTL implied by
 * the arrival intervals, and at most a few times as long. Otherwise a live peer could look dead, or a dead one alive
 * forever. All peers send two metrics per TTL.
 */
export function lifetimeOf({ metric, nowMs, arrivedAt, expectedMs, before }: Arrival): Lifetime {
  const claimedMs = millisOf(metric.expire) - nowMs
  const gaps = before === undefined ? [] : [arrivedAt - before.arrivedAt, ...before.gaps].slice(0, GAPS)
  const gap = [...gaps].sort((a, b) => a - b)[(gaps.length - 1) >> 1]
  // A single long interval may just mean that the peer was offline.
  const observedMax =
    gaps.length === GAPS ? Number.POSITIVE_INFINITY : TTL_FACTOR_MAX * Math.max(expectedMs, USUAL_TTL_MS)
  // If the claimed TTL is a usual one, long intervals mean that the peer was offline, such as in a crash loop.
  const ordinary = [expectedMs, USUAL_TTL_MS].find((ttlMs) => Math.abs(claimedMs - ttlMs) <= ttlMs / 2)
  const observedMs = gap === undefined ? expectedMs : (ordinary ?? Math.min(2 * gap, observedMax))
  const longest = Math.max(expectedMs, observedMs, USUAL_TTL_MS)
  const shortest = Math.min(expectedMs, observedMs, USUAL_TTL_MS)
  const lifetimeMs = Math.min(Math.max(claimedMs, expectedMs, observedMs), TTL_FACTOR_MAX * longest)
  const isSkewed =
    gap !== undefined && (claimedMs < shortest - TOLERATED_SKEW_MS || claimedMs > longest + TOLERATED_SKEW_MS)
  const skewedInRow = isSkewed ? (before?.skewedInRow ?? 0) + 1 : 0
  return {
    lifetimeMs,
    skewMs: skewedInRow < SKEWED_IN_ROW ? 0 : claimedMs - observedMs,
    arrivals: { arrivedAt, gaps, skewedInRow },
  }
}
