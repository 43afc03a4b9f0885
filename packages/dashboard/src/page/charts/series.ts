import type { MetricHistory } from '@cluster/interface'

export type Points = MetricHistory['points']

/** Peers report at different moments, so a series still counts this long before its start and after its end. */
const SKEW_MS = 60_000

/** The first value at or after `time`, or else the last one. Undefined outside the series. */
export function valueAt(points: Points, time: number): number | undefined {
  const [first, last] = [points[0], points.at(-1)]
  if (first === undefined || last === undefined || time < first[0] - SKEW_MS || time > last[0] + SKEW_MS)
    return undefined
  let [low, high] = [0, points.length - 1]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((points[middle]?.[0] ?? 0) < time) low = middle + 1
    else high = middle
  }
  return points[low]?.[1]
}

/** The increase of a counter per minute, in the interval before each point. The first point has that of the second. */
export const perMinute = (points: Points): Points =>
  points.flatMap(([time], i) => {
    const [from, to] = i === 0 ? points : points.slice(i - 1, i + 1)
    if (from === undefined || to === undefined || to[0] <= from[0]) return []
    // A counter that drops was reset by a restart.
    return [[time, ((to[1] < from[1] ? to[1] : to[1] - from[1]) * 60_000) / (to[0] - from[0])] as const]
  })

/** The times of the longest series, continued by those of the series that ends last. */
export function timesOf(all: readonly Points[]): readonly number[] {
  const best = (score: (points: Points) => number) => all.toSorted((a, b) => score(b) - score(a))[0] ?? []
  const times = best(({ length }) => length).map(([time]) => time)
  const later = best((points) => points.at(-1)?.[0] ?? 0).map(([time]) => time)
  return [...times, ...later.filter((time) => time > (times.at(-1) ?? 0))]
}

export const totalOf = (all: readonly Points[]): Points =>
  timesOf(all).map((time) => [time, all.reduce((sum, points) => sum + (valueAt(points, time) ?? 0), 0)])

/** Round whole numbers for an axis, from zero to at least `max`. */
export function ticksUpTo(max: number): readonly number[] {
  const rough = Math.max(1, max / 4)
  const power = 10 ** Math.floor(Math.log10(rough))
  const step = power * ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10)
  return Array.from({ length: Math.max(1, Math.ceil(max / step)) + 1 }, (_, i) => i * step)
}
