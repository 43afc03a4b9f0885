import type { AbortOptions, CidText, Pin } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { Hold, HoldReason, HoldSource, Holds, ListOptions, LookUpOptions } from '@cluster/replica'
import { unlessAborted } from '@cluster/runtime'
import { type CollectionKind, RULES, type Stage, yieldsTo } from './rules.ts'

/** The holds that bind one collection. Disposing of it lets the next collection begin. */
export interface CollectionHolds extends Disposable {
  readonly kind: CollectionKind
  /** Returns the holds that were added since the last call. Undefined if the node has to be paused instead. */
  readonly takeAdded: (() => readonly Hold[]) | undefined
  /** Call this before the tracker is paused. */
  prepare(options: AbortOptions): Promise<void>
  /** Whether any source has holds at that stage. */
  reads(stage: Stage): boolean
  list(stage: Stage, options: Omit<ListOptions, 'overrides'>): AsyncIterable<readonly Hold[]>
}

/**
 * All reasons why this peer may not delete content (docs/internals/content.md#holds). It stores only the holds that are
 * added during a collection, and asks the sources for the others.
 */
export class HoldRegistry implements Holds {
  readonly #ipfs: Pick<IpfsPort, 'collectsConcurrently'>
  readonly #ofPins: HoldSource[] = []
  readonly #ofBlocks: HoldSource[] = []
  #running: { readonly ended: Promise<void>; readonly added: Hold[] | undefined } | undefined

  constructor(ipfs: Pick<IpfsPort, 'collectsConcurrently'>) {
    this.#ipfs = ipfs
  }

  get isExclusive(): boolean {
    return this.#running !== undefined && this.#running.added === undefined
  }

  register(source: HoldSource): void {
    const keepsPins = source.reasons.some((reason) => RULES[reason].stage === 'unpin')
    ;(keepsPins ? this.#ofPins : this.#ofBlocks).push(source)
  }

  add(hold: Hold): void {
    this.#running?.added?.push(hold)
  }

  async protect(hold: Hold, { signal }: AbortOptions): Promise<void> {
    if (this.#running?.added !== undefined) this.add(hold)
    else if (this.#running !== undefined) await unlessAborted(this.#running.ended, signal)
  }

  /** Returns the first hold on an IPFS pin that is known without waiting, and that `counts`. */
  peek(root: CidText, pin: Pin | undefined, counts: (hold: Hold) => boolean = () => true): Hold | undefined {
    for (const source of this.#ofPins) {
      const hold = source.peek?.(root, pin)
      if (hold !== undefined && counts(hold)) return hold
    }
    return undefined
  }

  /** Returns the first of the holds on an IPFS pin that `peek` cannot know. */
  async lookUp(root: CidText, pin: Pin | undefined, options: LookUpOptions): Promise<Hold | undefined> {
    for (const source of this.#ofPins) {
      const hold = source.lookUp && (await source.lookUp(root, pin, options))
      if (hold !== undefined) return hold
    }
    return undefined
  }

  /** Returns all holds on the IPFS pin of a root, or on its blocks if it has none. Changes nothing. */
  async of(root: CidText, pin: Pin | undefined, options: { readonly isPinned: boolean } & AbortOptions) {
    const dryRun = { ...options, isDryRun: true }
    const sources = options.isPinned ? this.#ofPins : this.#ofBlocks
    const holds = await Promise.all(sources.map((it) => it.peek?.(root, pin) ?? it.lookUp?.(root, pin, dryRun)))
    return holds.filter((hold) => hold !== undefined)
  }

  /** Waits for the previous collection. Call this before the new one catches up with the pinset. */
  async beginCollection(kind: CollectionKind, { signal }: AbortOptions): Promise<CollectionHolds> {
    while (this.#running !== undefined) await unlessAborted(this.#running.ended, signal)
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    const added: Hold[] | undefined = this.#ipfs.collectsConcurrently() ? [] : undefined
    this.#running = { ended, added }
    const held = new DisposableStack()
    held.defer(() => {
      this.#running = undefined
      resolve()
    })
    const overrides = (reason: HoldReason) => yieldsTo(reason, kind)
    const sources = this.#ofBlocks.filter(({ reasons }) => !reasons.every(overrides))
    const at = (stage: Stage) => sources.filter(({ reasons }) => reasons.some((it) => RULES[it].stage === stage))
    return {
      kind,
      takeAdded: added && (() => added.splice(0)),
      async prepare(options) {
        for (const source of sources) held.use(await source.prepare?.(options))
      },
      reads: (stage) => at(stage).length > 0,
      async *list(stage, options) {
        for (const source of at(stage))
          for await (const holds of source.list?.({ ...options, overrides }) ?? [])
            yield holds.filter(({ reason }) => !overrides(reason))
      },
      [Symbol.dispose]: () => held.dispose(),
    }
  }
}
