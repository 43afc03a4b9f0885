/** Internals that the first release exported. They stay importable, but should not be used: they may change. */

export {
  /** @deprecated Use `adminStateFile`. */
  adminStateFile as upkeepFile,
} from './cluster/admin-state-file.ts'
export type {
  /** @deprecated Use `PeerAdapters`. */
  PeerAdapters as PeerEdges,
} from './compose.ts'
export {
  /** @deprecated An internal. */
  CommitWatch,
  /** @deprecated An internal. */
  type HeardCommit,
} from './consensus/commit-watch.ts'
export {
  /** @deprecated An internal. */
  GatedState,
} from './consensus/gated-state.ts'
export {
  /** @deprecated An internal. */
  type InitPeer,
  /** @deprecated An internal. */
  initPeerOf,
} from './consensus/init-peerset.ts'
export type {
  /** @deprecated An internal. */
  MembershipDeps,
  /** @deprecated Use `MembershipDeps`. */
  MembershipDeps as MembershipParts,
} from './consensus/membership.ts'
export type {
  /** @deprecated An internal. */
  LeaderService,
  /** @deprecated An internal. */
  RaftConsensusDeps,
  /** @deprecated Use `RaftConsensusDeps`. */
  RaftConsensusDeps as RaftConsensusParts,
} from './consensus/raft-consensus.ts'
export type {
  /** @deprecated Use `StartRecord`. */
  StartRecord as StartNote,
} from './consensus/raft-folder.ts'
export {
  /** @deprecated An internal. */
  newClusterId,
} from './consensus/raft-folder.ts'
export type {
  /** @deprecated Use `ReadGateDeps`. */
  ReadGateDeps as ReadGateParts,
} from './consensus/read-gate.ts'
export {
  /** @deprecated An internal. */
  ReadGate,
  /** @deprecated An internal. */
  type ReadGateDeps,
} from './consensus/read-gate.ts'
export type {
  /** @deprecated Use `LogStatusHandler`. */
  LogStatusHandler as TellStanding,
  /** @deprecated Use `RequestLogStatus`. */
  RequestLogStatus as AskStanding,
} from './rpc/log-status.ts'
export {
  /** @deprecated Use `requestLogStatus`. */
  requestLogStatus as askStanding,
} from './rpc/log-status.ts'
export type {
  /** @deprecated An internal. */
  ChangeFeedDeps,
  /** @deprecated Use `ChangeFeedDeps`. */
  ChangeFeedDeps as ChangeFeedParts,
} from './state/change-feed.ts'
export {
  /** @deprecated Use `teeToSnapshot`. */
  teeToSnapshot as alsoAsSnapshot,
} from './state/snapshot-format.ts'
export {
  /** @deprecated An internal. */
  stateHash,
} from './state/state-hash.ts'
