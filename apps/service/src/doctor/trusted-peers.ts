import type { PeerStatus } from '@cluster/interface'
import { DISTRUSTED_TEXT, MINORITY_TEXT, peersText } from '../status/sync-text.ts'
import { type Finding, warn } from './finding.ts'

const ABSENT_FIX =
  'start them, or repair the network: until then, each side misses the changes of the other. ' +
  'Only for a peer that is gone for good, run `ipfs-cluster-ctl peers rm ID` on a trusted peer, and take it out of trusted_peers and peer_addresses'
const DISTRUSTED_FIX =
  'write through a trusted peer. Or add this peer to consensus.crdt.trusted_peers on the others and restart them, which also applies the writes that it has taken so far'

/** Warns if a crdt peer misses trusted peers, or if they do not trust it. */
export function trustFindings({ sync }: PeerStatus): readonly Finding[] {
  const { absentPeers = [], isInMinority, isDistrusted } = sync ?? {}
  const absent = `absent: ${peersText(absentPeers)}${isInMinority ? `; ${MINORITY_TEXT}` : ''}`
  return [
    ...(absentPeers.length > 0 ? [warn('trusted peers', absent, ABSENT_FIX)] : []),
    ...(isDistrusted ? [warn('trust', DISTRUSTED_TEXT, DISTRUSTED_FIX)] : []),
  ]
}
