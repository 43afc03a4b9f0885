import { type Metric, type MetricHistory, millisOf, type PeerId } from '@cluster/interface'

/** When there are so many points, every second one is dropped, and from then on half as many are taken. */
const POINTS_MAX = 512
/** The first points are so many milliseconds apart. */
const FIRST_STEP_MS = 30_000
/** Series of all peers together, so that they cannot fill the memory. */
const SERIES_MAX = 1_000

type Point = readonly [time: number, value: number]

interface Series {
  readonly peer: PeerId
  readonly name: string
  stepMs: number
  points: Point[]
}

/** Remembers the history of numeric metrics. The longer the peer runs, the further the points are apart. */
export class MetricHistories {
  readonly #series = new Map<string, Series>()

  take({ name, peer, value, valid, receivedAt }: Metric): void {
    const number = Number(value)
    if (!valid || value.trim() === '' || !Number.isFinite(number)) return
    const key = `${peer} ${name}`
    const series = this.#series.get(key) ?? { peer, name, stepMs: FIRST_STEP_MS, points: [] }
    const time = millisOf(receivedAt)
    const last = series.points.at(-1)
    if (last !== undefined && time < last[0] + series.stepMs) return
    series.points.push([time, number])
    if (series.points.length >= POINTS_MAX) {
      series.points = series.points.filter((_, i) => i % 2 === 1)
      series.stepMs *= 2
    }
    // Moves the series to the end of the map. So the first series belongs to the peer that has been silent for longest.
    this.#series.delete(key)
    this.#series.set(key, series)
    const [first = key] = this.#series.keys()
    if (this.#series.size > SERIES_MAX) this.#series.delete(first)
  }

  /** The histories of one metric of the members, sorted by peer. */
  of(name: string, members: readonly PeerId[]): readonly MetricHistory[] {
    return [...members].sort().flatMap((peer) => {
      const series = this.#series.get(`${peer} ${name}`)
      return series === undefined ? [] : [{ peer, points: series.points }]
    })
  }
}
