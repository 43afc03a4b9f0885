import type { Workers } from '@cluster/runtime'
import type { UndoDeps } from './history/deps.ts'
import { HistoryMaintenance } from './history/maintenance.ts'
import { purgeAll, purgeHere } from './history/purge.ts'
import { completeHistory, formerPins } from './history/queries.ts'
import { historyPage } from './history/sync.ts'

type Bound<F> = F extends (deps: UndoDeps, ...args: infer Args) => infer Result ? (...args: Args) => Result : never

/** The uses of the history that need the other peers or the tracker. */
export interface Undo {
  readonly complete: Bound<typeof completeHistory>
  readonly formerPins: Bound<typeof formerPins>
  readonly page: Bound<typeof historyPage>
  readonly purgeAll: Bound<typeof purgeAll>
  readonly purgeHere: Bound<typeof purgeHere>
}

/** Also adds the worker that maintains the history. */
export function createUndo(deps: UndoDeps, workers: Workers): Undo {
  new HistoryMaintenance(deps, workers)
  return {
    complete: completeHistory.bind(undefined, deps),
    formerPins: formerPins.bind(undefined, deps),
    page: historyPage.bind(undefined, deps),
    purgeAll: purgeAll.bind(undefined, deps),
    purgeHere: purgeHere.bind(undefined, deps),
  }
}
