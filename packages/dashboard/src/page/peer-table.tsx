import { isNearlyFull, quorumOf } from '@cluster/health'
import type { ClusterOverview, PeerOverview } from '@cluster/interface'
import { bytes, peerName } from '../format.ts'
import { isCrdt, isOfflineForMaintenance, quorumText } from '../health/peers.ts'
import { Badge } from './components.tsx'
import { to } from './route.ts'
import { texts } from './texts.ts'

const t = texts.peer

export const SpaceBar = ({ used, free }: { used: bigint; free: bigint }) => {
  const all = used + free
  const part = all === 0n ? 0 : Number(used) / Number(all)
  return (
    <span class="space">
      <span class={`bar ${isNearlyFull(used, free) ? 'warn' : ''}`}>
        <i style={{ width: `${Math.max(1, part * 100)}%` }} />
      </span>
      {t.usage(bytes(used), bytes(free))}
    </span>
  )
}

export const StateBadge = ({ state }: PeerOverview) =>
  state === undefined || state === 'active' ? null : (
    <Badge level={state === 'full' ? 'warn' : 'busy'}>{t.states[state]}</Badge>
  )

export const RoleBadge = (peer: PeerOverview) => {
  const { error, status } = peer
  if (isOfflineForMaintenance(peer)) return <Badge level="none">{t.offline}</Badge>
  if (error !== '') return <Badge level="warn">{t.unreachable}</Badge>
  if (status === undefined) return <Badge level="none">{t.roleUnknown}</Badge>
  const { role, ready, sync } = status
  if (sync)
    return <Badge level={!ready ? 'warn' : sync.state === 'synced' ? 'ok' : 'busy'}>{t.syncStates[sync.state]}</Badge>
  return (
    <Badge level={!ready || role === 'candidate' ? 'warn' : role === 'leader' ? 'ok' : 'none'}>{t.roles[role]}</Badge>
  )
}

const workText = ({ work }: PeerOverview): string | undefined => {
  if (work === undefined) return undefined
  const left = work.queued + work.pinning + work.failed + work.unpinning
  return left === 0 ? t.queueEmpty : texts.counts.replicas(left)
}

/** Sorts peers with a fault first, and then those that are being worked on. */
export function problemsFirst(peers: readonly PeerOverview[]): readonly PeerOverview[] {
  const rankOf = ({
    state = 'active',
    error,
    ipfsError,
    status,
    work,
    usedBytes = 0n,
    freeBytes = 0n,
  }: PeerOverview) => {
    if (state === 'maintenance') return 2
    if (error !== '' || ipfsError !== '') return 0
    if (status?.ready === false || work?.failed || isNearlyFull(usedBytes, freeBytes)) return 1
    return state === 'active' ? 3 : 2
  }
  return peers.toSorted((a, b) => rankOf(a) - rankOf(b))
}

/** The table of the `shown` peers, with their key metrics. */
export const PeerTable = ({
  overview: { peers },
  shown,
}: {
  overview: ClusterOverview
  shown: readonly PeerOverview[]
}) => {
  const newest = Math.max(0, ...peers.map(({ status }) => status?.commitIndex ?? 0))
  const lagOf = ({ status }: PeerOverview): string | undefined => {
    // With crdt, the indexes of two peers cannot be compared.
    if (status?.sync) return status.sync.missingNodes > 0 ? t.missing(status.sync.missingNodes) : undefined
    return status && newest > status.appliedIndex ? t.behind(newest - status.appliedIndex) : undefined
  }
  const roleLabel = isCrdt({ peers }) ? t.sync : t.role
  const quorum = quorumOf({ peers })
  return (
    <>
      <table class="cards">
        <thead>
          <tr>
            <th scope="col">{t.name}</th>
            <th scope="col">{roleLabel}</th>
            <th scope="col">{t.ipfs}</th>
            <th scope="col">{t.space}</th>
            <th scope="col">{t.queue}</th>
            <th scope="col">{t.version}</th>
          </tr>
        </thead>
        <tbody>
          {shown.map((peer) => {
            const lag = lagOf(peer)
            return (
              <tr key={peer.peer}>
                <th scope="row">
                  <a href={to(['peers', peer.peer])}>{peerName(peer.peer, peer.peername)}</a>
                </th>
                <td data-label={roleLabel}>
                  <RoleBadge {...peer} /> <StateBadge {...peer} />
                  {peer.status === undefined && quorum && (
                    <small>{t.roles[quorum.voters.includes(peer.peer) ? 'follower' : 'non-voter']}</small>
                  )}
                  {lag && <small>{lag}</small>}
                </td>
                <td data-label={t.ipfs}>
                  {peer.error === '' &&
                    (peer.ipfsError === '' ? (
                      t.ipfsOnline
                    ) : (
                      <Badge level={peer.state === 'maintenance' ? 'none' : 'warn'}>{t.ipfsUnreachable}</Badge>
                    ))}
                </td>
                <td data-label={t.space}>
                  {peer.usedBytes !== undefined && peer.freeBytes !== undefined && (
                    <SpaceBar used={peer.usedBytes} free={peer.freeBytes} />
                  )}
                </td>
                <td data-label={t.queue}>{workText(peer)}</td>
                <td data-label={t.version}>{peer.version || undefined}</td>
              </tr>
            )
          })}
        </tbody>
      </table>
      {quorum && <p class="note">{quorumText({ peers })}</p>}
    </>
  )
}
