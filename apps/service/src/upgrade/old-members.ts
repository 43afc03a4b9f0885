import { ClusterError, type PeerId, type PeerInfo } from '@cluster/interface'
import { type Finding, fail } from '../doctor/finding.ts'

/** The releases before 2.0.0. Go's numbers overlap with ours, but its supported version is none of these. */
const OLD_VERSION = /^(0\.0\.0|1\.[0-3]\.0)$/

/** Names the other running members that this release would refuse. */
export function oldMembers(self: PeerId, listed: readonly Pick<PeerInfo, 'id' | 'version'>[]): Finding | undefined {
  const peers = listed.flatMap(({ id, version }) => (id !== self && OLD_VERSION.test(version) ? id : []))
  if (peers.length === 0) return undefined
  const fix =
    'do not restart this peer with the new version while those run: docs/operations/upgrading.md#from-an-older-release'
  return fail('peers', new ClusterError('OLD_RELEASE', { peers }).message, fix)
}
