import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type Points, ticksUpTo, timesOf, valueAt } from './series.ts'

export interface Line {
  readonly name: string
  readonly points: Points
  /** Where the line is expected to reach zero. It is continued with dashes towards that time. */
  readonly zeroAt?: number | undefined
  /** Shown in the legend. */
  readonly note?: string | undefined
}

const HEIGHT = 190
const [LEFT, RIGHT, TOP, BOTTOM] = [60, 8, 26, 24]
/** How far a forecast is drawn, relative to the recorded time span. */
const FORECAST = 0.3
const TIME_LABEL_WIDTH = 160
const KEYS: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowDown: -1,
  ArrowRight: 1,
  ArrowUp: 1,
  PageDown: -10,
  PageUp: 10,
  Home: Number.NEGATIVE_INFINITY,
  End: Number.POSITIVE_INFINITY,
}

const timeText = (time: number, spanMs: number): string =>
  new Date(time).toLocaleString('en-GB', {
    ...(spanMs > 86_400_000 && { day: 'numeric', month: 'short' }),
    hour: '2-digit',
    minute: '2-digit',
    ...(spanMs < 600_000 && { second: '2-digit' }),
  })

/** The chart is drawn in pixels, since scaling it would also scale its labels. */
function useWidth() {
  const element = useRef<HTMLDivElement>(null)
  const [width, setWidth] = useState(300)
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => entry && setWidth(entry.contentRect.width))
    if (element.current !== null) observer.observe(element.current)
    return () => observer.disconnect()
  }, [])
  return { element, width }
}

/** Up to six time series. The pointer or the arrow keys select a time, whose values the legend then shows. */
export const Chart = (props: {
  lines: readonly Line[]
  label: string
  unit: string
  format: (n: number) => string
}) => {
  const { lines, label, unit, format } = props
  const { element, width } = useWidth()
  const [selected, select] = useState<number | undefined>(undefined)
  const times = timesOf(lines.map(({ points }) => points))
  const now = times.at(-1) ?? 0
  const from = Math.min(now, ...lines.map(({ points }) => points[0]?.[0] ?? now))
  const hasForecast = lines.some(({ zeroAt }) => zeroAt !== undefined)
  const spanMs = Math.max(1, now - from) * (hasForecast ? 1 + FORECAST : 1)
  const ticks = ticksUpTo(Math.max(...lines.flatMap(({ points }) => points.map(([, value]) => value))))
  const [right, bottom] = [width - RIGHT, HEIGHT - BOTTOM]
  const x = (time: number) => LEFT + ((time - from) / spanMs) * (right - LEFT)
  const y = (value: number) => bottom - (value / (ticks.at(-1) ?? 1)) * (bottom - TOP)
  const path = (points: Points) =>
    points.map(([time, value]) => `${x(time).toFixed(1)},${y(value).toFixed(1)}`).join(' ')
  const forecastOf = ({ points, zeroAt }: Line): Points => {
    const last = points.at(-1)
    if (last === undefined || zeroAt === undefined || zeroAt <= last[0]) return []
    const end = Math.min(zeroAt, from + spanMs)
    return [last, [end, (last[1] * (zeroAt - end)) / (zeroAt - last[0])]]
  }

  const nearest = (to: number) => times.reduce((a, b) => (Math.abs(b - to) < Math.abs(a - to) ? b : a), now)
  const at = nearest(selected ?? now)
  const point = (event: PointerEvent & { currentTarget: HTMLElement }) =>
    select(from + ((event.clientX - event.currentTarget.getBoundingClientRect().left - LEFT) / (right - LEFT)) * spanMs)
  const press = (event: KeyboardEvent) => {
    const step = KEYS[event.key]
    if (step === undefined) return
    event.preventDefault()
    select(times[Math.max(0, Math.min(times.length - 1, times.indexOf(at) + step))])
  }
  const textOf = ({ points }: Line) => {
    const value = valueAt(points, at)
    return value === undefined ? '–' : format(value)
  }
  const labels = Math.max(1, Math.floor((right - LEFT) / TIME_LABEL_WIDTH))
  return (
    <figure class="chart">
      <div
        ref={element}
        role="slider"
        tabIndex={0}
        aria-label={label}
        aria-valuemin={0}
        aria-valuemax={times.length - 1}
        aria-valuenow={times.indexOf(at)}
        aria-valuetext={[timeText(at, spanMs), ...lines.map((line) => `${line.name} ${textOf(line)}`)].join(', ')}
        onPointerDown={point}
        onPointerMove={point}
        // A finger leaves as soon as it is lifted, which is when the values are read.
        onPointerLeave={({ pointerType }) => pointerType === 'mouse' && select(undefined)}
        onBlur={() => select(undefined)}
        onKeyDown={press}
      >
        <svg height={HEIGHT} aria-hidden="true">
          <text y="12">{unit}</text>
          {ticks.map((tick) => (
            <g key={tick}>
              <line class="grid" x1={LEFT} x2={right} y1={y(tick)} y2={y(tick)} />
              <text x={LEFT - 8} y={y(tick) + 4} text-anchor="end">
                {format(tick)}
              </text>
            </g>
          ))}
          {Array.from({ length: labels + 1 }, (_, i) => from + (spanMs * i) / labels).map((time, i) => (
            <text key={time} x={x(time)} y={HEIGHT - 5} text-anchor={i === 0 ? 'start' : i < labels ? 'middle' : 'end'}>
              {timeText(time, spanMs)}
            </text>
          ))}
          {selected !== undefined && <line class="cursor" x1={x(at)} x2={x(at)} y1={TOP} y2={bottom} />}
          {lines.map((line, i) => {
            const value = valueAt(line.points, at)
            return (
              <g key={line.name} class={`line line${i}`}>
                <polyline points={path(line.points)} />
                <polyline points={path(forecastOf(line))} stroke-dasharray="4 5" />
                {value !== undefined && <circle cx={x(at)} cy={y(value)} r="3" />}
              </g>
            )
          })}
        </svg>
      </div>
      <figcaption>
        <time>{timeText(at, spanMs)}</time>
        {lines.map((line, i) => (
          <span key={line.name}>
            <i class={`swatch line${i}`} />
            {line.name} <b>{textOf(line)}</b> {line.note && <small>{line.note}</small>}
          </span>
        ))}
      </figcaption>
    </figure>
  )
}
