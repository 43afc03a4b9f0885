import type { ClusterOverview, ConnectGraph } from '@cluster/interface'
import { isOfflineForMaintenance } from './findings.ts'
import { peerName } from './format.ts'
import { type Link, linksOf } from './links.ts'
import { Badge } from './parts.tsx'
import { go, to } from './route.ts'
import { texts } from './texts.ts'

const t = texts.map
const WIDTH = 420
const HEIGHT = 270
/** Room for the peer names above and below the drawing. */
const MARGIN = 46
/** With more peers the drawing would be unreadable. The list below it names the broken connections. */
const DRAWN_MAX = 24

const stateOf = ({ isSeen, isSeenBack }: Link): 'good' | 'half' | 'broken' =>
  isSeen && isSeenBack ? 'good' : isSeen || isSeenBack ? 'half' : 'broken'

/** The connections between the peers, as a picture and in words. */
export const PeerMap = ({ graph, overview }: { graph: ConnectGraph; overview: ClusterOverview }) => {
  const resting = new Set(overview.peers.filter(isOfflineForMaintenance).map(({ peer }) => peer))
  const links = linksOf(graph).filter((link) => !resting.has(link.from) && !resting.has(link.to))
  const good = resting.size === 0 ? t.good : t.goodButMaintenance
  const peers = overview.peers.map(({ peer }) => peer)
  const nameOf = (peer: string) => peerName(peer, overview.peers.find((each) => each.peer === peer)?.peername ?? '')
  const placeOf = (peer: string) => {
    const angle = (peers.indexOf(peer) / peers.length) * 2 * Math.PI - Math.PI / 2
    return { x: WIDTH / 2 + Math.cos(angle) * 140, y: HEIGHT / 2 + Math.sin(angle) * 92 }
  }
  const rows = peers.map((peer) => placeOf(peer).y)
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
            const [a, b] = [placeOf(link.from), placeOf(link.to)]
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
            const { x, y } = placeOf(peer)
            const kind = resting.has(peer)
              ? 'resting'
              : error !== ''
                ? 'bad'
                : status?.role === 'leader'
                  ? 'leader'
                  : ''
            return (
              // The table below has the same as links, for the keyboard.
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
                  ? t.half(nameOf(isSeen ? from : other), nameOf(isSeen ? other : from))
                  : t.none(nameOf(from), nameOf(other))}
              </li>
            ))}
          </ul>
        )}
        <small>{t.asked}</small>
      </div>
    </div>
  )
}
