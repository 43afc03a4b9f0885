import type { MetricHistory } from '@cluster/interface'

/** Minimum time span of free-space measurements that is needed for a forecast. */
const MIN_SPAN_MS = 600_000
const MIN_POINTS = 5

/**
 * Milliseconds until the first peer runs out of space, by linear extrapolation. Infinity if free space is not
 * shrinking, and undefined if there is too little data.
 */
export function fullIn(histories: readonly MetricHistory[], now: number): number | undefined {
  const times = histories.flatMap(({ points }) => {
    const [first, last] = [points[0], points.at(-1)]
    if (first === undefined || last === undefined) return []
    if (points.length < MIN_POINTS || last[0] - first[0] < MIN_SPAN_MS) return []
    const slope = slopeOf(points)
    return [slope >= 0 ? Number.POSITIVE_INFINITY : Math.max(0, last[1] / -slope - (now - last[0]))]
  })
  return times.length === 0 ? undefined : Math.min(...times)
}

/** The slope of the least-squares regression line. */
function slopeOf(points: MetricHistory['points']): number {
  const mean = (of: (point: readonly [number, number]) => number) =>
    points.reduce((sum, point) => sum + of(point), 0) / points.length
  const [time, value] = [mean(([x]) => x), mean(([, y]) => y)]
  const spread = points.reduce((sum, [x]) => sum + (x - time) ** 2, 0)
  return points.reduce((sum, [x, y]) => sum + (x - time) * (y - value), 0) / spread
}
