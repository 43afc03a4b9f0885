import type { AbortOptions, ChangeOptions, PeerId, Purged, Startable } from '@cluster/interface'
import type { HistoryPage, HistoryRequest } from '../rpc/history.ts'
import { type Content, ContentCheck, hasContent } from './content-check.ts'
import type { UndoDeps } from './deps.ts'
import { HistoryMaintenance } from './maintenance.ts'
import { purgeAll, purgeHere } from './purge.ts'
import { completeHistory, formerPins } from './queries.ts'
import { historyPage, peersWithoutHistory } from './sync.ts'

/** Reads the undo history, keeps it complete, and ends grace periods (docs/operations/undo.md). */
export class HistoryService {
  readonly maintenance: Startable
  readonly #deps: UndoDeps

  constructor(deps: UndoDeps) {
    this.#deps = deps
    this.maintenance = new HistoryMaintenance(deps)
  }

  list(options?: Parameters<typeof formerPins>[1]): ReturnType<typeof formerPins> {
    return formerPins(this.#deps, options)
  }

  /** Resolves when the history includes every write acknowledged before the call. Throws HISTORY_INCOMPLETE. */
  complete(options: AbortOptions): Promise<void> {
    return completeHistory(this.#deps, options)
  }

  contentCheck(options: { readonly namesPeers: boolean } & AbortOptions): ContentCheck {
    return new ContentCheck(this.#deps, options)
  }

  hasContent(content: Content, options: AbortOptions): Promise<boolean> {
    return hasContent(this.#deps, content, options)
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
