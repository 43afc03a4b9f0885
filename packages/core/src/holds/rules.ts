import type { HoldReason } from '@cluster/replica'

/** `auto_gc` starts an `automatic` collection, a lack of space a `full` one, and `ipfs gc` the other two. */
export type CollectionKind = 'automatic' | 'full' | 'manual' | 'forced'

/** When a hold is read (docs/internals/content.md#holds). */
export type Stage =
  /** Before an unpin. The IPFS pin then stays, and protects the blocks from every collection. */
  | 'unpin'
  /** Once a collection has paused the tracker, and pinned what it can. */
  | 'paused'
  /** Once it has made sure that the pinset is still synced. */
  | 'synced'
  /** Once it has held back the writes of uploads. These holds are of single blocks. */
  | 'quiet'
  /**
   * Once IPFS has read its pins, so that a root which is unpinned meanwhile has its hold by then. For a node that cannot
   * ask at that point, like `synced`.
   */
  | 'marked'

interface Rule {
  readonly stage: Stage
  /** The collections that delete the blocks all the same. */
  readonly yieldsTo: readonly CollectionKind[]
}

export const RULES: Readonly<Record<HoldReason, Rule>> = {
  allocated: { stage: 'unpin', yieldsTo: [] },
  'unpin-disabled': { stage: 'unpin', yieldsTo: [] },
  undo: { stage: 'unpin', yieldsTo: [] },
  handover: { stage: 'unpin', yieldsTo: [] },
  orphan: { stage: 'unpin', yieldsTo: [] },
  'foreign-pin': { stage: 'unpin', yieldsTo: [] },
  'taken-over': { stage: 'unpin', yieldsTo: [] },
  unconfirmed: { stage: 'paused', yieldsTo: ['forced'] },
  'new-pin': { stage: 'paused', yieldsTo: ['forced'] },
  'partial-download': { stage: 'paused', yieldsTo: ['forced', 'full'] },
  'lost-pin': { stage: 'paused', yieldsTo: ['forced'] },
  'whole-shard': { stage: 'synced', yieldsTo: [] },
  upload: { stage: 'quiet', yieldsTo: [] },
  'interrupted-upload': { stage: 'quiet', yieldsTo: ['forced', 'full'] },
  download: { stage: 'marked', yieldsTo: ['forced', 'full'] },
  'grace-period': { stage: 'marked', yieldsTo: ['forced', 'manual'] },
  'unknown-age': { stage: 'marked', yieldsTo: ['forced', 'manual'] },
}

export const yieldsTo = (reason: HoldReason, kind: CollectionKind): boolean => RULES[reason].yieldsTo.includes(kind)
