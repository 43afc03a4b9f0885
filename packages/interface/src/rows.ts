import type { AbortOptions } from './runtime.ts'

/** Keys are printable ASCII. Both bounds are exclusive. */
export interface RowRange extends AbortOptions {
  readonly gt: string
  readonly lt: string
  readonly isReversed?: boolean
  /** The size of the first chunk, for a reader that may need no more. */
  readonly chunk?: number
}

export type Row = readonly [key: string, value: string]

/** An ordered key-value store that is replicated together with the pinset. It holds the accounts. */
export interface Rows {
  get(key: string): string | undefined
  scan(range: RowRange): AsyncIterable<readonly Row[]>
}

/** A write to a row by the log entry at `index`. Undefined stands for a missing row. */
export interface RowWrite {
  readonly index: number
  readonly key: string
  readonly before: string | undefined
  readonly value: string | undefined
}

/** The accounts' state machine, as a consensus provider offers it. `@cluster/accounts` defines commands and outcomes. */
export interface AccountLog {
  readonly rows: Rows
  /** Calls `listener` after rows were written, or with undefined after a snapshot has replaced all of them. */
  onRows(listener: (writes: readonly RowWrite[] | undefined) => void): () => void
  /**
   * Commits commands in order, and resolves to their outcomes once this peer has applied them. Each is applied at
   * most once. Throws like `logPin`, and ACCOUNTS_UNSUPPORTED if a member would not understand them.
   */
  commit(commands: readonly string[], options?: AbortOptions): Promise<readonly string[]>
  /**
   * Like `commit`, but only on the leader, and only if `condition` holds for the rows that the commands will be applied
   * to. Otherwise it resolves to undefined. It never retries. Throws NOT_LEADER.
   */
  commitIf?(
    condition: () => boolean,
    commands: readonly string[],
    options?: AbortOptions,
  ): Promise<readonly string[] | undefined>
}
