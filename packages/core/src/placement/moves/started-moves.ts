import { type AbortOptions, type CidText, isEverywhere, type PeerId, type Pin } from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import type { PlacementDeps } from '../deps.ts'
import { Sizer } from '../reconciler/sizer.ts'

/**
 * Counts the moves that a rebalance has started. Another peer may be making them, so they are read from the pinset: a
 * move has started when a pin is allocated to a peer that it did not have at the start of the rebalance.
 */
export class StartedMoves implements Disposable {
  /** The size of the started pins. */
  bytes = 0
  readonly #deps: PlacementDeps
  readonly #pinsAtStart = new Map<PeerId, CidSet>()
  readonly #started = new CidSet()
  /** The started pins that are back on their old peers. */
  readonly #reverted = new Set<CidText>()
  readonly #unsized: Pin[] = []
  readonly #sizer: Sizer
  readonly #ended = new AbortController()

  constructor(deps: PlacementDeps) {
    this.#deps = deps
    this.#sizer = new Sizer(deps)
  }

  [Symbol.dispose](): void {
    this.#ended.abort()
    for (const cids of [...this.#pinsAtStart.values(), this.#started]) cids.clear()
  }

  get started(): number {
    return this.#started.size
  }

  get reverted(): number {
    return this.#reverted.size
  }

  async start(options: AbortOptions): Promise<void> {
    for await (const chunk of this.#deps.state.list(options))
      for (const { cid, allocations } of chunk)
        for (const peer of allocations) {
          const cids = this.#pinsAtStart.get(peer) ?? new CidSet()
          this.#pinsAtStart.set(peer, cids)
          cids.add(cid)
        }
    // The feed ends only with an error, when this object is disposed of or the peer stops.
    this.#follow({ signal: this.#ended.signal }).catch(() => undefined)
  }

  /** Adds the latest moves to `bytes`. */
  async measure(options: AbortOptions): Promise<void> {
    for (const size of await this.#sizer.sizesOf(this.#unsized.splice(0), options))
      this.bytes += size ?? this.#sizer.mean
  }

  /** Whether a pin existed at the start. Its timestamp does not tell, since a top-up renews that. */
  isOld(pin: Pin): boolean {
    return !isEverywhere(pin) && this.#pinsAtStart.values().some((cids) => cids.has(pin.cid))
  }

  hasNewPeer(pin: Pin): boolean {
    return pin.allocations.some((peer) => !this.#pinsAtStart.get(peer)?.has(pin.cid)) && this.isOld(pin)
  }

  async #follow(options: AbortOptions): Promise<void> {
    for await (const changes of this.#deps.changes.read(options))
      for (const change of changes) {
        if (change.type === 'pin') this.#note(change.pin)
        if (change.type === 'replaced')
          for await (const chunk of this.#deps.state.list(options)) for (const pin of chunk) this.#note(pin)
      }
  }

  #note(pin: Pin): void {
    const wasStarted = this.#started.has(pin.cid)
    if (this.hasNewPeer(pin)) {
      if (!wasStarted) this.#unsized.push(pin)
      this.#started.add(pin.cid)
      this.#reverted.delete(pin.cid)
    } else if (wasStarted && this.isOld(pin)) this.#reverted.add(pin.cid)
  }
}
