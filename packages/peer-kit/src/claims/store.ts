/** The interface between the use cases in `core/src/claims` and the two stores of claims. */

import type { BackupLine, Command } from '@cluster/accounts'
import type {
  AbortOptions,
  BatchedWrite,
  ChangeOptions,
  Factors,
  Operations,
  PinSelection,
  RestoredPin,
  RestoreOptions,
  Rows,
} from '@cluster/interface'
import type { Claim } from './claim.ts'
import type { Step } from './step.ts'

export interface StepOptions extends ChangeOptions {
  readonly operation: string
  readonly isDryRun?: boolean | undefined
  /** The size of the content, if the caller has already started to look it up. */
  readonly size?: Promise<number | undefined> | undefined
  /** Corrects what is reported for the step. */
  report(result: Partial<RestoredPin>): void
}

/** A write that has been validated and placed. A bulk operation commits many together. */
export type PreparedWrite =
  | { readonly batched: BatchedWrite }
  | { run(): Promise<void> }
  /** `followUp` is committed if `commands` succeed. */
  | { readonly commands: readonly Command[]; readonly followUp?: readonly Command[] | undefined }

/** Resolves to undefined if there is nothing to write. */
export type Preparing = Promise<PreparedWrite | undefined>

export interface Update {
  readonly stored: Claim
  readonly edited: Claim
  /** Repeats the edit, for a store that can apply it to a claim that has changed in the meantime. */
  again(latest: Claim, options: AbortOptions): Promise<Claim>
}

/** The claims that one caller may see and change. Its methods only prepare writes, and commit none. */
export interface ClaimStore {
  /** The stored claim with the identity of `claim`. With `followsRename`, a version is also found under a new name. */
  get(claim: Claim, options?: { readonly followsRename: boolean }): Promise<Claim | undefined>
  /** Yields at least the selected claims. */
  list(selection: PinSelection, options: AbortOptions): AsyncIterable<readonly Claim[]>
  /**
   * Yields what one operation, or any, has removed or overwritten, newest first, and nothing for an unknown operation.
   * Undefined stands for a claim whose record is lost.
   */
  history(operation: string | undefined, options: AbortOptions): AsyncIterable<readonly (Claim | undefined)[]>
  /** Validates an edited claim, and fills in its defaults. */
  checked(edited: Claim, stored: Claim): Claim
  /** Writes a client's pin. */
  put(step: Step, options: StepOptions): Preparing
  /** Writes a claim from a backup or the history. */
  restore(step: Step, options: StepOptions): Preparing
  /** Never overwrites a concurrent change, unless the consensus provider has no conditional writes. */
  update(update: Update, options: StepOptions): Preparing
  /** A claim that is gone is no failure, so that an interrupted change can be repeated. */
  remove(step: Step, options: StepOptions): Preparing
}

export interface RequestStore extends ClaimStore {
  /** Throws BAD_REQUEST unless these versions of one name can get the name `to`. */
  assertMayRename(versions: readonly Claim[], to: string, options: AbortOptions): Promise<void>
  commit(
    commands: readonly Command[],
    options: AbortOptions,
  ): Promise<readonly { readonly error: Error | undefined; readonly isRecorded: boolean | undefined }[]>
}

/** The accounts and tokens, which an administrator's restore or undo brings back before their requests. */
export interface AccountRecords {
  beginRestore(options: RestoreOptions & AbortOptions): Promise<AccountRestore>
  /** Yields nothing unless the operation has changed an account. */
  undo(operation: string, options: AbortOptions): AsyncIterable<readonly Step[]>
  restore(step: Step, options: StepOptions): Preparing
}

export interface AccountRestore extends AsyncDisposable {
  /** The steps for the next lines of a backup. `ofClaims` decides about the requests among them. */
  stepsOf(
    lines: readonly BackupLine[],
    ofClaims: (formers: readonly Claim[]) => Promise<readonly Step[]>,
  ): Promise<readonly Step[]>
  /** Yields the requests in `rows` that the backup lacks. */
  others(rows: Rows): AsyncIterable<readonly Claim[]>
}

/** Some claims of one owner. */
export interface OwnedClaims {
  readonly claims: readonly Claim[]
  /** What the owner's quota makes of a default of the cluster. */
  defaultOf(factors: Factors): Factors
}

/** Also owns the plain pins. */
export interface Administrator {
  readonly account?: undefined
  readonly requests: RequestStore
  readonly records: AccountRecords
  /** Yields the requests and objects of all accounts. `requests` can edit them, but lists only the administrators' own. */
  allRequests(options: AbortOptions): AsyncIterable<OwnedClaims>
}

/** On whose behalf a use case runs. An account's scopes and quotas are part of its store. */
export type Caller =
  Administrator | { readonly account: string; readonly requests: RequestStore; readonly records?: undefined }

/** The use cases that every caller has. */
export type ClaimHandlers = Pick<Operations, 'bulk' | 'editPins' | 'undo' | 'history' | 'operations'>
