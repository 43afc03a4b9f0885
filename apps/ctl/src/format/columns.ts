/** The columns of `--table`. */

import {
  type GlobalPinInfo,
  isUnderReplicated,
  isUnsetTime,
  millisOf,
  type PeerId,
  type PeerInfo,
  type PeerPinStatus,
  type PeerStatus,
  PinType,
  type SizedPin,
  STATUS_NAMES,
  TrackerStatus,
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

function nameInPing(ping: string): string {
  try {
    const name: unknown = JSON.parse(ping).peer_name
    return typeof name === 'string' ? name : ''
  } catch {
    // The pings of old Go peers are not JSON.
    return ''
  }
}

const CID_AND_NAME: readonly Column<Pick<SizedPin, 'cid' | 'name'>>[] = [
  { header: 'CID', cell: ({ cid }) => cid },
  { header: 'NAME', cell: ({ name }) => name, isText: true },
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
  { header: 'SIZE', cell: ({ size }) => (size === undefined ? '' : humanBytes(BigInt(size))) },
  { header: 'ADDED', cell: ({ timestamp }) => (isUnsetTime(timestamp) ? '' : localDate(millisOf(timestamp))) },
  { header: 'PEERS', cell: (pin) => holdersText(pin, names), isText: true },
]

/** From the status that least needs attention. Those that are missing are errors, and need it most. */
const CALMEST: readonly TrackerStatus[] = [
  ...[TrackerStatus.remote, TrackerStatus.sharded, TrackerStatus.pinned, TrackerStatus.unpinned],
  ...[TrackerStatus.unpinQueued, TrackerStatus.unpinning, TrackerStatus.pinQueued, TrackerStatus.pinning],
]
const urgencyOf = ({ status }: PeerPinStatus): number =>
  CALMEST.includes(status) ? CALMEST.indexOf(status) : CALMEST.length + status

const worstOf = ({ peerMap }: GlobalPinInfo): PeerPinStatus | undefined =>
  [...peerMap.values()].sort((a, b) => urgencyOf(b) - urgencyOf(a))[0]

function statusCell(info: GlobalPinInfo): string {
  const worst = worstOf(info)
  return worst === undefined ? '' : STATUS_NAMES[worst.status].toUpperCase()
}

/** The peers that have the worst status, and the error of one. */
function peersCell(info: GlobalPinInfo): string {
  const worst = worstOf(info)
  const peers = [...info.peerMap].filter(([, { status }]) => status === worst?.status)
  const names = peers
    .map(([id, { peername }]) => peername || id)
    .sort()
    .join(',')
  return worst?.error ? `${names}: ${worst.error}` : names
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
  ...(hasAllPeers ? [{ header: 'PINNED', cell: pinnedCell }] : []),
  { header: 'STATUS', cell: statusCell },
  { header: 'PEERS', cell: peersCell, isText: true },
]

const healthCell = ({ error, ipfs }: PeerInfo): string =>
  error !== '' ? `ERROR: ${error}` : ipfs.error !== '' ? `IPFS ERROR: ${ipfs.error}` : 'OK'

export function peerColumns(names: PeerNames, status: PeerStatus | undefined): readonly Column<PeerInfo>[] {
  const quorum = status?.quorum
  return [
    { header: 'NAME', cell: ({ id, peername }) => peername || (names.get(id) ?? ''), isText: true },
    { header: 'ID', cell: ({ id }) => id },
    ...(status && quorum ? [{ header: 'ROLE', cell: ({ id }: PeerInfo) => roleOf(id, status, quorum) }] : []),
    { header: 'STATUS', cell: healthCell, isText: true },
  ]
}
