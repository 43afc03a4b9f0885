import { CONDITIONS } from '@cluster/health'
import { type Alert, type ClusterOverview, millisOf } from '@cluster/interface'
import { ago, peerName } from '../format.ts'
import { Empty, Panel } from './components.tsx'
import { Message } from './message.tsx'
import { Pending } from './pending.tsx'
import { usePolled } from './poll.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.alert
const MAX_LISTED = 8
/** The alerts that the verdict at the top of the page already shows. */
const OF_CONDITIONS = new Set(Object.values(CONDITIONS).map(({ alert }) => alert))

/** Describes an alert, with advice based on the current state of the cluster. */
function alertText({ name, peer, value }: Alert, { peers }: ClusterOverview): { what: string; fix: string } {
  const now = peers.find((each) => each.peer === peer)
  const displayName = peerName(peer, now?.peername ?? '')
  if (name === 'no_space') return { what: t.noSpace(displayName), fix: value }
  if (now?.state === 'maintenance')
    return { what: name === 'ping' ? t.unreachable(displayName) : t.metric(displayName, name), fix: t.inMaintenance }
  const fix = now === undefined ? t.removed : now.error === '' ? t.isBack : texts.finding.peerUnreachableFix
  if (name === 'ping') return { what: t.unreachable(displayName), fix }
  return { what: t.metric(displayName, name), fix: now?.ipfsError ? CONDITIONS.ClusterIpfsDown.fix : fix }
}

/** An unreachable peer raises one alert for each of its metrics. This function keeps only its `ping` alert. */
function eventsOf(alerts: readonly Alert[]): readonly Alert[] {
  const unreachable = new Set(alerts.filter(({ name }) => name === 'ping').map(({ peer }) => peer))
  return alerts.filter(
    ({ name, peer }) => name === 'ping' || name === 'no_space' || !(OF_CONDITIONS.has(name) || unreachable.has(peer)),
  )
}

export const Alerts = ({ overview }: { overview: ClusterOverview }) => {
  const { value, error } = usePolled((signal) => server.alerts({ signal }), 15_000)
  const events = eventsOf(value ?? [])
  return (
    <Panel title={t.title}>
      {value === undefined ? (
        <Pending error={error} />
      ) : events.length === 0 ? (
        <Empty>{t.none}</Empty>
      ) : (
        <ul class="feed alerts">
          {events.slice(0, MAX_LISTED).map((alert) => {
            const { what, fix } = alertText(alert, overview)
            return (
              <li key={`${alert.name} ${alert.peer} ${alert.triggeredAt}`}>
                <div>
                  <b>{what}</b>
                  <small>
                    <Message text={fix} />
                  </small>
                </div>
                <time>{ago(millisOf(alert.triggeredAt))}</time>
              </li>
            )
          })}
        </ul>
      )}
    </Panel>
  )
}
