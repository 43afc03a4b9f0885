/** Writes an upload over the administrator's pin of its CID, which loses nothing (`peer-kit/src/merged-options.ts`). */

import { isDeepStrictEqual } from 'node:util'
import type { AbortOptions, ChangeOptions, CidText, Pin } from '@cluster/interface'
import {
  asNewestOfName,
  catchUpBriefly,
  catchUpIfNew,
  isLasting,
  logPinned,
  mergedPin,
  ownPin,
  type Provenance,
  readModifyWrite,
} from '@cluster/peer-kit'
import { unlessAborted } from '@cluster/runtime'
import type { WriteDeps } from './deps.ts'
import { asPinOperation, planPin, withFactors } from './pin.ts'

type Options = ChangeOptions & Provenance

/** The peers that have just taken the content come first. Those of the existing pin fill up its replication. */
function allocationsOf({ placement }: WriteDeps, existing: Pin, { allocations, replicationFactorMax: max }: Pin) {
  const { up = [], down = [] } = Object.groupBy(existing.allocations, (peer) => (placement.isUp(peer) ? 'up' : 'down'))
  return max < 0 ? [] : [...new Set([...allocations, ...up, ...down])].slice(0, max)
}

async function planMerge(deps: WriteDeps, wanted: Pin, stored: Pin | undefined, options: Options) {
  const existing = isLasting(stored, deps.clock) ? stored : undefined
  const merged = existing === undefined ? wanted : mergedPin(existing, withFactors(deps, wanted))
  const placed =
    existing && options.isUpload ? { ...merged, allocations: allocationsOf(deps, existing, merged) } : merged
  // A new time would make the pin the newest of a name that the user has not mentioned.
  const keepsTimestamp = merged.name !== wanted.name
  const plan = await planPin(deps, deps.placement.asRequested(placed), { ...options, keepsTimestamp })
  deps.placement.reserve(plan.gained, plan.size)
  const pin = keepsTimestamp ? plan.pin : await asNewestOfName(deps, plan.pin, options)
  return { pin, size: plan.size, stored, keepsTimestamp }
}

async function mergePin(deps: WriteDeps, wanted: Pin, options: Options): Promise<Pin> {
  if (!options.isUpload) await catchUpIfNew(deps, wanted.cid, options)
  // Otherwise the leader refuses a write that was planned from an outdated pin.
  if (deps.consensus.conditionalWrites === undefined) await catchUpBriefly(deps, options)
  // The check of a new link can take longer than a write may, so the first plan precedes the write.
  let plan = await planMerge(deps, wanted, await ownPin(deps.state, wanted.cid), options)
  const decide = async (attempt: AbortOptions) => {
    const latest = await ownPin(deps.state, wanted.cid)
    if (!isDeepStrictEqual(latest, plan.stored))
      plan = await planMerge(deps, wanted, latest, { ...options, ...attempt })
    return plan.pin
  }
  const { keepsTimestamp } = plan
  await readModifyWrite(deps, 'logPin', decide, asPinOperation(deps, { ...options, keepsTimestamp }))
  if (plan.size !== undefined) deps.capacity.sizes.known.record(plan.pin, plan.size)
  logPinned(deps, plan.pin, options)
  return plan.pin
}

/** A peer's merges of one CID take turns. Of concurrent conditional writes only one succeeds, and the rest back off. */
export class Merges {
  readonly #deps: WriteDeps
  readonly #last = new Map<CidText, Promise<unknown>>()

  constructor(deps: WriteDeps) {
    this.#deps = deps
  }

  /** Returns the pin that is in effect. */
  pin(wanted: Pin, options: Options): Promise<Pin> {
    const { cid } = wanted
    const before = this.#last.get(cid) ?? Promise.resolve()
    const merged = unlessAborted(before, options.signal).then(() => mergePin(this.#deps, wanted, options))
    const over: Promise<unknown> = Promise.allSettled([before, merged]).then(
      () => this.#last.get(cid) === over && this.#last.delete(cid),
    )
    this.#last.set(cid, over)
    return merged
  }
}
