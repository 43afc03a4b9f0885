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
  /** @deprecated Use `Libp2pTransportParts`. */
  Libp2pTransportParts as Libp2pTransportDeps,
} from './transport/libp2p.ts'
