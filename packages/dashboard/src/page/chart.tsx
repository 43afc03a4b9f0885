import type { MetricHistory } from '@cluster/interface'
import { bytes, dateTime } from './format.ts'

const WIDTH = 600
const HEIGHT = 140

/** A time series chart with one line per peer. The y-axis starts at zero. */
export const Chart = ({
  histories,
  nameOf,
  label,
}: {
  histories: readonly MetricHistory[]
  nameOf: (peer: string) => string
  label: string
}) => {
  const all = histories.flatMap(({ points }) => points)
  const times = all.map(([time]) => time)
  const [from, until] = [Math.min(...times), Math.max(...times)]
  const top = Math.max(...all.map(([, value]) => value), 1) * 1.1
  const x = (time: number) => ((time - from) / Math.max(1, until - from)) * WIDTH
  const y = (value: number) => HEIGHT - (value / top) * HEIGHT
  const lineOf = (points: MetricHistory['points']) =>
    points.map(([time, value]) => `${x(time).toFixed(1)},${y(value).toFixed(1)}`).join(' ')
  return (
    <figure class="chart">
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" role="img" aria-label={label}>
        {[0.25, 0.5, 0.75].map((part) => (
          <line key={part} class="grid" x1="0" x2={WIDTH} y1={part * HEIGHT} y2={part * HEIGHT} />
        ))}
        {histories.map(({ peer, points }, i) => (
          <polyline key={peer} class={`line line${i % 6}`} points={lineOf(points)} />
        ))}
      </svg>
      <div class="chart-times">
        <span>{dateTime(from)}</span>
        <span>{dateTime(until)}</span>
      </div>
      <figcaption>
        {histories.map(({ peer, points }, i) => (
          <span key={peer} class="legend">
            <i class={`swatch line${i % 6}`} />
            {nameOf(peer)} <b>{bytes(points.at(-1)?.[1] ?? 0)}</b>
          </span>
        ))}
      </figcaption>
    </figure>
  )
}
