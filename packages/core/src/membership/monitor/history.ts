import { type Metric, type MetricHistory, millisOf, type PeerId } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'
import { decodePing } from '../peers/index.ts'

/** When a time series reaches this many points, it drops every second point and halves its sampling rate. */
const POINTS_MAX = 512
/** The initial sampling interval. */
const FIRST_STEP_MS = 30_000
/** Maximum number of time series across all peers, to bound memory use. */
const SERIES_MAX = 1_000

type Point = readonly [time: number, value: number]

interface Series {
  readonly peer: PeerId
  readonly name: string
  stepMs: number
  points: Point[]
  /** The newest value, if it came too soon after the last of `points` to be kept. */
  latest?: Point | undefined
}

/** Keeps time series of numeric metrics. Their resolution decreases the longer the peer runs. */
export class MetricHistories {
  readonly #series = lru<Series>(SERIES_MAX)

  take(metric: Metric): void {
    if (metric.name !== 'ping') this.#record(metric)
    // The counter is part of the ping, because `health metrics` lists the same names as in Go.
    else this.#record({ ...metric, name: 'pins_completed', value: String(decodePing(metric.value).pinsCompleted) })
  }

  #record({ name, peer, value, valid, receivedAt }: Metric): void {
    const number = Number(value)
    if (!valid || value.trim() === '' || !Number.isFinite(number)) return
    const key = `${peer} ${name}`
    const series: Series = this.#series.peek(key) ?? { peer, name, stepMs: FIRST_STEP_MS, points: [] }
    const time = millisOf(receivedAt)
    const last = series.points.at(-1)
    if (last !== undefined && time < last[0] + series.stepMs) {
      if (time > last[0]) series.latest = [time, number]
      return
    }
    series.latest = undefined
    series.points.push([time, number])
    if (series.points.length >= POINTS_MAX) {
      series.points = series.points.filter((_, i) => i % 2 === 1)
      series.stepMs *= 2
    }
    this.#series.set(key, series)
  }

  /** Each member's time series for one metric, sorted by peer. */
  of(name: string, members: readonly PeerId[]): readonly MetricHistory[] {
    return [...members].sort().flatMap((peer) => {
      const series = this.#series.peek(`${peer} ${name}`)
      if (series === undefined) return []
      return [{ peer, points: series.latest === undefined ? series.points : [...series.points, series.latest] }]
    })
  }
}
