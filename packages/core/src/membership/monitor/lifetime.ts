import { type Metric, millisOf } from '@cluster/interface'

/** The TTL of every metric in Go's default configuration. */
export const USUAL_TTL_MS = 30_000
/** A received metric stays valid for at most this multiple of the expected TTL, whatever its expiry time says. */
const TTL_FACTOR_MAX = 4
/**
 * The number of intervals between arrivals of a metric that are remembered. Their median is used, so that a single lost
 * metric does not matter.
 */
const GAPS = 3

/** The recent arrival times of one metric of a peer, in monotonic milliseconds. */
export interface Arrivals {
  readonly arrivedAt: number
  /** The intervals between the latest arrivals, newest first. */
  readonly gaps: readonly number[]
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
  /** The time until the metric says that it expires. */
  readonly claimedMs: number
  /** The TTL that the arrivals imply. */
  readonly observedMs: number
  readonly arrivals: Arrivals
}

/**
 * Computes how long a received metric stays valid. The sender sets the expiry by its own clock, which may be wrong, and
 * may use a different TTL than this peer. Trusting that expiry could make a live peer look dead, or a dead one alive
 * forever.
 *
 * The lifetime is therefore clamped. The lower bound is the longer of two TTLs: this peer's own, and the one implied by
 * how often the metric arrives (peers publish twice per TTL). The upper bound is a few times the lower bound.
 */
export function lifetimeOf({ metric, nowMs, arrivedAt, expectedMs, before }: Arrival): Lifetime {
  const claimedMs = millisOf(metric.expire) - nowMs
  const gaps = before === undefined ? [] : [arrivedAt - before.arrivedAt, ...before.gaps].slice(0, GAPS)
  const gap = [...gaps].sort((a, b) => a - b)[(gaps.length - 1) >> 1]
  // Cap the TTL inferred from arrival intervals until `GAPS` intervals are known: one long interval may just mean that
  // the sender was offline.
  const observedMax =
    gaps.length === GAPS ? Number.POSITIVE_INFINITY : TTL_FACTOR_MAX * Math.max(expectedMs, USUAL_TTL_MS)
  // If the metric's remaining lifetime is close to the expected TTL or the default TTL, use that TTL and ignore the
  // arrival intervals. In that case, long intervals only mean that the sender was offline, for example in a crash loop.
  const ordinary = [expectedMs, USUAL_TTL_MS].find((ttlMs) => Math.abs(claimedMs - ttlMs) <= ttlMs / 2)
  const observedMs = gap === undefined ? expectedMs : (ordinary ?? Math.min(2 * gap, observedMax))
  const longest = Math.max(expectedMs, observedMs, USUAL_TTL_MS)
  const lifetimeMs = Math.min(Math.max(claimedMs, expectedMs, observedMs), TTL_FACTOR_MAX * longest)
  return { lifetimeMs, claimedMs, observedMs, arrivals: { arrivedAt, gaps } }
}
