import type { Clock, PeerId, Pin, StateChange, StateReader } from '@cluster/interface'
import { isRecursive } from '../pins.ts'

/** The holders of a pin that has been moved or removed count for this long after a scan. */
const TTL_MS = 60_000
const SETS_MAX = 4_096

interface Deps {
  readonly state: Pick<StateReader, 'list'>
  readonly clock: Clock
}

/** The distinct allocations of the recursive pins. The pinset is scanned only on demand. */
export class HolderSets {
  readonly #deps: Deps
  readonly #sets = new Map<string, readonly PeerId[]>()
  #scan: Promise<void> | undefined
  #validUntil = Number.NEGATIVE_INFINITY
  /** Whether a snapshot has replaced the pinset since the last scan started. */
  #isReplaced = false

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Whether the allocations of every pin are known to pass the test. An empty list stands for all peers. */
  async every(test: (allocations: readonly PeerId[]) => boolean): Promise<boolean> {
    if (this.#isExpired())
      this.#scan ??= this.#rescan().finally(() => {
        this.#scan = undefined
      })
    await this.#scan
    return !this.#isReplaced && this.#sets.size < SETS_MAX && this.#sets.values().every(test)
  }

  apply(changes: readonly StateChange[]): void {
    if (this.#scan === undefined && this.#isExpired()) return
    for (const change of changes) {
      if (change.type === 'pin') this.#add(change.pin)
      if (change.type === 'replaced') this.#isReplaced = true
    }
  }

  #isExpired(): boolean {
    return this.#isReplaced || this.#deps.clock.monotonic() >= this.#validUntil
  }

  async #rescan(): Promise<void> {
    this.#sets.clear()
    this.#isReplaced = false
    this.#validUntil = Number.NEGATIVE_INFINITY
    for await (const pins of this.#deps.state.list()) for (const pin of pins) this.#add(pin)
    this.#validUntil = this.#deps.clock.monotonic() + TTL_MS
  }

  #add(pin: Pin): void {
    if (isRecursive(pin) && this.#sets.size < SETS_MAX)
      this.#sets.set(pin.allocations.toSorted().join(), pin.allocations)
  }
}
