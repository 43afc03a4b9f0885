import type { PeerId } from '@cluster/interface'
import type { ConsensusPolicy } from '../../src/common/consensus-policy.ts'

/** The rules of a cluster with a membership, for a part that is tested without a peer. */
export const amongMembers = (members: () => readonly PeerId[]) =>
  ({
    membershipOf: (peer) => (members().includes(peer) ? 'member' : 'non-member'),
    distrusts: () => false,
    changesMembers: true,
    findsPeersByMetrics: false,
    watchesOtherPeers: true,
    gossipPeersMax: 5,
  }) satisfies Partial<ConsensusPolicy>
