import type { AbortOptions } from '@cluster/interface'
import type { AccountDeps } from './deps.ts'

const INTERVAL_MS = 5_000
/** A token's use is written once the stored one is this old. */
const RESOLUTION_MS = 60_000
const USES_PER_COMMAND = 2_000

/** When tokens were last used. Each peer collects the uses through it, and commits them in one entry now and then. */
export class TokenUses {
  readonly #deps: AccountDeps
  readonly #unwritten = new Map<string, number>()

  constructor(deps: AccountDeps) {
    const run = (signal: AbortSignal) => this.#write({ signal })
    this.#deps = deps
    if (deps.consensus.accountLog)
      deps.workers.add({ name: 'recording the use of tokens', intervalMs: INTERVAL_MS, run })
  }

  record(id: string): void {
    this.#unwritten.set(id, Math.round(this.#deps.clock.now()))
  }

  lastOf(id: string): number | undefined {
    return Math.max(this.#unwritten.get(id) ?? 0, this.#deps.store.tables.lastUse(id) ?? 0) || undefined
  }

  async #write(options: AbortOptions): Promise<undefined> {
    const { store, clock } = this.#deps
    if (this.#unwritten.size === 0 || store.tables.version < 2) return
    const uses = [...this.#unwritten]
      .filter(([id]) => clock.now() - (store.tables.lastUse(id) ?? 0) >= RESOLUTION_MS)
      .slice(0, USES_PER_COMMAND)
    if (uses.length === 0) return
    await store.commit({ type: 'touch', uses }, options)
    for (const [id, at] of uses) if (this.#unwritten.get(id) === at) this.#unwritten.delete(id)
  }
}
