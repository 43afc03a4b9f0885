import type { BlockedPins, Pin, PinFault } from '@cluster/interface'

const EXAMPLES_MAX = 10
/** Pin names can be arbitrarily long, so they are truncated. */
const NAME_MAX = 200

/** Counts pins, and keeps the first few with their reasons. */
export class PinTally {
  #count: number
  readonly #examples: PinFault[]

  constructor({ count, examples }: BlockedPins = { count: 0, examples: [] }) {
    this.#count = count
    this.#examples = [...examples]
  }

  add({ cid, name }: Pin, why: string): void {
    if (this.#count++ < EXAMPLES_MAX) this.#examples.push({ cid, name: name.slice(0, NAME_MAX), why })
  }

  get result(): BlockedPins {
    return { count: this.#count, examples: [...this.#examples] }
  }
}
