import { randomInt } from 'node:crypto'

/** The tables grow one at a time, so that no step takes long or doubles the memory. */
const TABLES = 256
const FIRST_SLOTS = 8
const LOAD_MAX = 0.8
const GROWTH = 1.5

interface Table {
  /** 0 marks a free slot. */
  slots: Float64Array
  size: number
}

/**
 * A set of strings that takes 10 to 15 bytes for each, outside the heap. It keeps 61 bits of a hash, so among 16 million
 * strings, one set in 10,000 claims one that was never added. Each set has seeds of its own, and so errs elsewhere.
 */
export class FingerprintSet {
  readonly #tables: (Table | undefined)[] = []
  readonly #seeds = [randomInt(2 ** 32), randomInt(2 ** 32)] as const

  has(text: string): boolean {
    const [index, print] = this.#hash(text)
    const slots = this.#tables[index]?.slots
    return slots?.[slotOf(slots, print)] === print
  }

  add(text: string): void {
    const [index, print] = this.#hash(text)
    const table = this.#tables[index] ?? { slots: new Float64Array(FIRST_SLOTS), size: 0 }
    this.#tables[index] = table
    const slot = slotOf(table.slots, print)
    if (table.slots[slot] === print) return
    table.slots[slot] = print
    if (++table.size <= table.slots.length * LOAD_MAX) return
    const slots = new Float64Array(Math.ceil(table.slots.length * GROWTH))
    for (const old of table.slots) if (old !== 0) slots[slotOf(slots, old)] = old
    table.slots = slots
  }

  #hash(text: string): readonly [table: number, print: number] {
    let [low, high] = this.#seeds
    for (let i = 0; i < text.length; i++) {
      low = Math.imul(low ^ text.charCodeAt(i), 0x85ebca6b)
      low ^= low >>> 15
      high = Math.imul(high ^ low, 0xc2b2ae35)
      high ^= high >>> 13
    }
    return [(high >>> 0) % TABLES, (high >>> 11) * 2 ** 32 + (low >>> 0) || 1]
  }
}

/** The slot that has the fingerprint, or the free one where it belongs. */
function slotOf(slots: Float64Array, print: number): number {
  let slot = (print >>> 0) % slots.length
  while (slots[slot] !== 0 && slots[slot] !== print) slot = (slot + 1) % slots.length
  return slot
}
