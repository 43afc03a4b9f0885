import type { Clock, Logger, MultiaddrText, PeerId, PeerNetwork } from '@cluster/interface'
import type { StateStores } from '@cluster/pinset'
import type { Workers } from '@cluster/runtime'
import type { LogStatuses } from '../membership/log-statuses.ts'
import type { MembershipPoller } from '../membership/poller.ts'
import type { RaftRemote } from '../remote.ts'
import type { MemoryFolder } from '../storage/memory-folder.ts'
import type { RaftFolder } from '../storage/raft-folder.ts'

/** How a peer that has no raft log enters a cluster. */
export interface EntryOptions {
  /** The peers that bootstrap the cluster together with this one: peer IDs, or multiaddresses that end in one. */
  readonly initPeerset: readonly string[]
  /** Addresses of members through which to join an existing cluster. */
  readonly bootstrap: readonly MultiaddrText[]
  /** Peers that the configuration names. This peer starts no cluster beside theirs, and reports a separate one. */
  readonly namedPeers?: readonly PeerId[] | undefined
  /** How long the initial peers wait for each other, and then for a leader, before the start fails; 0 waits forever. */
  readonly bootstrapTimeoutMs: number
  /** Never bootstrap a cluster. Unless `bootstrap` is given, wait until a member adds this peer. */
  readonly waitsToBeAdded?: boolean
  /** Bootstrap without asking the other initial peers for a log. Unsafe; only for transports that have no RPC. */
  readonly skipsLogCheck?: boolean
}

export interface StartDeps extends EntryOptions {
  readonly self: PeerId
  readonly network: PeerNetwork
  readonly remote: RaftRemote
  readonly logStatuses: LogStatuses
  readonly poller: MembershipPoller
  readonly folder: RaftFolder | MemoryFolder
  readonly stateStores: () => StateStores
  readonly waitForLeaderMs: number
  readonly backupsRotate: number
  readonly workers?: Workers
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}
