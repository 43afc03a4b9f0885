import type { ClusterOverview } from '@cluster/interface'
import type { ComponentChildren } from 'preact'
import { useContext } from 'preact/hooks'
import { bytes, number, span } from '../format.ts'
import { workOf } from '../health/peers.ts'
import { type Finding, type Verdict, verdictOf } from '../health/verdict.ts'
import { Activity } from './activity-panel.tsx'
import { Alerts } from './alerts.tsx'
import { usePinCount } from './changes.ts'
import { ActivityCharts, StorageChart } from './charts/charts.tsx'
import { Icon, Panel } from './components.tsx'
import { Message } from './message.tsx'
import { PeerTable, problemsFirst } from './peer-table.tsx'
import type { PinState } from './pin-source.ts'
import { to } from './route.ts'
import { IsCurrent } from './staleness.tsx'
import { texts } from './texts.ts'
import { Tolerance } from './tolerance.tsx'

const t = texts.overview
const SHOWN_FINDINGS = 5
const SHOWN_PEERS = 10

const ICONS = { ok: 'check', unknown: 'overview', warn: 'alert', bad: 'alert' } as const

const UNKNOWN: Verdict = { level: 'unknown', ...t.unknown, findings: [] }

const Health = ({ overview }: { overview: ClusterOverview }) => {
  const { level, title, detail, findings } = useContext(IsCurrent) ? verdictOf(overview, Date.now()) : UNKNOWN
  return (
    <section class={`health ${level}`}>
      <Icon name={ICONS[level]} />
      <div>
        <h2>
          <Message text={title} />
        </h2>
        {findings.length === 0 ? (
          <p>
            <Message text={detail} />
          </p>
        ) : (
          <FindingList findings={findings.slice(0, SHOWN_FINDINGS)} />
        )}
        {findings.length > SHOWN_FINDINGS && (
          <details>
            <summary>{texts.finding.more(findings.length - SHOWN_FINDINGS)}</summary>
            <FindingList findings={findings.slice(SHOWN_FINDINGS)} />
          </details>
        )}
      </div>
    </section>
  )
}

const FindingList = ({ findings }: { findings: readonly Finding[] }) => (
  <ol>
    {findings.map((finding) => (
      <FindingRow key={finding.title} {...finding} />
    ))}
  </ol>
)

const FindingRow = ({ level, title, fix, path, query }: Finding) => (
  <li class={level}>
    <b>
      <Message text={title} />
    </b>
    <span>
      <Message text={fix} />
    </span>
    {path && (
      <a href={to(path, query)} aria-label={`${texts.finding.show}: ${title}`}>
        {texts.finding.show}
      </a>
    )}
  </li>
)

const Stat = ({
  name,
  value,
  more,
  level = '',
  href,
}: {
  name: string
  value: string
  more: ComponentChildren
  level?: string
  href?: string
}) => (
  <div class={`stat ${level}`}>
    <dt>{href === undefined ? name : <a href={href}>{name}</a>}</dt>
    <dd>
      <b>{value}</b>
      <small>{more}</small>
    </dd>
  </div>
)

const ReplicaStat = ({
  labels,
  count,
  level,
  state,
}: {
  labels: { name: string; none: string; some: string }
  count: number | undefined
  level: string
  state: PinState
}) => (
  <Stat
    name={labels.name}
    value={count === undefined ? '–' : number(count)}
    more={count === undefined ? t.notCounted : count === 0 ? labels.none : labels.some}
    level={count ? level : ''}
    href={to(['pins'], { state })}
  />
)

const Stats = ({ overview }: { overview: ClusterOverview }) => {
  const { inProgress, failed, oldest } = workOf(overview)
  const pins = usePinCount(overview)
  const { replicas, peers, usableBytes, largestPinBytes } = overview
  const sum = (values: readonly (bigint | undefined)[]) =>
    values.reduce<bigint>((total, each) => total + (each ?? 0n), 0n)
  const isSplit = largestPinBytes !== undefined && largestPinBytes !== usableBytes
  const used = peers.some(({ usedBytes }) => usedBytes !== undefined)
  return (
    <dl class="stats">
      <Stat
        name={t.pins}
        value={pins === undefined ? '–' : number(pins)}
        more={texts.counts.peers(peers.length)}
        href={to(['pins'])}
      />
      <Stat
        name={t.inProgress}
        value={number(inProgress)}
        more={
          inProgress === 0 || oldest === undefined ? t.inProgressNone : t.inProgressOldest(span(Date.now() - oldest))
        }
        href={to(['pins'], { state: 'waiting' })}
      />
      <Stat
        name={t.failed}
        value={number(failed)}
        more={failed === 0 ? t.failedNone : t.failedDetail}
        level={failed > 0 ? 'warn' : ''}
        href={to(['pins'], { state: 'error' })}
      />
      <ReplicaStat labels={t.underReplicated} count={replicas?.underReplicated} level="warn" state="under-replicated" />
      <ReplicaStat labels={t.unavailable} count={replicas?.unavailable} level="bad" state="unavailable" />
      <Stat
        name={t.storage}
        value={used ? bytes(sum(peers.map(({ usedBytes }) => usedBytes))) : '–'}
        more={
          usableBytes === undefined
            ? t.usableUnknown
            : t.usable(bytes(usableBytes), isSplit ? bytes(largestPinBytes) : undefined)
        }
      />
    </dl>
  )
}

export const OverviewPage = ({ overview }: { overview: ClusterOverview }) => (
  <>
    <h1>{t.title}</h1>
    <Health overview={overview} />
    <p class="note">{overview.peers.every(({ refusesStrangers }) => refusesStrangers) ? t.isPrivate : t.isPublic}</p>
    <Stats overview={overview} />
    <Tolerance overview={overview} />
    <Panel
      title={t.peers}
      more={overview.peers.length > SHOWN_PEERS && <a href={to(['peers'])}>{texts.peers.all(overview.peers.length)}</a>}
    >
      <PeerTable
        overview={overview}
        shown={
          overview.peers.length > SHOWN_PEERS ? problemsFirst(overview.peers).slice(0, SHOWN_PEERS) : overview.peers
        }
      />
    </Panel>
    <div class="columns">
      <Alerts overview={overview} />
      <Activity />
    </div>
    <StorageChart peers={overview.peers} />
    <ActivityCharts peers={overview.peers} />
  </>
)
