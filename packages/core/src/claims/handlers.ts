import type { Caller, ClaimHandlers } from '@cluster/peer-kit'
import { applyChanges } from './bulk/changes.ts'
import { editPins } from './bulk/edit.ts'
import { undoOperation } from './bulk/undo.ts'
import type { BulkDeps } from './deps.ts'
import { changesOf, historyEntries, operationSummaries } from './history.ts'

/** The use cases that serve administrators and accounts alike, on the stores of the caller. */
export const claimHandlers = (deps: BulkDeps, caller: Caller): ClaimHandlers => ({
  bulk: (changes, options) => applyChanges(deps, caller, changes, options),
  editPins: (selection, edit, options) => editPins(deps, caller, { selection, edit }, options),
  undo: (operation, options) => undoOperation(deps, caller, operation, options),
  history: (filter) => historyEntries(changesOf(deps, caller), filter),
  operations: (options) => operationSummaries(changesOf(deps, caller), options),
})
