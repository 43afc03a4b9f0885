import type { ClusterOverview } from '@cluster/interface'
import { type Finding, warn } from '../doctor/finding.ts'
import { askRunningPeer } from './running-peer.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 2.0.0, a removal could leave the only copy of a pin without anyone's consent. */
export const twoPeers = (peer: UpgradedPeer): Promise<Finding | undefined> =>
  askRunningPeer(peer, async (client) => twoPeersFinding(await client.overview()))

export const twoPeersFinding = ({ peers, pins }: Pick<ClusterOverview, 'peers' | 'pins'>): Finding | undefined =>
  peers.length === 2 && pins > 0
    ? warn(
        'removal',
        'this cluster has two peers. After the upgrade, `peers rm` and `DELETE /peers/ID` refuse to remove one of them if that leaves the only copy of a pin',
        'if a script replaces a peer, let it add the new one first. After the upgrade, `peers rm --allow-one-copy` accepts a single copy',
      )
    : undefined
