/** How accounts take part in bulk changes. `../../accounts` implements these ports. */

import type { BackupLine, Command } from '@cluster/accounts'
import type { AbortOptions, ChangeOptions, Pin, RestoredPin, RestoreOptions, Rows } from '@cluster/interface'
import type { Plan, Step } from './plan.ts'

export interface StepOptions extends ChangeOptions {
  readonly operation: string
  readonly isDryRun?: boolean | undefined
}

/** Carries out the steps that are about accounts rather than the administrator's pins. */
export interface AccountSteps {
  handles(step: Step): boolean
  /**
   * Changes nothing, except that it may remove a site that serves nothing. `result` corrects what is reported for the
   * step. `followUp` is committed if `commands` succeed.
   */
  prepare(
    step: Step,
    options: StepOptions,
  ): Promise<{ commands: readonly Command[]; followUp?: readonly Command[] | undefined; result?: Partial<RestoredPin> }>
  commit(
    commands: readonly Command[],
    options: AbortOptions,
  ): Promise<readonly { readonly error: Error | undefined; readonly isRecorded: boolean | undefined }[]>
}

export interface AccountRestore {
  readonly steps: AccountSteps
  begin(plan: Pick<Plan, 'add'>, options: RestoreOptions & AbortOptions): Promise<AccountPlanner>
}

interface AccountPlanner extends AsyncDisposable {
  add(lines: readonly BackupLine[]): Promise<void>
  /** Plans for the requests in `rows` that the backup lacks. */
  end(rows: Rows): Promise<void>
}

export interface AccountUndo {
  readonly steps: AccountSteps
  /** Leaves out the pinset's history, which only administrators may use. */
  readonly isExclusive?: boolean
  /** Resolves to whether the operation was found. */
  plan(plan: Plan, operation: string, options: { readonly checksContent: boolean } & AbortOptions): Promise<boolean>
}

export interface AccountEdit {
  readonly steps: AccountSteps
  /** Leaves out the administrator's own pins. */
  readonly isExclusive: boolean
  plan(plan: Plan, selects: (pin: Pin) => boolean, options: AbortOptions): Promise<void>
}
