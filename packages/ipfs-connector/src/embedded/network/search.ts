import { type Clock, type DialFailure, errorText, type ProviderSearch } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'
import type { CID } from 'multiformats/cid'
import { type Gateways, gatewayOf } from './gateways.ts'
import { failureOf, type Provider, type Router } from './router.ts'

const FIRST_BACKOFF_MS = 2_000
const MAX_BACKOFF_MS = 60_000
/** The providers that are tried per lookup. The next lookup goes on with the others. */
const PROVIDERS_PER_LOOKUP = 8
const GATEWAYS_PER_PROVIDER = 2
const MAX_PROVIDERS = 256

export interface SearchDeps {
  readonly routers: readonly Router[]
  readonly gateways: Pick<Gateways, 'add' | 'dispatch'>
  readonly clock: Clock
  /** Fires when the pin ends. */
  readonly signal: AbortSignal
  lookUp(router: Router, cid: CID, onProvider: (provider: Provider) => void): Promise<void>
  /** Dials a provider, and sends it the pin's wants. */
  connect(provider: Provider): Promise<void>
  report(search: ProviderSearch): void
}

interface RouterState {
  readonly router: Router
  readonly tried: Set<string>
  dueAt: number
  backoffMs: number
  error?: string
}

/** The search for one pin's providers. Each router has its own schedule, so a slow one delays no other. */
export class Search {
  readonly #deps: SearchDeps
  readonly #states: RouterState[]
  readonly #providers = lru<{ failure?: DialFailure }>(MAX_PROVIDERS)
  #isAnswered = false

  constructor(deps: SearchDeps) {
    this.#deps = deps
    this.#states = deps.routers.map((router) => ({ router, tried: new Set(), dueAt: 0, backoffMs: FIRST_BACKOFF_MS }))
    this.#report()
  }

  get isDue(): boolean {
    return this.#due.length > 0
  }

  /** Asks the routers that are neither busy nor backing off. */
  find(cids: readonly CID[]): void {
    for (const state of this.#due) void this.#ask(state, cids)
  }

  onWant(): void {
    this.#deps.gateways.dispatch()
  }

  onBlock(): void {
    for (const state of this.#states) state.backoffMs = FIRST_BACKOFF_MS
  }

  get #due(): RouterState[] {
    return this.#states.filter(({ dueAt }) => dueAt <= this.#deps.clock.monotonic())
  }

  async #ask(state: RouterState, cids: readonly CID[]): Promise<void> {
    state.dueAt = Number.POSITIVE_INFINITY
    const untried = await Promise.all(cids.map((cid) => this.#lookUp(state, cid)))
    if (!untried.includes(true) || state.tried.size >= MAX_PROVIDERS) state.tried.clear()
    state.dueAt = this.#deps.clock.monotonic() + state.backoffMs
    state.backoffMs = Math.min(2 * state.backoffMs, MAX_BACKOFF_MS)
  }

  /** Returns whether providers were left untried. */
  async #lookUp(state: RouterState, cid: CID): Promise<boolean> {
    let found = 0
    try {
      await this.#deps.lookUp(state.router, cid, (provider) => {
        // A false address for a provider must not hide its true one.
        const claim = `${provider.id} ${provider.addresses}`
        if (state.tried.has(claim) || ++found > PROVIDERS_PER_LOOKUP) return
        state.tried.add(claim)
        this.#use(provider)
      })
      this.#isAnswered = true
    } catch (err) {
      state.error = `${state.router.name}: ${errorText(err)}`
    }
    this.#report()
    return found > PROVIDERS_PER_LOOKUP
  }

  /** Prefers Bitswap, and falls back on HTTP if the dial fails or the provider is found again. */
  #use(provider: Provider): void {
    const { id, addresses } = provider
    const known = this.#providers.get(id)
    const entry = known ?? {}
    this.#providers.set(id, entry)
    this.#isAnswered = true
    const settle = (failure?: DialFailure) => {
      if (failure === undefined) delete entry.failure
      else entry.failure = failure
      this.#report()
    }
    const urls = addresses.flatMap((address) => gatewayOf(address) ?? []).slice(0, GATEWAYS_PER_PROVIDER)
    const useHttp = () => {
      for (const url of urls) this.#deps.gateways.add(url, (err) => settle(failureOf(url, err)))
    }
    if (known !== undefined) useHttp()
    this.#deps.connect(provider).then(
      () => settle(),
      (err: unknown) => (urls.length > 0 ? useHttp() : settle(failureOf(id, err))),
    )
    this.#report()
  }

  #report(): void {
    if (!this.#deps.signal.aborted) this.#deps.report(this.#outcome())
  }

  #outcome(): ProviderSearch {
    if (this.#states.length === 0) return { outcome: 'no-routers' }
    const unreachable = [...this.#providers.values()].flatMap(({ failure }) => failure ?? [])
    if (this.#isAnswered) return { outcome: 'answered', providers: this.#providers.size, unreachable }
    const errors = this.#states.flatMap(({ error }) => error ?? [])
    return errors.length === this.#states.length ? { outcome: 'unanswered', errors } : { outcome: 'searching' }
  }
}
