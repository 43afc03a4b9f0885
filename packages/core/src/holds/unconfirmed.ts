import { type AbortOptions, type CidText, type PeerId, type Pin, PinType, type StateReader } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { Hold, HoldSource, Ledger, ListOptions, PinNeeds, ReplicaChecker } from '@cluster/replica'
import { hadReplica } from '@cluster/replica'
import { inParallel } from '@cluster/runtime/parallel'
import { confirmedOf, mayHold, type ObservedPin } from '../holdings/observed.ts'
import type { Holdings } from '../holdings/service.ts'
import type { Survey } from '../holdings/survey.ts'

const CONCURRENCY = 4

export interface UnconfirmedDeps {
  readonly self: PeerId
  readonly state: Pick<StateReader, 'get'>
  readonly holdings: Pick<Holdings, 'survey' | 'ownReport' | 'lastSeen'>
  readonly ledger: Pick<Ledger, 'get'>
  readonly checker: Pick<ReplicaChecker, 'hasAllBlocks'>
  readonly needs: Pick<PinNeeds, 'needsRoot'>
  readonly ipfs: Pick<IpfsPort, 'protectsRemains'>
}

/**
 * Holds the blocks of each pin without a confirmed replica. They may be all that is left of the content, or the source
 * from which other peers are fetching it.
 */
export class UnconfirmedPins implements HoldSource {
  readonly reasons = ['unconfirmed', 'new-pin', 'partial-download'] as const
  readonly #deps: UnconfirmedDeps
  /** That of the running collection. */
  #survey: Survey | undefined

  constructor(deps: UnconfirmedDeps) {
    this.#deps = deps
  }

  async prepare(options: AbortOptions): Promise<Disposable> {
    const held = new DisposableStack()
    this.#survey = held.use(await this.#ask(options))
    held.defer(() => {
      this.#survey = undefined
    })
    return held
  }

  async *list({ overrides, ...options }: ListOptions): AsyncGenerator<readonly Hold[]> {
    if (this.#survey === undefined) throw new TypeError('a collection must call prepare before list')
    // This peer may have found a loss after the survey.
    const survey = this.#survey.with(await this.#deps.holdings.ownReport(options))
    for await (const chunk of survey.exceptions()) {
      const holds: Hold[] = []
      await inParallel(chunk.filter(isUnconfirmed), CONCURRENCY, async (observed) => {
        holds.push(...(await this.#holdsOf(observed, { ...options, tellsPartial: overrides('partial-download') })))
      })
      yield holds
    }
  }

  async lookUp(_root: CidText, pin: Pin | undefined, options: AbortOptions): Promise<Hold | undefined> {
    if (pin === undefined) return undefined
    using survey = await this.#ask(options)
    const [observed] = (await survey.observe([pin])).filter(isUnconfirmed)
    return observed && (await this.#holdsOf(observed, options))[0]
  }

  /** Whether the hold has ended for any of a plan's `unconfirmed` pins. Reads no blocks. */
  async isAnyReleased(kept: readonly CidText[], options: AbortOptions): Promise<boolean> {
    const { state, ledger } = this.#deps
    using survey = await this.#ask(options)
    for (const cid of kept) {
      const pin = await state.get(cid)
      const [observed] = pin === undefined ? [] : await survey.observe([pin])
      if (observed === undefined || !isUnconfirmed(observed)) return true
      if (!hadReplica(await ledger.get(cid)) && this.#wasNeverComplete(observed)) return true
    }
    return false
  }

  #ask(options: AbortOptions): Promise<Survey> {
    return this.#deps.holdings.survey({ ...options, listsGoPins: true })
  }

  /** Telling a partial download from a complete one reads its blocks, so without `tellsPartial` both are a `new-pin`. */
  async #holdsOf(
    observed: ObservedPin,
    { tellsPartial, ...options }: { readonly tellsPartial?: boolean } & AbortOptions,
  ): Promise<readonly Hold[]> {
    const { ipfs, ledger, checker, needs } = this.#deps
    const { pin } = observed
    const hold: Hold = { root: pin.cid, depth: pin.maxDepth, reason: 'unconfirmed', copy: 'growing' }
    if (await ipfs.protectsRemains(pin, options)) return [{ ...hold, copy: 'pinned' }]
    if (hadReplica(await ledger.get(pin.cid))) return [{ ...hold, copy: 'was-whole' }]
    if (!this.#wasNeverComplete(observed)) return [hold]
    if (!tellsPartial || (await checker.hasAllBlocks(pin, options))) return [{ ...hold, reason: 'new-pin' }]
    const partial: Hold = { ...hold, reason: 'partial-download' }
    return needs.needsRoot(pin) ? [partial, { ...hold, depth: 0, reason: 'new-pin' }] : [partial]
  }

  /** Whether no member may hold the pin, and this peer has neither had it, nor stopped its download for lack of a source. */
  #wasNeverComplete(observed: ObservedPin): boolean {
    const { self, holdings } = this.#deps
    return [...holdings.lastSeen.corrected(observed).replicas].every(([peer, state]) => {
      if (peer === self) return !['stalled', 'failed', 'repairing', 'damaged'].includes(state)
      return !mayHold(state)
    })
  }
}

const isUnconfirmed = (observed: ObservedPin): boolean => confirmedOf(observed) === 0

/**
 * Holds the shards that are allocated here and stored whole. Kubo can pin a shard only once it has fetched what its
 * blocks link to in other shards.
 */
export const wholeShards = ({ state, checker }: Pick<UnconfirmedDeps, 'state' | 'checker'>): HoldSource => ({
  reasons: ['whole-shard'],
  async *list({ unpinned, ...options }) {
    for (const root of unpinned) {
      const pin = await state.get(root)
      if (pin?.type === PinType.shard && (await checker.hasAllBlocks(pin, options)))
        yield [{ root, depth: pin.maxDepth, reason: 'whole-shard' }]
    }
  },
})
