/** The columns of the tables. */

import {
  type GlobalPinInfo,
  isUnderReplicated,
  isUnsetTime,
  millisOf,
  type PeerId,
  type PeerInfo,
  type PeerOverview,
  type PeerPinStatus,
  type PeerStatus,
  PinType,
  pinNamesOf,
  type SizedPin,
  STATUS_NAMES,
  TrackerStatus,
  type UnixNanos,
} from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { humanBytes } from './human.ts'
import type { Column } from './table.ts'
import { roleOf } from './text.ts'
import { localDate } from './time.ts'

type PeerNames = ReadonlyMap<PeerId, string>

/** The names in the peers' last pings. Unlike a list of the peers, these do not wait for a peer that is down. */
export async function peerNames(client: Pick<RestClient, 'metrics'>): Promise<PeerNames> {
  const pings = await client.metrics('ping').catch((err: unknown) => {
    // Accounts may not read metrics. Any other failure also fails the listing itself.
    if (!(err instanceof RestError)) throw err
    return []
  })
  return new Map(pings.map(({ peer, value }) => [peer, nameInPing(value)]))
}

type Overviews = ReadonlyMap<PeerId, PeerOverview>

/** What the peers report about themselves. Empty for an account, and if the contacted peer is a Go peer. */
export async function peerOverviews(client: Pick<RestClient, 'overview'>): Promise<Overviews> {
  const { peers } = await client.overview().catch((err: unknown) => {
    if (!(err instanceof RestError)) throw err
    return { peers: [] }
  })
  return new Map(peers.map((each) => [each.peer, each]))
}

/** Empty for a healthy peer. The errors themselves list every address that was tried, and do not fit a table. */
export const faultText = ({ error, ipfsError }: Pick<PeerOverview, 'error' | 'ipfsError'>): string =>
  error !== '' ? 'unreachable' : ipfsError !== '' ? 'IPFS unreachable' : ''

const bytesCell = (bytes: bigint | number | undefined): string =>
  bytes === undefined ? 'unknown' : humanBytes(BigInt(bytes))
const dateCell = (time: UnixNanos | undefined): string => (isUnsetTime(time) ? '' : localDate(millisOf(time)))

function nameInPing(ping: string): string {
  try {
    const name: unknown = JSON.parse(ping).peer_name
    return typeof name === 'string' ? name : ''
  } catch {
    // The pings of old Go peers are not JSON.
    return ''
  }
}

const CID_AND_NAME: readonly Column<Pick<SizedPin, 'cid' | 'name' | 'metadata'>>[] = [
  { header: 'CID', cell: ({ cid }) => cid },
  { header: 'NAME', cell: (pin) => pinNamesOf(pin).join(', '), isText: true },
]

function holdersText(pin: SizedPin, names: PeerNames): string {
  const { type, allocations, replicationFactorMin: min, replicationFactorMax: max } = pin
  if (type === PinType.meta) return 'sharded'
  if (allocations.length > 0)
    return allocations
      .map((peer) => names.get(peer) || peer)
      .sort()
      .join(',')
  // An account learns only how many peers it has asked for.
  return max < 0 ? 'all' : min === max ? String(max) : `${min}-${max}`
}

export const pinColumns = (names: PeerNames): readonly Column<SizedPin>[] => [
  ...CID_AND_NAME,
  { header: 'SIZE', cell: ({ size }) => bytesCell(size) },
  { header: 'ADDED', cell: ({ timestamp }) => dateCell(timestamp), isOptional: true },
  { header: 'EXPIRES', cell: ({ expireAt }) => dateCell(expireAt), isRare: true },
  { header: 'PEERS', cell: (pin) => holdersText(pin, names), isText: true, isOptional: true },
]

/** From the status that least needs attention. Those that are missing are errors, and need it most. */
const CALMEST: readonly TrackerStatus[] = [
  TrackerStatus.remote,
  TrackerStatus.sharded,
  TrackerStatus.pinned,
  TrackerStatus.unpinned,
  TrackerStatus.unpinQueued,
  TrackerStatus.unpinning,
  TrackerStatus.pinQueued,
  TrackerStatus.pinning,
]
const urgencyOf = ({ status }: PeerPinStatus): number =>
  CALMEST.includes(status) ? CALMEST.indexOf(status) : CALMEST.length + status

const worstOf = ({ peerMap }: GlobalPinInfo): PeerPinStatus | undefined =>
  [...peerMap.values()].sort((a, b) => urgencyOf(b) - urgencyOf(a))[0]

function statusCell(info: GlobalPinInfo): string {
  const worst = worstOf(info)
  return worst === undefined ? '' : STATUS_NAMES[worst.status].toUpperCase()
}

/** The peers that have the worst status, and the error of one, unless it concerns a whole peer (`StatusNotes`). */
function peersCell(info: GlobalPinInfo): string {
  const worst = worstOf(info)
  const peers = [...info.peerMap].filter(([, { status }]) => status === worst?.status)
  const names = peers
    .map(([id, { peername }]) => peername || id)
    .sort()
    .join(',')
  return worst?.error && worst.status !== TrackerStatus.clusterError ? `${names}: ${worst.error}` : names
}

/** How many peers have pinned it, of those that should. */
function pinnedCell({ peerMap, replicas }: GlobalPinInfo): string {
  if (replicas !== undefined && isUnderReplicated(replicas)) return `${replicas.confirmed}/${replicas.required}`
  const others: readonly TrackerStatus[] = [TrackerStatus.remote, TrackerStatus.sharded, TrackerStatus.unpinned]
  const allocated = [...peerMap.values()].filter(({ status }) => !others.includes(status))
  const pinned = allocated.filter(({ status }) => status === TrackerStatus.pinned)
  return allocated.length === 0 ? '' : `${pinned.length}/${allocated.length}`
}

/** With a status filter or `--local`, the statuses lack peers, and a count of them would mislead. */
export const statusColumns = ({ hasAllPeers }: { hasAllPeers: boolean }): readonly Column<GlobalPinInfo>[] => [
  ...CID_AND_NAME,
  ...(hasAllPeers ? [{ header: 'PINNED', cell: pinnedCell, isOptional: true }] : []),
  { header: 'STATUS', cell: statusCell },
  { header: 'PEERS', cell: peersCell, isText: true },
]

const stateText = (overview: PeerOverview | undefined): string =>
  overview?.state === undefined || overview.state === 'active' ? 'OK' : overview.state

export function peerColumns(
  names: PeerNames,
  overviews: Overviews,
  status: PeerStatus | undefined,
): readonly Column<PeerInfo>[] {
  const quorum = status?.quorum
  return [
    { header: 'NAME', cell: ({ id, peername }) => peername || (names.get(id) ?? ''), isText: true },
    { header: 'ID', cell: ({ id }) => id, isText: true },
    ...(status && quorum ? [{ header: 'ROLE', cell: ({ id }: PeerInfo) => roleOf(id, status, quorum) }] : []),
    { header: 'USED', cell: ({ id }) => bytesCell(overviews.get(id)?.usedBytes) },
    { header: 'FREE', cell: ({ id }) => bytesCell(overviews.get(id)?.freeBytes) },
    {
      header: 'STATUS',
      cell: ({ id, error, ipfs }) => faultText({ error, ipfsError: ipfs.error }) || stateText(overviews.get(id)),
    },
  ]
}
