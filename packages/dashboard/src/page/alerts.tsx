import { type Alert, type ClusterOverview, millisOf } from '@cluster/interface'
import { ago, peerName } from './format.ts'
import { Empty, Panel } from './parts.tsx'
import { usePolled } from './poll.ts'
import { server } from './server.ts'
import { texts } from './texts.ts'

const t = texts.alert
const SHOWN = 8

/** An alert in words, with what to do about it as things are now. */
export function alertText({ name, peer, value }: Alert, { peers }: ClusterOverview): { what: string; fix: string } {
  const now = peers.find((each) => each.peer === peer)
  const who = peerName(peer, now?.peername ?? '')
  if (name === 'two_histories') return { what: t.twoHistories(who), fix: texts.finding.historiesFix }
  // After the comma the value has a CID, which is too long to show.
  if (name === 'too_few_copies') return { what: value.split(',')[0] ?? '', fix: texts.finding.underReplicatedFix }
  if (name === 'pins_unavailable') return { what: value.split(',')[0] ?? '', fix: texts.finding.unavailableFix }
  if (name === 'no_space') return { what: t.noSpace(who), fix: value }
  if (name === 'shared_ipfs') return { what: t.sharedIpfs(who), fix: value }
  if (now?.state === 'maintenance')
    return { what: name === 'ping' ? t.silent(who) : t.metric(who, name), fix: t.inMaintenance }
  const fix = now === undefined ? t.removed : now.error === '' ? t.isBack : texts.finding.peerAwayFix
  if (name === 'ping') return { what: t.silent(who), fix }
  return { what: t.metric(who, name), fix: now?.ipfsError ? texts.finding.ipfsFix : fix }
}

/** A peer that falls silent is one event, however many metrics it has. */
function eventsOf(alerts: readonly Alert[]): readonly Alert[] {
  const silent = new Set(alerts.filter(({ name }) => name === 'ping').map(({ peer }) => peer))
  return alerts.filter(({ name, peer }) => name === 'ping' || name.includes('_') || !silent.has(peer))
}

export const Alerts = ({ overview }: { overview: ClusterOverview }) => {
  const { value = [] } = usePolled((signal) => server.alerts({ signal }), 15_000)
  const events = eventsOf(value)
  return (
    <Panel title={t.title}>
      {events.length === 0 ? (
        <Empty>{t.none}</Empty>
      ) : (
        <ul class="feed alerts">
          {events.slice(0, SHOWN).map((alert) => {
            const { what, fix } = alertText(alert, overview)
            return (
              <li key={`${alert.name} ${alert.peer} ${alert.triggeredAt}`}>
                <div>
                  <b>{what}</b>
                  <small>{fix}</small>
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
