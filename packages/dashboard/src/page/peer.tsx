import { type ClusterOverview, millisOf, type PeerOverview } from '@cluster/interface'
import { useState } from 'preact/hooks'
import { Chart } from './chart.tsx'
import { Badge, Empty, Icon, Panel } from './components.tsx'
import { ActionButton, CopyButton } from './controls.tsx'
import { Drain, Removal } from './drain.tsx'
import { isCrdt } from './findings.ts'
import { ago, dateTime, number, peerName } from './format.ts'
import { PeerCheckPanel } from './peer-check.tsx'
import { PeerSettings } from './peer-settings.tsx'
import { RoleBadge, SpaceBar } from './peer-table.tsx'
import { usePolled } from './poll.ts'
import { to } from './route.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.peerPage

const Log = ({ peer }: { peer: string }) => {
  // The request fails for unreachable peers and for peers running an older release. No log is shown for them.
  const { value } = usePolled((signal) => server.peerLog(peer, { signal }).catch(() => []), 5_000, peer)
  if (value === undefined || value.length === 0) return <Empty>{value === undefined ? texts.loading : t.noLog}</Empty>
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users can only scroll a focusable element.
    <section class="log" tabIndex={0} aria-label={t.logTail}>
      {value.toReversed().join('\n')}
    </section>
  )
}

/** Formats a metric value. JSON values are meant for programs and are hidden. */
const metricText = (value: string): string =>
  /^\d+$/.test(value) ? number(Number(value)) : value.startsWith('{') ? '' : value

/** The latest value of each metric that the peer publishes. */
const Metrics = ({ peer }: { peer: string }) => {
  const { value } = usePolled(
    async (signal) => {
      const names = await server.metricNames({ signal })
      const lists = await Promise.all(names.map((name) => server.metrics(name, { signal })))
      return lists.flat().filter((metric) => metric.peer === peer)
    },
    15_000,
    peer,
  )
  if (value === undefined || value.length === 0)
    return <Empty>{value === undefined ? texts.loading : t.noMetrics}</Empty>
  return (
    <dl class="facts">
      {value.map(({ name, value: text, receivedAt }) => (
        <>
          <dt key={name}>{name}</dt>
          <dd>
            <span class="mono">{metricText(text)}</span> <small>{ago(millisOf(receivedAt))}</small>
          </dd>
        </>
      ))}
    </dl>
  )
}

const State = (peer: PeerOverview) => (
  <Panel title={t.status} more={<RoleBadge {...peer} />}>
    <dl class="facts">
      <dt>{texts.peer.version}</dt>
      <dd>{peer.version || '–'}</dd>
      {peer.work && (
        <>
          <dt>{t.queued}</dt>
          <dd>{number(peer.work.queued)}</dd>
          <dt>{t.pinning}</dt>
          <dd>{number(peer.work.pinning)}</dd>
          <dt>{t.failed}</dt>
          <dd>{peer.work.failed === 0 ? '0' : <Badge level="warn">{number(peer.work.failed)}</Badge>}</dd>
        </>
      )}
      {peer.status?.sync && (
        <>
          <dt>{t.dag}</dt>
          <dd>{t.dagSize(peer.status.sync.heads, number(peer.status.sync.height))}</dd>
        </>
      )}
      {peer.status && !peer.status.sync && (
        <>
          <dt>{t.log}</dt>
          <dd>{t.entries(number(peer.status.appliedIndex), number(peer.status.commitIndex))}</dd>
        </>
      )}
      {peer.usedBytes !== undefined && peer.freeBytes !== undefined && (
        <>
          <dt>{texts.peer.space}</dt>
          <dd>
            <SpaceBar used={peer.usedBytes} free={peer.freeBytes} />
          </dd>
        </>
      )}
    </dl>
  </Panel>
)

/** The details that only the peer itself can report. */
const Details = ({ peer }: { peer: string }) => {
  const { value: infos } = usePolled((signal) => Array.fromAsync(server.peers({ signal })), 20_000)
  const addresses = infos?.find(({ id }) => id === peer)?.addresses ?? []
  return (
    <>
      <Panel title={t.addresses}>
        {addresses.length === 0 ? (
          <Empty>{texts.loading}</Empty>
        ) : (
          <ul class="addresses mono">
            {addresses.map((address) => (
              <li key={address}>{address}</li>
            ))}
          </ul>
        )}
      </Panel>
      <PeerSettings peer={peer} />
      <Panel title={t.logTail}>
        <Log peer={peer} />
      </Panel>
    </>
  )
}

export const PeerPage = ({ peer, overview }: { peer: string; overview: ClusterOverview }) => {
  const found = overview.peers.find((each) => each.peer === peer)
  const [open, setOpen] = useState<'drain' | 'removal' | undefined>(undefined)
  const { value: adminStates, refresh } = usePolled((signal) => Array.fromAsync(server.adminStates({ signal })), 10_000)
  const {
    isDrained = false,
    isLeaving = false,
    maintenanceUntil,
  } = adminStates?.find((each) => each.peer === peer) ?? {}
  const { value: histories = [] } = usePolled((signal) => server.metricHistory('freespace', { signal }), 30_000)
  const own = histories.filter((history) => history.peer === peer && history.points.length > 1)
  const back = (
    <a class="back" href={to(['peers'])}>
      <Icon name="back" />
      {texts.nav.peers}
    </a>
  )
  const name = peerName(peer, found?.peername ?? '')
  const isUnreachable = (found?.error ?? '') !== ''
  const close = () => {
    setOpen(undefined)
    refresh()
  }
  return (
    <>
      {back}
      <div class="heading">
        <div class="what">
          <h1>{name}</h1>
          <span class="mono">
            {peer} <CopyButton text={peer} name={t.copyId} />
          </span>
        </div>
        {found && (
          <div class="actions">
            <a class="button" href={to(['pins'], { peer })}>
              {t.pins}
            </a>
            {isDrained && (
              <ActionButton run={() => server.peerUndrain(peer).then(refresh)}>
                {isLeaving ? t.cancelRemoval : t.undrain}
              </ActionButton>
            )}
            {!isLeaving && (
              <button type="button" class="button" onClick={() => setOpen('drain')}>
                {t.drain}
              </button>
            )}
            {!isCrdt(overview) && (
              <button type="button" class="button danger" onClick={() => setOpen('removal')}>
                {t.remove}
              </button>
            )}
          </div>
        )}
      </div>
      {found === undefined ? (
        <p class="banner">{t.notMember}</p>
      ) : (
        <>
          {isDrained && <p class="banner">{isLeaving ? t.isLeaving : t.isDrained}</p>}
          {maintenanceUntil !== undefined && <p class="banner calm">{t.inMaintenance(dateTime(maintenanceUntil))}</p>}
          {found.state === 'full' && <p class="banner">{t.isFull}</p>}
          {isUnreachable && found.state !== 'maintenance' && (
            <p class="banner">
              {t.unreachable(found.error)}. {texts.finding.peerUnreachableFix}
            </p>
          )}
          {found.ipfsError !== '' && <p class="banner">{t.ipfs(found.ipfsError)}</p>}
          <div class="columns">
            {isUnreachable || <State {...found} />}
            <Panel title={texts.overview.storageOverTime}>
              {own.length === 0 ? (
                <Empty>{texts.overview.storageNoData}</Empty>
              ) : (
                <Chart histories={own} nameOf={() => name} label={texts.overview.storageOverTime} />
              )}
            </Panel>
          </div>
          <PeerCheckPanel peer={peer} overview={overview} />
          {isUnreachable || <Details peer={peer} />}
          <Panel title={t.metrics}>
            <Metrics peer={peer} />
          </Panel>
        </>
      )}
      {open === 'drain' && <Drain peer={peer} name={name} onClose={close} />}
      {open === 'removal' && <Removal peer={peer} name={name} isUnreachable={isUnreachable} onClose={close} />}
    </>
  )
}
