import {
  type DefaultReplication,
  type ExistingPins,
  type Factors,
  formatFactors,
  type PeerReplication,
  type ReplicationPlan,
} from '@cluster/interface'
import { formatBytes } from '@cluster/runtime/text'
import { countOf } from './human.ts'

const nameOf = ({ peer, peername }: PeerReplication): string => peername || peer
const shown = (factors: Factors | undefined): string => (factors === undefined ? '?' : formatFactors(factors))

function sourceText({ source, factors, configured }: PeerReplication): string {
  if (source === 'unknown') return 'it does not respond'
  if (source === 'unsupported') return 'always from its service.json: it is a Go peer'
  if (source === 'config') return 'from its service.json'
  return `from the cluster${shown(configured) === shown(factors) ? '' : `, in place of ${shown(configured)} in its service.json`}`
}

export const replicationText = ({ factors, isSet, peers }: DefaultReplication): string =>
  [
    isSet
      ? `Default replication: ${shown(factors)}`
      : 'The cluster has no default replication, so each peer uses its own. To set one: ipfs-cluster-ctl replication set N',
    ...peers.map((peer) => `${nameOf(peer)} | ${shown(peer.factors)} | ${sourceText(peer)}`),
  ].join('\n')

interface Scope {
  readonly includesExisting?: boolean | undefined
  readonly raises?: boolean | undefined
}

function existingLines(
  { from, pins, others, bytes, plannedBytes }: ExistingPins,
  { includesExisting, raises }: Scope,
): string[] {
  const reasons = [
    ...(from.length === 0 ? [] : [`the former default (${from.map(formatFactors).join(' or ')})`]),
    ...(raises ? ['a lower minimum'] : []),
  ]
  const followers = `${countOf(pins, 'pin')} with ${reasons.join(' or ')}`
  if (!includesExisting) return pins === 0 ? [] : [`Unchanged: ${followers}. To change them too, add --existing`]
  const space =
    bytes === undefined || plannedBytes === undefined
      ? 'size unknown, so they may not fit'
      : `about ${formatBytes(bytes)} -> ${formatBytes(plannedBytes)}`
  return [
    `To change: ${pins === 0 ? 'no existing pin' : followers}`,
    ...(others === 0 ? [] : [`Unchanged: ${countOf(others, 'pin')} with other factors`]),
    ...(pins === 0 ? [] : [`Their replicas: ${space}`]),
  ]
}

export function planText(
  { current, factors, existing, belowMinimum, freeBytes }: ReplicationPlan,
  scope: Scope,
): string {
  const named = (label: string, source: PeerReplication['source']) => {
    const names = current.peers.filter((peer) => peer.source === source).map(nameOf)
    return names.length === 0 ? [] : [`${label}: ${names.join(', ')}`]
  }
  const [before, after] = [shown(current.factors), shown(factors)]
  const copies = factors.min < 0 ? 'a copy on every peer' : `${factors.min} copies`
  const warning = `Warning: ${countOf(belowMinimum, 'pin')} will stay below the new minimum, and may not have ${copies}. To raise all such pins: ipfs-cluster-ctl replication set ${after} --raise`
  return [
    `Default replication: ${before === after ? after : `${before} -> ${after}`}`,
    ...existingLines(existing, scope),
    `Free now: ${freeBytes === undefined ? 'unknown' : formatBytes(freeBytes)} on ${countOf(current.peers.length, 'peer')}`,
    ...named('Not responding, and will follow when back', 'unknown'),
    ...named('Go peers keep the default in their own service.json', 'unsupported'),
    ...(belowMinimum === 0 ? [] : [warning]),
  ].join('\n')
}
