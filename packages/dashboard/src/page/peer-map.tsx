import type { ClusterOverview, ConnectGraph } from '@cluster/interface'
import { Badge } from './components.tsx'
import { isCrdt, isOfflineForMaintenance } from './findings.ts'
import { peerName } from './format.ts'
import { type Link, linksOf } from './links.ts'
import { go, to } from './route.ts'
import { texts } from './texts.ts'

const t = texts.connectivity
const WIDTH = 420
const HEIGHT = 270
/** Room for the peer names above and below the drawing. */
const MARGIN = 46
/**
 * Maximum number of peers for which the graph is drawn; with more it would be unreadable. The list of broken
 * connections is always shown.
 */
const DRAWN_MAX = 24

const stateOf = ({ isSeen, isSeenBack }: Link): 'good' | 'half' | 'broken' =>
  isSeen && isSeenBack ? 'good' : isSeen || isSeenBack ? 'half' : 'broken'

const Legend = ({ hasLeader }: { hasLeader: boolean }) => (
  <ul class="map-legend" aria-label={t.legend.label}>
    {(['leader', 'online', 'bad', 'offline'] as const).slice(hasLeader ? 0 : 1).map((kind) => (
      <li key={kind}>
        <svg class={`node ${kind}`} viewBox="0 0 24 24" aria-hidden="true">
          <circle cx="12" cy="12" r="10" />
        </svg>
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
  const bad = links.filter((link) => stateOf(link) !== 'good')
  return (
    <div class="map">
      {peers.length <= DRAWN_MAX && (
        <svg
          viewBox={`0 ${top} ${WIDTH} ${bottom - top}`}
          role="img"
          aria-label={bad.length === 0 ? good : t.bad(bad.length)}
        >
          {links.map((link) => {
            const [a, b] = [positionOf(link.from), positionOf(link.to)]
            const isHalf = stateOf(link) === 'half'
            return (
              <line
                key={`${link.from} ${link.to}`}
                class={`link ${stateOf(link)}`}
                {...{ x1: a.x, y1: a.y, x2: b.x, y2: b.y }}
                stroke-dasharray={stateOf(link) === 'good' ? undefined : isHalf ? '8 5' : '2 6'}
              />
            )
          })}
          {overview.peers.map(({ peer, error, status }) => {
            const { x, y } = positionOf(peer)
            const kind = offline.has(peer)
              ? 'offline'
              : error !== ''
                ? 'bad'
                : status?.role === 'leader'
                  ? 'leader'
                  : ''
            return (
              // Keyboard users have the same links in the table below.
              // biome-ignore lint/a11y/noStaticElementInteractions: see above
              <g key={peer} class={`node ${kind}`} onClick={() => go(to(['peers', peer]))}>
                <circle cx={x} cy={y} r="15" />
                <text x={x} y={y + (y > HEIGHT / 2 ? 34 : -24)}>
                  {nameOf(peer)}
                </text>
              </g>
            )
          })}
        </svg>
      )}
      <div>
        {bad.length === 0 ? (
          <p>{good}</p>
        ) : (
          <ul class="plain-list">
            {bad.map(({ from, to: other, isSeen, isSeenBack }) => (
              <li key={`${from} ${other}`}>
                <Badge level={isSeen || isSeenBack ? 'warn' : 'bad'}>
                  {isSeen || isSeenBack ? t.oneWay : t.broken}
                </Badge>{' '}
                {isSeen || isSeenBack
                  ? t.oneWayDetail(nameOf(isSeen ? from : other), nameOf(isSeen ? other : from))
                  : t.brokenDetail(nameOf(from), nameOf(other))}
              </li>
            ))}
          </ul>
        )}
        {peers.length <= DRAWN_MAX && <Legend hasLeader={!isCrdt(overview)} />}
        <small>{t.source}</small>
      </div>
    </div>
  )
}
