import {
  type AddedOutput,
  type Alert,
  type Bandwidth,
  type GlobalPinInfo,
  isUnsetTime,
  type Metric,
  millisOf,
  nanosOf,
  type PeerAdminState,
  type PeerId,
  type PeerInfo,
  type PeerStatus,
  PIN_TYPE_NAMES,
  type PinViews,
  pinViews,
  type QuorumStatus,
  type RepoGc,
  type SizedPin,
  type SyncStatus,
  withoutSearchMark,
} from '@cluster/interface'
import { humanBytes, relativeTime } from './human.ts'
import { isShownAccount } from './owner.ts'
import { sizeAndReplicasText, sizeText } from './replicas.ts'
import { statusLabel } from './status-label.ts'
import { rfc3339, utcTime } from './time.ts'

/**
 * The functions below format human-readable output. The output matches that of the Go program, apart from colours and
 * some appended fields. The returned strings do not end in a newline.
 */

export function peerText(peer: PeerInfo): string {
  // The name is on a line of its own, because scripts match Go's `ID | ERROR:`.
  if (peer.error !== '') return `${peer.id} | ERROR: ${peer.error}${peer.peername && `\n  > Name: ${peer.peername}`}`
  const lines = [`${peer.id} | ${peer.peername} | Sees ${peer.clusterPeers.length - 1} other peers`, '  > Addresses:']
  for (const address of [...peer.addresses].sort()) lines.push(`    - ${address}`)
  if (peer.ipfs.error !== '') lines.push(`  > IPFS ERROR: ${peer.ipfs.error}`)
  else {
    lines.push(`  > IPFS: ${peer.ipfs.id ?? ''}`)
    for (const address of [...peer.ipfs.addresses].sort()) lines.push(`    - ${address}`)
  }
  return lines.join('\n')
}

export const roleOf = (id: PeerId, { leader }: PeerStatus, { voters }: QuorumStatus): string =>
  id === leader ? 'leader' : voters.includes(id) ? 'voter' : 'non-voter'

/** The role of a peer, on a line of its own, so that the other lines stay identical to the Go program's. */
export const roleText = (id: PeerId, status: PeerStatus, quorum: QuorumStatus): string =>
  `  > Role: ${roleOf(id, status, quorum)}`

export const unsyncedText = ({ state, missingNodes }: SyncStatus): string =>
  `The contacted peer is not synced: it is ${state === 'waiting' ? 'waiting for a trusted peer' : `fetching ${Math.max(1, missingNodes)} or more nodes`}.`

export const quorumText = ({ voters, down, failureTolerance, maxVoters }: QuorumStatus): string =>
  `Voters: ${voters.length - down.length} of ${voters.length} up (max_voters: ${maxVoters ?? 'no limit'}). ` +
  `Failure tolerance: ${failureTolerance}`

export function statusText(info: GlobalPinInfo): string {
  const { cid, name, peerMap } = info
  const lines = [`${cid}${name === '' ? '' : ` | ${name}`}:`]
  for (const [peer, status] of [...peerMap].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const error = status.error === '' ? '' : `: ${status.error}`
    const attempts = `Attempts: ${status.attemptCount} | Priority: ${status.priorityPin}`
    lines.push(
      `    > ${(status.peername || peer).padEnd(20)} : ${statusLabel(status.status)}${error} | ${rfc3339(status.timestamp)} | ${attempts}`,
    )
  }
  // Print the size and the replica count on a separate line. The other lines then stay identical to the Go program's
  // output, which scripts may parse.
  const more = sizeAndReplicasText(info)
  if (more !== '') lines.push(`    ${more}`)
  return lines.join('\n')
}

const depthLabel = (depth: number): string => {
  if (depth === 0) return 'Direct'
  return depth < 0 ? 'Recursive' : `Recursive-${depth}`
}

/** "Also" means that the administrator has pinned the CID too. */
function requestersText({ own, requesters }: PinViews): string {
  const shown = requesters.filter(isShownAccount)
  return shown.length === 0 ? '' : ` | ${own === undefined ? 'Requested' : 'Also requested'} by: ${shown.join(', ')}`
}

export function pinText(pin: SizedPin): string {
  const { replicationFactorMin: min, replicationFactorMax: max } = pin
  const everywhere = min === -1 && max === -1
  const factor = everywhere ? '-1' : `${min}--${max}`
  const allocations = everywhere ? '[everywhere]' : `[${[...pin.allocations].sort().join(' ')}]`
  const type = `${PIN_TYPE_NAMES[pin.type].toUpperCase()}${pin.mode === 'direct' ? '-DIRECT' : ''}`
  const expires = isUnsetTime(pin.expireAt) ? '∞' : utcTime(pin.expireAt)
  const added = isUnsetTime(pin.timestamp) ? 'unknown' : utcTime(pin.timestamp)
  const views = pinViews(pin)
  return (
    `${pin.cid} | ${pin.name} | ${type} | Repl. Factor: ${factor} | Allocations: ${allocations} | ` +
    `${depthLabel(pin.maxDepth)} | Metadata: ${Object.keys(withoutSearchMark(views.effective.metadata)).length > 0 ? 'yes' : 'no'} | ` +
    `Exp: ${expires} | Added: ${added}${pin.size === undefined ? '' : ` | ${sizeText(pin.size)}`}${requestersText(views)}`
  )
}

export const addedText = ({ cid, name }: AddedOutput): string => `added ${cid ?? ''} ${name}`

export function metricText({ peer, name, value, weight, expire }: Metric, nowMs: number): string {
  const shown = name === 'freespace' && weight > 0n ? humanBytes(weight) : value
  return `${peer} | ${name}: ${shown} | Expires in: ${relativeTime(millisOf(expire), nowMs)}`
}

/**
 * The names of the alerts whose `value` is printed, because it is a human-readable explanation. In other alerts,
 * `value` is only the last value of the metric, and is not printed.
 */
const EXPLAINED: ReadonlySet<string> = new Set([
  'too_few_copies',
  'pins_unavailable',
  'no_space',
  'shared_ipfs',
  'corrupt_blocks',
  'scrub_behind',
  'repairs_held',
  'partial_partition',
  'ipfs_read_only',
  'state_disk_low',
  'moves_paused',
  'pinset_lost',
])

export function alertText({ peer, name, value, expire, triggeredAt }: Alert, nowMs: number): string {
  const expired = relativeTime(millisOf(expire), nowMs)
  const triggered = relativeTime(millisOf(triggeredAt), nowMs)
  return `${peer}: ${name}. Expired at: ${expired}. Triggered at: ${triggered}${EXPLAINED.has(name) ? `. ${value}` : ''}`
}

export function bandwidthText(protocols: ReadonlyMap<string, Bandwidth>): string {
  return [...protocols]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([protocol, { totalIn, totalOut, rateIn, rateOut }]) => {
      const totals = `In: ${humanBytes(totalIn).padStart(7)}. Out: ${humanBytes(totalOut).padStart(7)}`
      return `${protocol.padStart(25)}: ${totals}. RateIn: ${rateIn.toFixed(2)}B/s. RateOut: ${rateOut.toFixed(2)}B/s`
    })
    .join('\n')
}

export const adminStateText = ({ peer, isDrained, isLeaving, maintenanceUntil }: PeerAdminState): string =>
  [
    peer,
    ...(isLeaving ? ['leaving: will be removed from the cluster once other peers hold its pins'] : []),
    ...(isDrained && !isLeaving ? ['drained: it gets no new pins'] : []),
    ...(maintenanceUntil === undefined ? [] : [`in maintenance until ${utcTime(nanosOf(maintenanceUntil))}`]),
  ].join(' | ')

export function gcText(peers: readonly RepoGc[]): string {
  const lines: string[] = []
  for (const { peer, peername, keys, more, error } of [...peers].sort((a, b) => (a.peer < b.peer ? -1 : 1))) {
    lines.push(`${(peername || peer).padEnd(15)}${error === '' ? '' : ` | ERROR: ${error}`}`, '  > CIDs:')
    for (const { key, error: fault } of keys) lines.push(`    - ${fault === '' ? (key ?? '') : `ERROR: ${fault}`}`)
    if (more > 0) lines.push(`    - and ${more} more`)
  }
  return lines.join('\n')
}
