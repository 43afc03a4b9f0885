/** Internals and former names that the first release exported. They stay importable, but should not be used. */

export type {
  /** @deprecated Internal to the Raft core; do not use. */
  Proposed,
  /** @deprecated Internal to the Raft core; do not use. */
  RaftCoreConfig,
  /** @deprecated Internal to the Raft core; do not use. */
  RaftInput,
  /** @deprecated Internal to the Raft core; do not use. */
  RaftOutput,
  /** @deprecated Internal to the Raft core; do not use. */
  ReadState,
  /** @deprecated Internal to the Raft core; do not use. */
  Refusal,
  /** @deprecated Internal to the Raft core; do not use. */
  RefusalCode,
  /** @deprecated Internal to the Raft core; do not use. */
  TraceEvent,
} from './core/types.ts'
export type {
  /** @deprecated Use `RaftNodeDeps`. */
  RaftNodeDeps as RaftNodeParts,
} from './node/loop.ts'
export type {
  /** @deprecated Use `StartInput`. */
  StartInput as StartFacts,
} from './start/decide.ts'
export type {
  /** @deprecated Use `LogAvailability`. */
  LogAvailability as Outlook,
} from './start/log-availability.ts'
export {
  /** @deprecated Use `logAvailabilityOf`. */
  logAvailabilityOf as outlookOf,
} from './start/log-availability.ts'
export type {
  /** @deprecated Use `LogStatus`. */
  LogStatus as LogStanding,
} from './start/log-status.ts'
export {
  /** @deprecated Use `newerLogStatus`. */
  newerLogStatus as laterWord,
} from './start/log-status.ts'
export type {
  /** @deprecated Use `Libp2pTransportDeps`. */
  Libp2pTransportDeps as Libp2pTransportParts,
} from './transport/libp2p.ts'
