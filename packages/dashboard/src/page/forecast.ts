import type { MetricHistory } from '@cluster/interface'

/** The shortest history that allows a forecast. */
const LEAST_MS = 600_000
const LEAST_POINTS = 5

/**
 * Milliseconds until the first peer has no space left, if its free space goes on to change as it did. Infinite if it does not
 * shrink. Undefined while too little is known.
 */
export function fullIn(histories: readonly MetricHistory[], now: number): number | undefined {
  const times = histories.flatMap(({ points }) => {
    const [first, last] = [points[0], points.at(-1)]
    if (first === undefined || last === undefined) return []
    if (points.length < LEAST_POINTS || last[0] - first[0] < LEAST_MS) return []
    const slope = slopeOf(points)
    return [slope >= 0 ? Number.POSITIVE_INFINITY : Math.max(0, last[1] / -slope - (now - last[0]))]
  })
  return times.length === 0 ? undefined : Math.min(...times)
}

/** The slope of the straight line that is closest to all points. */
function slopeOf(points: MetricHistory['points']): number {
  const mean = (of: (point: readonly [number, number]) => number) =>
    points.reduce((sum, point) => sum + of(point), 0) / points.length
  const [time, value] = [mean(([x]) => x), mean(([, y]) => y)]
  const spread = points.reduce((sum, [x]) => sum + (x - time) ** 2, 0)
  return points.reduce((sum, [x, y]) => sum + (x - time) * (y - value), 0) / spread
}
