import type { Operations } from '@cluster/interface'
import { type AbortOptions, type Clock, type GlobalPinInfo, millisOf } from '@cluster/interface'
import { fewPins } from '../http/few-pins.ts'
import type { Filter } from './filter.ts'
import { ALLOCATED, type PinStatus, pinStatusOf, SECOND } from './pin-status.ts'

/** Maximum concurrent status lookups per request. */
const PARALLEL = 16
/** Allowance for the time between taking a pin's timestamp and listing the pin. */
const COMMIT_MS = 250
/** A longer wait means that the clocks of the peers disagree. */
const MAX_WAIT_MS = 2_000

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
  api: Operations,
  filter: Filter,
  options: AbortOptions,
): AsyncIterable<readonly GlobalPinInfo[]> {
  const cids = filter.cids.length > 0 ? filter.cids : await fewPins(api, filter.criteria, options)
  if (cids === undefined) return yield* api.statusAll(ALLOCATED, { ...options, withReplication: true })
  for (let start = 0; start < cids.length; start += PARALLEL) {
    const batch = cids.slice(start, start + PARALLEL)
    yield await Promise.all(batch.map((cid) => api.status(cid, options)))
  }
}

interface Page {
  readonly count: number
  readonly results: readonly PinStatus[]
}

/**
 * Returns the newest matching pins, newest first, and the total number of matches.
 *
 * Within one second, `created` does not follow the order of pinning (see `createdOf`). A client that continues with
 * `after` would thus miss pins if it saw only part of a second. So if the newest pin is from a second that is not over,
 * this waits for its end, and then lists the pins up to that end.
 */
export async function listPins(
  { api, clock }: { readonly api: Operations; readonly clock: Clock },
  filter: Filter,
  options: AbortOptions,
): Promise<Page> {
  const startedAt = clock.now()
  const page = await scan(api, filter, options)
  const newest = page.results[0]?.created
  if (newest === undefined || filter.cids.length > 0) return page
  const end = (newest / SECOND + 1n) * SECOND
  const completeAt = millisOf(end) + COMMIT_MS
  if (completeAt <= startedAt || completeAt - clock.now() > MAX_WAIT_MS) return page
  await new Promise<void>((resolve) => clock.schedule(completeAt - clock.now(), resolve))
  return scan(api, { ...filter, matches: (pin) => (pin.created ?? 0n) < end && filter.matches(pin) }, options)
}

async function scan(api: Operations, filter: Filter, options: AbortOptions): Promise<Page> {
  const newest = new Newest(filter.limit)
  for await (const infos of statusesOf(api, filter, options)) {
    for (const info of infos) {
      const pin = pinStatusOf(info)
      if (pin !== undefined && filter.matches(pin)) newest.add(pin)
    }
  }
  return { count: newest.count, results: newest.result() }
}
