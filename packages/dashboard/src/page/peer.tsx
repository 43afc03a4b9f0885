import { type ClusterOverview, isRecord, millisOf, type PeerInfo, type PeerOverview, PinType } from '@cluster/interface'
import { useContext, useState } from 'preact/hooks'
import { ago, dateTime, number, peerName } from '../format.ts'
import { isCrdt } from '../health/peers.ts'
import { ActivityCharts, StorageChart } from './charts/charts.tsx'
import { Badge, Empty, Icon, Panel } from './components.tsx'
import { ActionButton, CopyButton, Field } from './controls.tsx'
import { Drain, Removal } from './drain.tsx'
import { ErrorMessage } from './error-message.tsx'
import { FormDialog, textIn } from './form-dialog.tsx'
import { Message } from './message.tsx'
import { AUTOMATIC_MAX, PeerCheckPanel, StopCheck } from './peer-check.tsx'
import { PeerSettings } from './peer-settings.tsx'
import { RoleBadge, SpaceBar, StateBadge } from './peer-table.tsx'
import { Pending } from './pending.tsx'
import { useFollowed, usePolled } from './poll.ts'
import { to } from './route.ts'
import { longRunningClient, server } from './server.ts'
import { IsCurrent } from './staleness.tsx'
import { texts } from './texts.ts'

const t = texts.peerPage

const Log = ({ peer }: { peer: string }) => {
  // The request fails for unreachable peers and for Go peers. No log is shown for them.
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
  const { value, error } = usePolled(
    async (signal) => {
      const names = await server.metricNames({ signal })
      const lists = await Promise.all(names.map((name) => server.metrics(name, { signal })))
      return lists.flat().filter((metric) => metric.peer === peer)
    },
    15_000,
    peer,
  )
  if (value === undefined) return <Pending error={error} />
  if (value.length === 0) return <Empty>{t.noMetrics}</Empty>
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

async function countPins(holder: string, signal: AbortSignal): Promise<number> {
  let count = 0
  for await (const pin of longRunningClient.allocations(PinType.all, { holder, signal })) if (!isRecord(pin)) count++
  return count
}

const PinCount = ({ peer, pins }: { peer: string; pins: number }) => {
  // Counting lists the peer's pins, so a large pinset is counted only on request.
  const isOnRequest = pins > AUTOMATIC_MAX
  const [requests, setRequests] = useState(0)
  const isCurrent = useContext(IsCurrent)
  const isWanted = isCurrent && (!isOnRequest || requests > 0)
  const { value, error, isOutdated } = useFollowed(async (signal) => (isWanted ? countPins(peer, signal) : undefined), {
    key: `${isWanted} ${requests}`,
    facts: String(pins),
    isOnRequest,
  })
  if (!isCurrent) return <>–</>
  if (!isWanted || (isOnRequest && isOutdated && value !== undefined))
    return (
      <>
        {value !== undefined && `${number(value)} `}
        <button type="button" class="link-like" onClick={() => setRequests(requests + 1)}>
          {isWanted ? t.countAgain : t.count}
        </button>
      </>
    )
  if (error !== undefined) return <ErrorMessage error={error} />
  return <>{value === undefined ? texts.loading : number(value)}</>
}

const State = ({ peer, info, pins }: { peer: PeerOverview; info: PeerInfo | undefined; pins: number }) => (
  <Panel
    title={t.status}
    more={
      <span>
        <RoleBadge {...peer} /> <StateBadge {...peer} />
      </span>
    }
  >
    <dl class="facts">
      {info?.ipfs.id && (
        <>
          <dt>{t.ipfsId}</dt>
          <dd class="mono">
            {info.ipfs.id} <CopyButton text={info.ipfs.id} name={t.copyIpfsId} />
          </dd>
        </>
      )}
      <dt>{t.allocated}</dt>
      <dd>
        <PinCount peer={peer.peer} pins={pins} />
      </dd>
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
      {peer.scrub && (
        <>
          <dt>{t.lastScrub}</dt>
          <dd>{t.scrub(peer.scrub)}</dd>
          <dt>{t.corruptBlocks}</dt>
          <dd>{t.corruptCounts(peer.scrub)}</dd>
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

const FailingWorkers = ({ peer, overview }: { peer: string; overview: ClusterOverview }) => (
  <>
    {overview.conditions
      ?.filter((condition) => condition.name === 'ClusterWorkerFailing' && condition.peer === peer)
      .map(({ instance, summary, fix }) => (
        <div key={instance} class="banner">
          <p>
            <Message text={summary} />
          </p>
          <p>
            <Message text={fix} />
          </p>
        </div>
      ))}
  </>
)

/** The details that only the peer itself can report. */
const Details = ({ peer, addresses }: { peer: string; addresses: readonly string[] }) => {
  return (
    <>
      <Panel title={t.addresses}>
        {addresses.length === 0 ? (
          <Empty>{texts.loading}</Empty>
        ) : (
          <ul class="addresses mono">
            {addresses.map((address) => (
              <li key={address}>
                {address} <CopyButton text={address} name={t.copyAddress(address)} />
              </li>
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

const Maintenance = (props: { peer: string; name: string; overview: ClusterOverview; onClose: () => void }) => (
  <FormDialog
    title={t.maintenanceTitle(props.name)}
    action={t.startMaintenance}
    run={(entered) => server.peerMaintenance(props.peer, textIn(entered, 'duration'))}
    onClose={props.onClose}
  >
    <p>
      {t.maintenanceText} {!isCrdt(props.overview) && t.maintenanceQuorum}
    </p>
    <StopCheck peer={props.peer} overview={props.overview} />
    <Field name={t.duration} hint={t.durationHint}>
      <input name="duration" defaultValue="2h" required />
    </Field>
  </FormDialog>
)

/** Stops reading the list as soon as it has this peer's entry, because the rest may wait for unreachable peers. */
async function infoOf(peer: string, signal: AbortSignal): Promise<PeerInfo | undefined> {
  for await (const info of server.peers({ signal })) if (info.id === peer) return info
  return undefined
}

export const PeerPage = ({ peer, overview }: { peer: string; overview: ClusterOverview }) => {
  const found = overview.peers.find((each) => each.peer === peer)
  const [open, setOpen] = useState<'drain' | 'removal' | 'maintenance' | undefined>(undefined)
  const { value: adminStates, refresh } = usePolled((signal) => Array.fromAsync(server.adminStates({ signal })), 10_000)
  const {
    isDrained = false,
    isLeaving = false,
    maintenanceUntil,
  } = adminStates?.find((each) => each.peer === peer) ?? {}
  const isUnreachable = (found?.error ?? '') !== ''
  const { value: info } = usePolled(
    async (signal) => (isUnreachable ? undefined : infoOf(peer, signal)),
    20_000,
    String(isUnreachable),
  )
  const back = (
    <a class="back" href={to(['peers'])}>
      <Icon name="back" />
      {texts.nav.peers}
    </a>
  )
  const name = peerName(peer, found?.peername ?? '')
  const isInMaintenance = maintenanceUntil !== undefined || found?.state === 'maintenance'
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
            {maintenanceUntil === undefined ? (
              <button type="button" class="button" onClick={() => setOpen('maintenance')}>
                {t.startMaintenance}
              </button>
            ) : (
              <ActionButton run={() => server.endMaintenance(peer).then(refresh)}>{t.endMaintenance}</ActionButton>
            )}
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
          {isUnreachable && !isInMaintenance && (
            <ErrorMessage
              class="banner"
              summary={t.unreachable(texts.finding.peerUnreachableFix)}
              error={found.error}
            />
          )}
          {found.ipfsError !== '' && !isInMaintenance && (
            <ErrorMessage class="banner" summary={t.ipfs} error={found.ipfsError} />
          )}
          <FailingWorkers peer={peer} overview={overview} />
          <div class="columns">
            <State peer={found} info={info} pins={overview.pins} />
            <StorageChart peers={overview.peers} only={peer} />
          </div>
          <ActivityCharts peers={overview.peers} only={peer} />
          <PeerCheckPanel peer={peer} overview={overview} />
          {isUnreachable || <Details peer={peer} addresses={info?.addresses ?? []} />}
          <Panel title={t.metrics}>
            <Metrics peer={peer} />
          </Panel>
        </>
      )}
      {open === 'maintenance' && <Maintenance peer={peer} name={name} overview={overview} onClose={close} />}
      {open === 'drain' && <Drain peer={peer} name={name} onClose={close} />}
      {open === 'removal' && <Removal peer={peer} name={name} isUnreachable={isUnreachable} onClose={close} />}
    </>
  )
}
