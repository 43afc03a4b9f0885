/** The port through which features say why content may not be deleted. The rules are in `core/src/holds/rules.ts`. */

import type { AbortOptions, CidText, Pin } from '@cluster/interface'

export type HoldReason =
  | 'allocated'
  | 'unpin-disabled'
  | 'undo'
  | 'handover'
  | 'orphan'
  | 'foreign-pin'
  | 'taken-over'
  | 'unconfirmed'
  | 'new-pin'
  | 'partial-download'
  | 'lost-pin'
  | 'whole-shard'
  | 'upload'
  | 'interrupted-upload'
  | 'download'
  | 'grace-period'
  | 'unknown-age'

/** A reason why this peer may not delete the blocks of a DAG. */
export interface Hold {
  readonly root: CidText
  /** As a pin's `maxDepth`. */
  readonly depth: number
  readonly reason: HoldReason
  /** When it ends, in Unix milliseconds. Undefined if an event ends it, such as a confirmation by another peer. */
  readonly until?: number | undefined
  /** For removed content: the operations that can be undone. Purging all of them ends the hold. */
  readonly operations?: readonly string[] | undefined
  /** The root is that of sharded content, so the blocks are under the IPFS pins of its shards. */
  readonly isSharded?: boolean
  /** For a handover: how many other replicas are confirmed, and how many must be. */
  readonly cover?: { readonly held: number; readonly needed: number }
  /**
   * For a pin of the pinset: `pinned` if IPFS keeps what is left of it anyway, `was-whole` if a missing block may hide
   * others, and `growing` if its download may go on.
   */
  readonly copy?: 'pinned' | 'was-whole' | 'growing'
}

export interface LookUpOptions extends AbortOptions {
  /** Nothing is about to be deleted, so the source records nothing, and has no peer read its replica. */
  readonly isDryRun?: boolean
}

export interface ListOptions extends AbortOptions {
  /** Whether the collection deletes what is held for this reason. The source then need not look for such holds. */
  readonly overrides: (reason: HoldReason) => boolean
  /** The pins of the pinset that IPFS has just failed to pin from its stored blocks. */
  readonly unpinned: readonly CidText[]
}

/** Derives holds from a feature's own state. `pin` is always the root's entry in the pinset. */
export interface HoldSource {
  readonly reasons: readonly HoldReason[]
  /** Looks up a root without waiting for anything. */
  peek?(root: CidText, pin: Pin | undefined): Hold | undefined
  lookUp?(root: CidText, pin: Pin | undefined, options: LookUpOptions): Promise<Hold | undefined>
  /** Asks other peers for what `list` needs, while pins and uploads still run. The result lasts for the collection. */
  prepare?(options: AbortOptions): Promise<Disposable>
  /** Yields the holds that no IPFS pin protects, in chunks. */
  list?(options: ListOptions): AsyncIterable<readonly Hold[]>
}

export interface Holds {
  /** Whether a collection is running that learns of no hold after its start. */
  readonly isExclusive: boolean
  register(source: HoldSource): void
  /** Tells a running concurrent collection of a hold. It is released with that collection: a source lists it for the next. */
  add(hold: Hold): void
  /** Like `add`, but waits for an exclusive collection. Afterwards, the running one deletes no more of the DAG. */
  protect(hold: Hold, options: AbortOptions): Promise<void>
}
