import type { MetricHistory, PeerOverview } from '@cluster/interface'
import { bytes, peerNameIn, span } from '../../format.ts'
import { Empty, Panel } from '../components.tsx'
import { fullIn } from '../forecast.ts'
import { Pending } from '../pending.tsx'
import { usePolled } from '../poll.ts'
import { server } from '../server.ts'
import { Chart } from './chart.tsx'
import { type Points, perMinute, totalOf } from './series.ts'

const t = {
  storage: 'Free space over time',
  storageUnit: 'Free space',
  noData: 'Not enough data yet. Recording began when the peer that serves this dashboard started.',
  fullIn: (when: string) => `full in ${when}`,
  full: (name: string, when: string) => `At this rate, ${name} will be full in ${when}.`,
  notFull: 'At this rate, the space lasts for more than a year.',
  noForecast: 'A forecast needs ten minutes of data.',
  fullest: (shown: number, all: number) => `Showing the ${shown} of ${all} peers that will be full first.`,
  throughput: { title: 'Pin throughput', unit: 'Replicas pinned per minute', line: 'Per minute' },
  queue: { title: 'Queue length', unit: 'Replicas waiting', line: 'Queued' },
} as const

const YEAR_MS = 31_536_000_000
const LINES_MAX = 6

interface Props {
  readonly peers: readonly PeerOverview[]
  /** Shows only this peer. */
  readonly only?: string
}

function useHistories(metric: string, { peers, only }: Props) {
  const { value, error } = usePolled(
    // The response covers all peers, and has up to 12 kB for each.
    (signal) => server.metricHistory(metric, { signal }),
    peers.length > 10 ? 60_000 : 10_000,
  )
  const histories: readonly MetricHistory[] = value?.filter(({ peer }) => only === undefined || peer === only) ?? []
  return { histories, placeholder: value === undefined ? <Pending error={error} /> : <Empty>{t.noData}</Empty> }
}

export const StorageChart = (props: Props) => {
  const { histories, placeholder } = useHistories('freespace', props)
  const now = Date.now()
  const all = histories.map((history) => {
    const left = fullIn([history], now)
    const isFilling = left !== undefined && left <= YEAR_MS
    return {
      name: peerNameIn(props, history.peer),
      points: history.points,
      hasForecast: left !== undefined,
      left: isFilling ? left : YEAR_MS,
      free: history.points.at(-1)?.[1] ?? 0,
      ...(isFilling && { zeroAt: now + left, note: t.fullIn(span(left)) }),
    }
  })
  const fullest = all.toSorted((a, b) => a.left - b.left || a.free - b.free).slice(0, LINES_MAX)
  if (!fullest.some(({ points }) => points.length > 1)) return <Panel title={t.storage}>{placeholder}</Panel>
  // Sort by name, so that the colours stay put when the forecasts change.
  const lines = fullest.toSorted((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
  const first = fullest.find(({ left }) => left < YEAR_MS)
  const otherwise = all.some(({ hasForecast }) => hasForecast) ? t.notFull : t.noForecast
  return (
    <Panel title={t.storage}>
      <Chart lines={lines} label={t.storage} unit={t.storageUnit} format={bytes} />
      <p class="note">
        {first === undefined ? otherwise : t.full(first.name, span(first.left))}{' '}
        {all.length > LINES_MAX && t.fullest(LINES_MAX, all.length)}
      </p>
    </Panel>
  )
}

const amount = (value: number): string =>
  value.toLocaleString('en', { notation: value < 100_000 ? 'standard' : 'compact', maximumFractionDigits: 1 })

const TotalChart = (
  props: Props & { metric: string; words: Record<keyof typeof t.queue, string>; of: (points: Points) => Points },
) => {
  const { title, unit, line } = props.words
  const { histories, placeholder } = useHistories(props.metric, props)
  const points = totalOf(histories.map((history) => props.of(history.points)))
  return (
    <Panel title={title}>
      {points.length < 2 ? (
        placeholder
      ) : (
        <Chart lines={[{ name: line, points }]} label={title} unit={unit} format={amount} />
      )}
    </Panel>
  )
}

/** The pin throughput and the queue length, summed over the peers. */
export const ActivityCharts = (props: Props) => (
  <div class="columns">
    <TotalChart {...props} metric="pins_completed" words={t.throughput} of={perMinute} />
    <TotalChart {...props} metric="pinqueue" words={t.queue} of={(points) => points} />
  </div>
)
