import type { CidText } from '@cluster/interface'
import { fingerprintOf } from '@cluster/pinset'
import type { Target } from './operation.ts'

/** With ten million pins in the overflow, one in seven other CIDs shares a bit with one of them. */
const BITS = 2 ** 26

export const OVERFLOW_TEXT = 'more pins or unpins are waiting than max_pin_queue_size allows in the queue'

/**
 * The bulk work that did not fit in the queue. It stays in the pinset and the ledger until a comparison finds it again,
 * so this needs 8 MiB however much work there is.
 */
export class Overflow {
  /** The latest target of each queue that has overflowed, by kind and account. */
  readonly #latest = new Map<string, { readonly target: Target; readonly number: number }>()
  /** A Bloom filter of the pins. */
  #pins: Uint8Array | undefined
  #added = 0

  get isEmpty(): boolean {
    return this.#latest.size === 0
  }

  /** One target for each queue that has overflowed. */
  targets(): IteratorObject<Target> {
    return this.#latest.values().map(({ target }) => target)
  }

  add(cid: CidText, target: Target): void {
    this.#latest.set(`${target.kind} ${target.account}`, { target, number: ++this.#added })
    if (target.kind !== 'pin') return
    const bit = bitOf(cid)
    this.#pins ??= new Uint8Array(BITS / 8)
    this.#pins[bit >> 3] = (this.#pins[bit >> 3] ?? 0) | (1 << (bit & 7))
  }

  /** False only if the CID is certainly not waiting to be pinned. */
  mayHavePin(cid: CidText): boolean {
    return hasBit(this.#pins, cid)
  }

  /** Returns a `mayHavePin` that keeps the pins which are waiting now, or undefined if there are none. */
  waitingPins(): ((cid: CidText) => boolean) | undefined {
    const pins = this.#pins
    return pins && ((cid) => hasBit(pins, cid))
  }

  /** Call this when a comparison with IPFS starts, and the returned function when it is complete. */
  beginComparison(): () => void {
    const added = this.#added
    return () => {
      for (const [key, { number }] of this.#latest) if (number <= added) this.#latest.delete(key)
      if (this.isEmpty) this.#pins = undefined
    }
  }
}

const bitOf = (cid: CidText): number => (fingerprintOf(cid)[0] ?? 0) % BITS

function hasBit(bits: Uint8Array | undefined, cid: CidText): boolean {
  if (bits === undefined) return false
  const bit = bitOf(cid)
  return ((bits[bit >> 3] ?? 0) & (1 << (bit & 7))) !== 0
}
