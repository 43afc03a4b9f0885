/** Internals that the first release exported. They stay importable, but should not be used: they may change. */

import type { LeaderService as Service } from '@cluster/consensus-raft'
import type { WithOptional } from '@cluster/interface'

/** @deprecated An internal. */
export type LeaderService = WithOptional<Service, 'logEntries' | 'logCommands'>

export type {
  /** @deprecated Use `LogStatusHandler`. */
  LogStatusHandler as TellStanding,
  /** @deprecated An internal. */
  MembershipDeps,
  /** @deprecated Use `MembershipDeps`. */
  MembershipDeps as MembershipParts,
  /** @deprecated An internal. */
  RaftConsensusDeps,
  /** @deprecated Use `RaftConsensusDeps`. */
  RaftConsensusDeps as RaftConsensusParts,
  /** @deprecated Use `RequestLogStatus`. */
  RequestLogStatus as AskStanding,
  /** @deprecated Use `StartRecord`. */
  StartRecord as StartNote,
} from '@cluster/consensus-raft'
export {
  /** @deprecated An internal. */
  CommitWatch,
  /** @deprecated An internal. */
  type HeardCommit,
  /** @deprecated An internal. */
  type InitPeer,
  /** @deprecated An internal. */
  initPeerOf,
  /** @deprecated An internal. */
  newClusterId,
  /** @deprecated Use `teeToSnapshot`. */
  teeToSnapshot as alsoAsSnapshot,
} from '@cluster/consensus-raft'
export type {
  /** @deprecated An internal. */
  ChangeFeedDeps,
  /** @deprecated Use `ChangeFeedDeps`. */
  ChangeFeedDeps as ChangeFeedParts,
} from '@cluster/pinset'
export {
  /** @deprecated An internal. */
  stateHash,
} from '@cluster/pinset'
export {
  /** @deprecated Use `adminStateFile`. */
  adminStateFile as upkeepFile,
} from './membership/peers/admin-state-file.ts'
export type {
  /** @deprecated Use `PeerAdapters`. */
  PeerAdapters as PeerEdges,
} from './node/compose.ts'
export {
  /** @deprecated An internal. */
  GatedState,
} from './node/gated-state.ts'
export {
  /** @deprecated Use `requestLogStatus`. */
  requestLogStatus as askStanding,
} from './node/raft-rpc.ts'
export type {
  /** @deprecated Use `ReadGateDeps`. */
  ReadGateDeps as ReadGateParts,
} from './node/read-gate.ts'
export {
  /** @deprecated An internal. */
  ReadGate,
  /** @deprecated An internal. */
  type ReadGateDeps,
} from './node/read-gate.ts'
