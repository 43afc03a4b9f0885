import type {
  AbortOptions,
  ChangeOptions,
  HistoryEntry,
  HistoryFilter,
  OperationSummary,
  PeerId,
  Purged,
  Startable,
} from '@cluster/interface'
import type { HistoryPage, HistoryRequest } from '../rpc/history.ts'
import type { UndoDeps } from './deps.ts'
import { HistoryMaintenance } from './maintenance.ts'
import { purgeAll, purgeHere } from './purge.ts'
import { listHistory, listOperations } from './queries.ts'
import { historyPage, peersWithoutHistory } from './sync.ts'

/** Reads the undo history, keeps it complete, and ends grace periods (docs/operations/undo.md). */
export class HistoryService {
  readonly maintenance: Startable
  readonly #deps: UndoDeps

  constructor(deps: UndoDeps) {
    this.#deps = deps
    this.maintenance = new HistoryMaintenance(deps)
  }

  list(options?: HistoryFilter & AbortOptions): AsyncIterable<readonly HistoryEntry[]> {
    return listHistory(this.#deps, options)
  }

  operations(options?: { limit?: number } & AbortOptions): Promise<readonly OperationSummary[]> {
    return listOperations(this.#deps, options)
  }

  purge(options?: { operation?: string | undefined } & ChangeOptions): Promise<readonly Purged[]> {
    return purgeAll(this.#deps, options)
  }

  purgeHere(operation: string | undefined, options: AbortOptions): Promise<number> {
    return purgeHere(this.#deps, operation, options)
  }

  page(request: HistoryRequest, options: AbortOptions): Promise<HistoryPage> {
    return historyPage(this.#deps, request, options)
  }

  peersWithoutHistory(options: AbortOptions): Promise<readonly PeerId[]> {
    return peersWithoutHistory(this.#deps, options)
  }
}
