import type { Outage } from './peers.ts'

/**
 * A command line of ctl, and what it must do while one of three peers is absent. All texts can use these variables:
 *
 * - `$ABSENT`, `$HERE` and `$OTHER`: the names of the absent peer, of the one that ctl contacts, and of the third.
 *   `$ABSENT_ID` and so on are their IDs.
 * - `$EVERYWHERE`, `$ONCE`, `$TWICE` and `$TWICE_MORE`: the CIDs of older pins with the factors -1, 1, 2 and 2. The
 *   absent peer has a replica of each, and their content is the name of the variable.
 * - `$NAME`: a name that no other row uses. `$FILE` is a file with that text, `$DIR` a directory with it as index.html,
 *   and `$OUT` a path that does not exist.
 * - `$REMOTE`: a CID that only the IPFS network has.
 *
 * In expected output, `*` stands for any part of one line.
 */
export interface Row {
  /** Commands that must succeed first. `X=COMMAND` sets `$X` to the first word of the output. */
  readonly given?: readonly string[]
  /** The text of `$OUT`, for a command that reads a file. */
  readonly input?: string
  /** Gives the account `$NAME` the object `s3://photos/a/b` with the text `$NAME`, after `given`. Only in memory. */
  readonly hasObject?: true
  readonly line: string
  /** `$OUTPUT` is the first word of the output, for what follows. */
  readonly prints?: string | readonly string[]
  /** A text in the file `$OUT`. */
  readonly writes?: string
  /** A command that must show the effect through the third peer, or through the contacted one if it `isLocal`. */
  readonly effect?: Effect
  /** The exit code of a command whose job is to report the outage. Default: 0. */
  readonly verdict?: number
  /** Without it, the command must work in every outage. */
  readonly needsPeer?: Need | undefined
  /** Commands that undo what would disturb later rows. */
  readonly after?: readonly string[]
  /** The outages in which the row runs. Default: all. */
  readonly during?: readonly Outage[]
  /** For a row that only one kind of cluster can run. */
  readonly only?: Kind
}

export type Kind = 'in memory' | 'with daemons'

export type Effect = { readonly line: string; readonly isLocal?: true } & (
  | { readonly prints: string | readonly string[] }
  | { readonly lacks: string }
)

/** The command must then fail with `code`, or one of them, and name the absent peer. `effect` is not checked. */
export interface Need {
  readonly why: string
  readonly code: number | readonly number[]
  /** Default: all. */
  readonly outages?: readonly Outage[]
}
