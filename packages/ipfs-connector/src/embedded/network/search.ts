import { type Clock, type DialFailure, errorText, type PeerId, type ProviderSearch } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'
import type { CID } from 'multiformats/cid'
import { gatewayOf } from './addresses.ts'
import type { Gateways } from './gateways.ts'
import { failureOf, type Provider, type Router, Undialable } from './router.ts'

const FIRST_BACKOFF_MS = 2_000
const MAX_BACKOFF_MS = 60_000
const GATEWAYS_PER_PROVIDER = 2
const MAX_PROVIDERS = 256

export interface SearchDeps {
  readonly routers: readonly Router[]
  readonly gateways: Pick<Gateways, 'add' | 'askRecent' | 'dispatch'>
  readonly clock: Clock
  /** Fires when the pin ends. */
  readonly signal: AbortSignal
  findProviders(router: Router, cid: CID, onProvider: (provider: Provider) => void): Promise<void>
  findPeer(router: Router, id: PeerId): Promise<string[]>
  /** Dials a provider, and sends it the pin's wants. */
  connect(provider: Provider): Promise<void>
  report(search: ProviderSearch): void
}

interface RouterState {
  readonly router: Router
  dueAt: number
  backoffMs: number
  error?: string
}

interface ProviderState {
  failure: DialFailure | undefined
  /** Whether the routers have been asked for its address. Once per search spares them the dead providers. */
  wasLookedUp: boolean
}

/** The search for one pin's providers. Each router has its own schedule, so a slow one delays no other. */
export class Search {
  readonly #deps: SearchDeps
  readonly #states: RouterState[]
  readonly #providers = lru<ProviderState>(MAX_PROVIDERS)
  #isAnswered = false

  constructor(deps: SearchDeps) {
    this.#deps = deps
    this.#states = deps.routers.map((router) => ({ router, dueAt: 0, backoffMs: FIRST_BACKOFF_MS }))
    this.#report()
  }

  get isDue(): boolean {
    return this.#due.length > 0
  }

  /** Asks the routers that are neither busy nor backing off. */
  find(cids: readonly CID[]): void {
    for (const state of this.#due) void this.#ask(state, cids)
  }

  askRecentGateways(cid: CID): void {
    this.#deps.gateways.askRecent(cid)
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
    await Promise.all(cids.map((cid) => this.#lookUp(state, cid)))
    state.dueAt = this.#deps.clock.monotonic() + state.backoffMs
    state.backoffMs = Math.min(2 * state.backoffMs, MAX_BACKOFF_MS)
  }

  async #lookUp(state: RouterState, cid: CID): Promise<void> {
    try {
      await this.#deps.findProviders(state.router, cid, (provider) => void this.#use(provider))
      this.#isAnswered = true
    } catch (err) {
      state.error = `${state.router.name}: ${errorText(err)}`
    }
    this.#report()
  }

  /** Prefers Bitswap, and falls back on HTTP if the dial fails or the provider is found again. */
  async #use({ id, addresses }: Provider): Promise<void> {
    const known = this.#providers.get(id)
    const state = known ?? { failure: undefined, wasLookedUp: false }
    this.#providers.set(id, state)
    this.#isAnswered = true
    const settle = (failure?: DialFailure) => {
      state.failure = failure
      this.#report()
    }
    const urls = addresses.flatMap((address) => gatewayOf(address) ?? []).slice(0, GATEWAYS_PER_PROVIDER)
    const useHttp = () => {
      for (const url of urls) this.#deps.gateways.add(url, (err) => settle(failureOf(url, err)))
    }
    if (known !== undefined) useHttp()
    this.#report()
    try {
      if (addresses.length === 0) throw new Undialable('no-address')
      await this.#deps.connect({ id, addresses })
      settle()
    } catch (err) {
      if (urls.length > 0) return useHttp()
      settle(failureOf(id, err))
      if (state.wasLookedUp) return
      state.wasLookedUp = true
      await this.#useCurrentAddresses({ id, addresses })
    }
  }

  /** Asks every router where a provider is now, and tries each answer that has a new address. */
  async #useCurrentAddresses({ id, addresses: failed }: Provider): Promise<void> {
    const ask = async (router: Router) => {
      const addresses = await this.#deps.findPeer(router, id)
      if (addresses.some((address) => !failed.includes(address))) await this.#use({ id, addresses })
    }
    await Promise.allSettled(this.#deps.routers.map(ask))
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
