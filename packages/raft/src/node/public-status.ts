import type { WithOptional } from '@cluster/interface'
import type * as core from '../core/types.ts'

/** A follower's progress, or a mock of it. `RaftNode.status` sets every field. */
export type PeerProgress = WithOptional<core.PeerProgress, 'ackedId'>

/** A node's status, or a mock of it. `RaftNode.status` sets every field. */
export interface RaftStatus extends WithOptional<Omit<core.RaftStatus, 'progress'>, 'lastTerm'> {
  readonly progress: readonly PeerProgress[]
}
