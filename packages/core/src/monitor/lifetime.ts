import { type Metric, millisOf } from '@cluster/interface'

/** Time to live of every metric in Go's default configuration. */
export const USUAL_TTL_MS = 30_000
/** A time to live may be so many times as long as expected. */
const LONGEST = 4
/** Clocks may differ by so many milliseconds. Go peers tolerate the same: metrics are sent twice in their time to live. */
const TOLERATED_SKEW_MS = USUAL_TTL_MS / 2
/** After so many such metrics in a row the clock of the sender counts as wrong. A single one may have been delayed. */
const SKEWED_IN_ROW = 3
/** The middle one of so many gaps counts, so that a single lost metric does not matter. */
const GAPS = 3

/** When a metric of a peer has arrived until now. Monotonic milliseconds. */
export interface Rhythm {
  readonly arrivedAt: number
  /** The times between the latest arrivals, the newest first. */
  readonly gaps: readonly number[]
  readonly skewedInRow: number
}

export interface Arrival {
  readonly metric: Metric
  /** Wall clock time, as in the metric itself. */
  readonly nowMs: number
  readonly arrivedAt: number
  /** The time to live that this peer uses for metrics of the name. */
  readonly expectedMs: number
  readonly before: Rhythm | undefined
}

export interface Lifetime {
  readonly lifetimeMs: number
  /** How wrong the clock of the sender is; 0 unless that is certain. */
  readonly skewMs: number
  readonly rhythm: Rhythm
}

/**
 * How long a metric counts. The sender says when it expires, by its own clock, which may be wrong. And peers may use
 * other intervals. So the time has limits: it is not shorter than what this peer uses itself, or than what the gaps
 * between the metrics show, and at most a few times as long. Otherwise a living peer could look dead, or a dead one
 * alive for ever. All peers send two metrics in each time to live.
 */
export function lifetimeOf({ metric, nowMs, arrivedAt, expectedMs, before }: Arrival): Lifetime {
  const saidMs = millisOf(metric.expire) - nowMs
  const gaps = before === undefined ? [] : [arrivedAt - before.arrivedAt, ...before.gaps].slice(0, GAPS)
  const gap = [...gaps].sort((a, b) => a - b)[(gaps.length - 1) >> 1]
  // A single long gap may mean that the peer was away.
  const seenMax = gaps.length === GAPS ? Number.POSITIVE_INFINITY : LONGEST * Math.max(expectedMs, USUAL_TTL_MS)
  // If the time to live is an ordinary one, long gaps mean that the peer was away, for example after repeated crashes.
  const ordinary = [expectedMs, USUAL_TTL_MS].find((ttlMs) => Math.abs(saidMs - ttlMs) <= ttlMs / 2)
  const seenMs = gap === undefined ? expectedMs : (ordinary ?? Math.min(2 * gap, seenMax))
  const longest = Math.max(expectedMs, seenMs, USUAL_TTL_MS)
  const shortest = Math.min(expectedMs, seenMs, USUAL_TTL_MS)
  const lifetimeMs = Math.min(Math.max(saidMs, expectedMs, seenMs), LONGEST * longest)
  const isSkewed = gap !== undefined && (saidMs < shortest - TOLERATED_SKEW_MS || saidMs > longest + TOLERATED_SKEW_MS)
  const skewedInRow = isSkewed ? (before?.skewedInRow ?? 0) + 1 : 0
  return {
    lifetimeMs,
    skewMs: skewedInRow < SKEWED_IN_ROW ? 0 : saidMs - seenMs,
    rhythm: { arrivedAt, gaps, skewedInRow },
  }
}
