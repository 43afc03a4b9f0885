import type { ClusterOverview, ConnectGraph, PeerOverview } from '@cluster/interface'
import { peerName } from '../format.ts'
import { isCrdt, isOfflineForMaintenance } from '../health/peers.ts'
import { Badge } from './components.tsx'
import { type Link, linksOf } from './links.ts'
import { go, to } from './route.ts'
import { texts } from './texts.ts'

const t = texts.connectivity
const WIDTH = 460
const HEIGHT = 270
/** Room for the peer names above and below the drawing. */
const MARGIN = 72
/** With more peers, the names in the graph would overlap, so each peer is drawn as a dot without its links. */
const DRAWN_MAX = 8
const LISTED_MAX = 8
const LINE_HEIGHT = 16

/** Breaks a long name into lines, after a separator where possible. */
const linesOf = (name: string): readonly string[] => (name.match(/.{1,16}$|.{0,15}[-._ ]|.{16}/gu) ?? []).slice(0, 3)

const kindOf = (peer: PeerOverview): keyof Omit<typeof t.legend, 'label'> => {
  if (peer.error !== '') return isOfflineForMaintenance(peer) ? 'offline' : 'unreachable'
  return peer.status?.role === 'leader' ? 'leader' : 'online'
}

const Dot = ({ kind }: { kind: string }) => (
  <svg class={`node ${kind}`} viewBox="0 0 24 24" aria-hidden="true">
    <circle cx="12" cy="12" r="10" />
  </svg>
)

const Dots = ({ peers }: ClusterOverview) => (
  <div class="dots">
    {peers.map((peer) => {
      const label = `${peerName(peer.peer, peer.peername)}: ${t.legend[kindOf(peer)]}`
      return (
        <a key={peer.peer} href={to(['peers', peer.peer])} title={label} aria-label={label}>
          <Dot kind={kindOf(peer)} />
        </a>
      )
    })}
  </div>
)

const stateOf = ({ isSeen, isSeenBack }: Link): 'good' | 'half' | 'broken' =>
  isSeen && isSeenBack ? 'good' : isSeen || isSeenBack ? 'half' : 'broken'

const Legend = ({ hasLeader }: { hasLeader: boolean }) => (
  <ul class="map-legend" aria-label={t.legend.label}>
    {(['leader', 'online', 'unreachable', 'offline'] as const).slice(hasLeader ? 0 : 1).map((kind) => (
      <li key={kind}>
        <Dot kind={kind} />
        {t.legend[kind]}
      </li>
    ))}
  </ul>
)

/** The connectivity between peers, as a graph and as text. */
export const PeerMap = ({ graph, overview }: { graph: ConnectGraph; overview: ClusterOverview }) => {
  const offline = new Set(overview.peers.filter(isOfflineForMaintenance).map(({ peer }) => peer))
  const links = linksOf(graph).filter((link) => !offline.has(link.from) && !offline.has(link.to))
  const good = offline.size === 0 ? t.good : t.goodExceptMaintenance
  const peers = overview.peers.map(({ peer }) => peer)
  const nameOf = (peer: string) => peerName(peer, overview.peers.find((each) => each.peer === peer)?.peername ?? '')
  const positionOf = (peer: string) => {
    const angle = (peers.indexOf(peer) / peers.length) * 2 * Math.PI - Math.PI / 2
    return { x: WIDTH / 2 + Math.cos(angle) * 140, y: HEIGHT / 2 + Math.sin(angle) * 92 }
  }
  const rows = peers.map((peer) => positionOf(peer).y)
  const [top, bottom] = [Math.min(...rows) - MARGIN, Math.max(...rows) + MARGIN]
  // All links of an unreachable peer are broken, so list that peer once instead.
  const down = overview.peers.filter((peer) => kindOf(peer) === 'unreachable').map(({ peer }) => peer)
  const broken = links.filter((link) => stateOf(link) !== 'good')
  const bad = broken.filter((link) => !down.includes(link.from) && !down.includes(link.to))
  const unlisted = Math.max(0, down.length - LISTED_MAX) + Math.max(0, bad.length - LISTED_MAX)
  return (
    <div class="map">
      {peers.length > DRAWN_MAX ? (
        <Dots {...overview} />
      ) : (
        <svg
          viewBox={`0 ${top} ${WIDTH} ${bottom - top}`}
          role="img"
          aria-label={broken.length === 0 ? good : t.bad(broken.length)}
        >
          {links.map((link) => {
            const [a, b] = [positionOf(link.from), positionOf(link.to)]
            const isHalf = stateOf(link) === 'half'
            return (
              <line
                key={`${link.from} ${link.to}`}
                class={`link ${stateOf(link)}`}
                x1={a.x}
                y1={a.y}
                x2={b.x}
                y2={b.y}
                stroke-dasharray={stateOf(link) === 'good' ? undefined : isHalf ? '8 5' : '2 6'}
              />
            )
          })}
          {overview.peers.map((each) => {
            const { peer } = each
            const { x, y } = positionOf(peer)
            const kind = kindOf(each)
            return (
              // Keyboard users have the same links in the table below.
              // biome-ignore lint/a11y/noStaticElementInteractions: see above
              <g key={peer} class={`node ${kind}`} onClick={() => go(to(['peers', peer]))}>
                <circle cx={x} cy={y} r="15" />
                {linesOf(nameOf(peer)).map((line, i, { length }) => (
                  <text
                    key={line}
                    x={x}
                    y={y + (y > HEIGHT / 2 ? 34 : -24 - (length - 1) * LINE_HEIGHT) + i * LINE_HEIGHT}
                  >
                    {line}
                  </text>
                ))}
              </g>
            )
          })}
        </svg>
      )}
      <div>
        {bad.length + down.length === 0 ? (
          <p>{good}</p>
        ) : (
          <ul class="plain-list">
            {down.slice(0, LISTED_MAX).map((peer) => (
              <li key={peer}>
                <Badge level="warn">{t.legend.unreachable}</Badge> {t.unreachableDetail(nameOf(peer))}
              </li>
            ))}
            {bad.slice(0, LISTED_MAX).map(({ from, to: other, isSeen, isSeenBack }) => (
              <li key={`${from} ${other}`}>
                <Badge level={isSeen || isSeenBack ? 'warn' : 'bad'}>
                  {isSeen || isSeenBack ? t.oneWay : t.broken}
                </Badge>{' '}
                {isSeen || isSeenBack
                  ? t.oneWayDetail(nameOf(isSeen ? from : other), nameOf(isSeen ? other : from))
                  : t.brokenDetail(nameOf(from), nameOf(other))}
              </li>
            ))}
            {unlisted > 0 && <li>{texts.pins.andMore(unlisted)}</li>}
          </ul>
        )}
        <Legend hasLeader={!isCrdt(overview)} />
        <small>{t.source}</small>
      </div>
    </div>
  )
}
