/** Internals and former names that the first release exported. They stay importable, but should not be used. */

export type {
  /** @deprecated An internal. */
  Proposed,
  /** @deprecated An internal. */
  RaftCoreConfig,
  /** @deprecated An internal. */
  RaftInput,
  /** @deprecated An internal. */
  RaftOutput,
  /** @deprecated An internal. */
  ReadState,
  /** @deprecated An internal. */
  Refusal,
  /** @deprecated An internal. */
  RefusalCode,
  /** @deprecated An internal. */
  TraceEvent,
} from './core/types.ts'
export type {
  /** @deprecated Use `RaftNodeDeps`. */
  RaftNodeDeps as RaftNodeParts,
} from './node/raft-node.ts'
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
