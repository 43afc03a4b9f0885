import { ADMIN_ACCOUNT, type Operations } from '@cluster/interface'
import { applyChanges, editPins, restorePins, undoOperation } from '../claims/index.ts'
import type { AccountDeps } from './deps.ts'
import { accountEdit } from './edit.ts'
import { accountRestore, accountUndo } from './restore.ts'

/** The bulk changes of administrators, which cover pin requests together with plain pins. */
export function bulkHandlers(deps: AccountDeps) {
  const restore = accountRestore(deps)
  const undo = accountUndo(deps)
  return {
    restore: (backup, options) => restorePins(deps, backup, options, restore),
    bulk: (changes, options) => applyChanges(deps, changes, options, restore.steps),
    undo: (operation, options) => undoOperation(deps, operation, options, undo),
    editPins: (selection, edit, options) =>
      editPins(deps, { selection, edit }, options, { ...accountEdit(deps, ADMIN_ACCOUNT, edit), isExclusive: false }),
  } satisfies Partial<Operations>
}
