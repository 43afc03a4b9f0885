import type { AbortOptions, Clock, PeerId, PeerSet } from '@cluster/interface'
import { callAll } from '@cluster/runtime'
import type { RemotePeers } from '../../../common/rpc/remote-peers.ts'

const PROBE_TIMEOUT_MS = 2_000

export interface OutdatedPeersDeps {
  readonly self: PeerId
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly remote: Pick<RemotePeers, 'features'>
  readonly clock: Clock
}

/** Returns the members that apply only one path of a site's takedown. Those that do not answer are left out. */
export async function outdatedPeers(
  { self, peerSet, remote, clock }: OutdatedPeersDeps,
  options: AbortOptions,
): Promise<PeerId[]> {
  const others = peerSet.storagePeers().filter((peer) => peer !== self)
  const lacks = async (peer: PeerId, to: AbortOptions) => !(await remote.features(peer, to)).includes('site-takedowns')
  const replies = await Array.fromAsync(callAll(others, lacks, { ...options, clock, limitMs: PROBE_TIMEOUT_MS }))
  return replies.flatMap((reply) => ('value' in reply && reply.value ? [reply.peer] : [])).sort()
}
