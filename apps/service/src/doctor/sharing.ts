import type { PeerOverview } from '@cluster/interface'
import { NETWORK_PATH } from '../config/ipfs-network.ts'
import { type Finding, printable, warn } from './finding.ts'

const NAMES_MAX = 10

/** Content stays in the cluster only if every node refuses strangers. */
export function sharingFindings(peers: readonly PeerOverview[]): readonly Finding[] {
  const open = peers.filter(({ error, refusesStrangers }) => error === '' && !refusesStrangers)
  if (open.length === 0 || !peers.some(({ refusesStrangers }) => refusesStrangers)) return []
  const named = open.slice(0, NAMES_MAX).map(({ peer, peername }) => printable(peername || peer))
  const names = named.join(', ') + (open.length > NAMES_MAX ? ` and ${open.length - NAMES_MAX} more` : '')
  return [
    warn(
      'sharing',
      `some nodes refuse strangers, but anyone with a CID may be able to fetch its content from ${names}`,
      `if content must stay in the cluster, run an embedded node of this release there, with ${NETWORK_PATH.join('.')} set to private or fetching`,
    ),
  ]
}
