import type { ClusterOverview } from '@cluster/interface'
import type { ComponentChildren } from 'preact'
import { Alerts } from './alerts.tsx'
import { changes, timeOf } from './changes.ts'
import { Chart } from './chart.tsx'
import { type Finding, findingsOf, workOf } from './findings.ts'
import { fullIn } from './forecast.ts'
import { ago, bytes, number, peerName, short, span } from './format.ts'
import { Badge, Empty, Icon, Panel } from './parts.tsx'
import { PeerTable } from './peer-table.tsx'
import type { PinState } from './pin-source.ts'
import { usePolled } from './poll.ts'
import { to } from './route.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.overview
const YEAR_MS = 31_536_000_000
const SHOWN_CHANGES = 10

function wellText(overview: ClusterOverview): string {
  const { making } = workOf(overview)
  const answering = overview.peers.filter(({ error }) => error === '').length
  const inMaintenance = overview.peers.filter(({ state }) => state === 'maintenance').length
  const text = making > 0 ? t.busy(making) : t.wellMore(answering)
  return inMaintenance === 0 ? text : `${text} ${t.inMaintenance(inMaintenance)}`
}

const Health = ({ overview }: { overview: ClusterOverview }) => {
  const findings = findingsOf(overview, Date.now())
  // Without a count, the absence of findings says nothing about the pins.
  if (findings.length === 0 && overview.replicas === undefined)
    return (
      <section class="health unknown">
        <Icon name="overview" />
        <div>
          <h2>{t.counting}</h2>
          <p>{t.countingMore}</p>
        </div>
      </section>
    )
  if (findings.length === 0)
    return (
      <section class="health ok">
        <Icon name="check" />
        <div>
          <h2>{t.well}</h2>
          <p>{wellText(overview)}</p>
        </div>
      </section>
    )
  return (
    <section class={`health ${findings[0]?.level}`}>
      <Icon name="alert" />
      <div>
        <h2>{t.attention(findings.length)}</h2>
        <ol>
          {findings.map((finding) => (
            <FindingRow key={finding.title} {...finding} />
          ))}
        </ol>
      </div>
    </section>
  )
}

const FindingRow = ({ title, fix, path, query }: Finding) => (
  <li>
    <b>{title}</b>
    <span>{fix}</span>
    {path && (
      <a href={to(path, query)} aria-label={`${texts.finding.show}: ${title}`}>
        {texts.finding.show}
      </a>
    )}
  </li>
)

const Figure = ({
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
  <div class={`figure ${level}`}>
    <dt>{href === undefined ? name : <a href={href}>{name}</a>}</dt>
    <dd>
      <b>{value}</b>
      <small>{more}</small>
    </dd>
  </div>
)

const ReplicaFigure = ({
  words,
  count,
  level,
  state,
}: {
  words: { name: string; none: string; some: string }
  count: number | undefined
  level: string
  state: PinState
}) => (
  <Figure
    name={words.name}
    value={count === undefined ? '–' : number(count)}
    more={count === undefined ? t.notCounted : count === 0 ? words.none : words.some}
    level={count ? level : ''}
    href={to(['pins'], { state })}
  />
)

const Figures = ({ overview }: { overview: ClusterOverview }) => {
  const { making, failed, oldest } = workOf(overview)
  const { pins, replicas, peers } = overview
  const sum = (values: readonly (bigint | undefined)[]) =>
    values.reduce<bigint>((total, each) => total + (each ?? 0n), 0n)
  const used = peers.some(({ usedBytes }) => usedBytes !== undefined)
  return (
    <dl class="figures">
      <Figure name={t.pins} value={number(pins)} more={texts.counts.peers(peers.length)} href={to(['pins'])} />
      <Figure
        name={t.making}
        value={number(making)}
        more={making === 0 || oldest === undefined ? t.makingNone : t.makingOldest(span(Date.now() - oldest))}
        href={to(['pins'], { state: 'waiting' })}
      />
      <Figure
        name={t.failed}
        value={number(failed)}
        more={failed === 0 ? t.failedNone : t.failedMore}
        level={failed > 0 ? 'warn' : ''}
        href={to(['pins'], { state: 'error' })}
      />
      <ReplicaFigure
        words={t.underReplicated}
        count={replicas?.underReplicated}
        level="warn"
        state="under-replicated"
      />
      <ReplicaFigure words={t.unavailable} count={replicas?.unavailable} level="bad" state="unavailable" />
      <Figure
        name={t.storage}
        value={used ? bytes(sum(peers.map(({ usedBytes }) => usedBytes))) : '–'}
        more={used ? t.storageMore(bytes(sum(peers.map(({ freeBytes }) => freeBytes)))) : t.unknown}
      />
    </dl>
  )
}

const Storage = ({ overview }: { overview: ClusterOverview }) => {
  const { value: told = [] } = usePolled((signal) => server.metricHistory('freespace', { signal }), 30_000)
  // In the order of the table above.
  const placeOf = (peer: string) => overview.peers.findIndex((each) => each.peer === peer)
  const value = told.toSorted((a, b) => placeOf(a.peer) - placeOf(b.peer))
  const nameOf = (peer: string) => peerName(peer, overview.peers[placeOf(peer)]?.peername ?? '')
  const left = fullIn(value, Date.now())
  const isDrawable = value.some(({ points }) => points.length > 1)
  return (
    <Panel title={t.storageOverTime}>
      {isDrawable ? (
        <Chart histories={value} nameOf={nameOf} label={t.storageOverTime} />
      ) : (
        <Empty>{t.storageSoon}</Empty>
      )}
      {left !== undefined && <p class="note">{left > YEAR_MS ? t.notFull : t.full(span(left))}</p>}
    </Panel>
  )
}

const Changes = () => (
  <Panel title={t.now}>
    {changes.value.length === 0 ? (
      <Empty>{t.nothingNow}</Empty>
    ) : (
      <ul class="feed">
        {changes.value.slice(0, SHOWN_CHANGES).map((seen) => {
          const { change } = seen
          const time = timeOf(seen)
          const cid = change.type === 'pin' ? change.pin.cid : change.type === 'unpin' ? change.cid : undefined
          return (
            <li key={`${change.index} ${cid}`}>
              {cid === undefined ? (
                texts.change.replaced
              ) : (
                <>
                  <Badge level={change.type === 'pin' ? 'ok' : 'none'}>{texts.change[change.type]}</Badge>
                  <a href={to(['pins', cid])}>{(change.type === 'pin' && change.pin.name) || short(cid, 12, 8)}</a>
                </>
              )}
              <time>{time === undefined ? '' : ago(time)}</time>
            </li>
          )
        })}
      </ul>
    )}
  </Panel>
)

export const OverviewPage = ({ overview }: { overview: ClusterOverview }) => (
  <>
    <h1>{t.title}</h1>
    <Health overview={overview} />
    <Figures overview={overview} />
    <Panel title={t.peers}>
      <PeerTable {...overview} />
    </Panel>
    <div class="columns">
      <div class="column">
        <Storage overview={overview} />
        <Alerts overview={overview} />
      </div>
      <Changes />
    </div>
  </>
)
