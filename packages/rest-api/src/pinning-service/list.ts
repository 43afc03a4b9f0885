import type { AbortOptions, ClusterApi, GlobalPinInfo } from '@cluster/interface'
import type { Filter } from './filter.ts'
import { type PinStatus, pinStatusOf } from './pin-status.ts'

/** Maximum concurrent status lookups per request. */
const PARALLEL = 16

const newestFirst = ({ created: a = 0n }: PinStatus, { created: b = 0n }: PinStatus): number =>
  a < b ? 1 : a > b ? -1 : 0

/**
 * Keeps the newest `limit` pins, while holding at most about twice that number in memory. Also keeps any pin that has
 * the same timestamp as the oldest of those. Such a pin would otherwise be missed, because the next page only has
 * strictly older pins.
 */
class Newest {
  readonly #limit: number
  #pins: PinStatus[] = []
  #pruneAt: number
  count = 0

  constructor(limit: number) {
    this.#limit = limit
    this.#pruneAt = 2 * limit
  }

  add(pin: PinStatus): void {
    this.count++
    this.#pins.push(pin)
    if (this.#pins.length < this.#pruneAt) return
    this.#pins = this.result()
    this.#pruneAt = 2 * Math.max(this.#limit, this.#pins.length)
  }

  result(): PinStatus[] {
    const pins = this.#pins.sort(newestFirst)
    if (this.#limit === 0) return []
    const last = pins[this.#limit - 1]
    return last === undefined ? pins : pins.filter((pin) => newestFirst(pin, last) <= 0)
  }
}

async function* statusesOf(
  api: ClusterApi,
  filter: Filter,
  options: AbortOptions,
): AsyncIterable<readonly GlobalPinInfo[]> {
  if (filter.cids.length === 0) return yield* api.statusAll(filter.statuses, options)
  for (let start = 0; start < filter.cids.length; start += PARALLEL) {
    const batch = filter.cids.slice(start, start + PARALLEL)
    yield await Promise.all(batch.map((cid) => api.status(cid, options)))
  }
}

/** Returns the newest matching pins, newest first, and the total number of matches. */
export const listPins = async (
  api: ClusterApi,
  filter: Filter,
  options: AbortOptions,
): Promise<{ count: number; results: readonly PinStatus[] }> => {
  const newest = new Newest(filter.limit)
  for await (const infos of statusesOf(api, filter, options)) {
    for (const info of infos) {
      const pin = pinStatusOf(info)
      if (pin !== undefined && filter.matches(pin)) newest.add(pin)
    }
  }
  return { count: newest.count, results: newest.result() }
}
