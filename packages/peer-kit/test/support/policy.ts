import type { PeerId, PinsetSync } from '@cluster/interface'
import { ALWAYS_SYNCED, type ConsensusPolicy } from '../../src/consensus-policy.ts'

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

/** The rules that the tracker asks for. With `sync`, they are those of a cluster without a leader. */
export const trackerPolicy = (sync?: Partial<PinsetSync>) =>
  ({
    // Tests change `sync` later, so it must stay the same object.
    sync: Object.assign(sync ?? {}, { ...ALWAYS_SYNCED, ...sync }),
    catchUp: async () => {},
    startsUnsynced: sync !== undefined,
    provesFormerPinsets: sync === undefined,
    confirmsBeforeDeleting: true,
  }) satisfies Partial<ConsensusPolicy>
