import { type AbortOptions, isEverywhere, type PeerId, type Pin, type Rebalance } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import type { PlacementDeps } from './deps.ts'
import { Sizer } from './reconciler/sizer.ts'

/** Counts the pins that have got a new peer since the start. Totals would not do: a peer may both gain and lose pins. */
export class Arrivals implements Disposable {
  readonly #deps: PlacementDeps
  /** The pins of each peer at the start. */
  readonly #before = new Map<PeerId, CidSet>()
  /** The pins that have had a new peer at any time. */
  readonly #started = new CidSet()
  readonly #sized = new CidSet()
  readonly #sizer: Sizer
  readonly #ended = new AbortController()
  #bytes = 0

  constructor(deps: PlacementDeps) {
    this.#deps = deps
    this.#sizer = new Sizer(deps)
  }

  [Symbol.dispose](): void {
    this.#ended.abort()
    for (const cids of [...this.#before.values(), this.#started, this.#sized]) cids.clear()
  }

  /** The size of all pins that `count` has found on a new peer. */
  get bytes(): number {
    return this.#bytes
  }

  async start(options: AbortOptions): Promise<void> {
    for await (const chunk of this.#deps.state.list(options))
      for (const { cid, allocations } of chunk)
        for (const peer of allocations) {
          const cids = this.#before.get(peer) ?? new CidSet()
          this.#before.set(peer, cids)
          cids.add(cid)
        }
    // The feed ends only with an error, when this object is disposed of or the peer stops.
    this.#follow().catch(() => undefined)
  }

  /** Whether a pin existed at the start. Its timestamp does not tell, since a top-up renews that. */
  isOld({ cid }: Pin): boolean {
    return this.#before.values().some((cids) => cids.has(cid))
  }

  async count(options: AbortOptions): Promise<Pick<Rebalance, 'moved' | 'reverted'>> {
    const { state } = this.#deps
    let [moved, reverted] = [0, 0]
    for await (const chunk of state.list(options)) {
      const arrived = chunk.filter((pin) => this.hasNewPeer(pin))
      moved += arrived.length
      const unsized = arrived.filter(({ cid }) => !this.#sized.has(cid))
      for (const { cid } of unsized) this.#sized.add(cid)
      for (const size of await this.#sizer.sizesOf(unsized, options)) this.#bytes += size ?? this.#sizer.mean
      for (const { cid } of chunk.filter((pin) => this.#started.has(pin.cid) && !this.hasNewPeer(pin))) {
        // The move may have started after the listing.
        const pin = await state.get(cid)
        if (pin !== undefined && !isEverywhere(pin) && !this.hasNewPeer(pin)) reverted++
      }
    }
    return { moved, ...(reverted > 0 && { reverted }) }
  }

  /** A move can start and be reverted between two counts. */
  async #follow(): Promise<void> {
    for await (const changes of this.#deps.changes.read({ signal: this.#ended.signal }))
      for (const change of changes)
        if (change.type === 'pin' && this.hasNewPeer(change.pin)) this.#started.add(change.pin.cid)
  }

  hasNewPeer(pin: Pin): boolean {
    return pin.allocations.some((peer) => !this.#before.get(peer)?.has(pin.cid)) && this.isOld(pin)
  }
}
