import type { PeerId, PeerState } from '@cluster/interface'
import type { Capacity } from '@cluster/replica'
import type { AdminStates } from './admin-states.ts'

export interface PeerStateDeps {
  readonly adminStates: Pick<AdminStates, 'has'>
  readonly capacity: Pick<Capacity, 'isFull'>
}

export function peerStateOf({ adminStates, capacity }: PeerStateDeps, peer: PeerId): PeerState {
  if (adminStates.has('leave', peer)) return 'leaving'
  if (adminStates.has('drain', peer)) return 'draining'
  if (adminStates.has('maintenance', peer)) return 'maintenance'
  return capacity.isFull(peer) ? 'full' : 'active'
}
