import type { Metric } from '@cluster/interface'
import { array, type Codec, field, struct, uint } from '@cluster/msgpack'
import { metricCodec } from '@cluster/rpc'

/** A metric that does not come directly from its peer, or not at once. */
export interface AgedMetric {
  readonly metric: Metric
  /** How long ago the metric was published. Unlike its expiry time, this does not depend on anyone's wall clock. */
  readonly ageMs: number
}

/** A part of a peer's table of metrics, in which each stored metric takes the next position. */
export interface MetricTable {
  /** The last position in the whole table. It is at least 1. */
  readonly position: number
  readonly metrics: readonly AgedMetric[]
}

export interface MetricWatch {
  /** The position up to which the caller has read the table, or 0. */
  readonly after: number
  readonly waitMs: number
}

export const agedMetrics: Codec<readonly AgedMetric[]> = array(
  struct('ugorji', { metric: field('m', metricCodec), ageMs: field('a', uint()) }),
)
export const metricTable: Codec<MetricTable> = struct('ugorji', {
  position: field('p', uint()),
  metrics: field('m', agedMetrics),
})
export const metricWatch: Codec<MetricWatch> = struct('ugorji', {
  after: field('p', uint()),
  waitMs: field('w', uint()),
})
