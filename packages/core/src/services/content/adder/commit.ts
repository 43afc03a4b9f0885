import { isAllocatedTo, nanosOf, type Pin, PinType } from '@cluster/interface'
import { ownPin } from '../../../common/own-pins.ts'
import type { Job, Root } from './job.ts'

/** Without `pinUpdate`, which would copy the options of another pin. */
const RECURSIVE = { mode: 'recursive', maxDepth: -1, pinUpdate: undefined } as const

/** Pins one root of an upload as `wanted`, unless `keepExisting` applies. Returns the pin that is in effect. */
export async function commitRoot(job: Job, wanted: Pin, { cid, ...sized }: Root): Promise<Pin> {
  const { deps, addOptions, owner, outputs, signal, by } = job
  const options = { signal, isUpload: true, ...(by && { by }) }
  const ofOwner = addOptions.keepExisting ? owner?.existing?.(cid) : undefined
  const existing = await (owner ? ofOwner : ownPin(deps.state, cid))
  // An expired pin is only waiting to be removed.
  if (
    addOptions.keepExisting &&
    existing !== undefined &&
    (existing.expireAt ?? Infinity) > nanosOf(deps.clock.now())
  ) {
    // A direct pin would leave the uploaded blocks to the garbage collector.
    if (existing.type === PinType.data && existing.maxDepth === 0)
      await deps.pins.pin({ ...existing, ...RECURSIVE }, options)
    const { allocations } = existing
    await outputs.push({ name: '', cid, bytes: undefined, size: undefined, allocations, existed: true }, true)
    return existing
  }
  const version = await owner?.pin(wanted, sized)
  if (version !== undefined) await outputs.reportVersion(cid, version)
  const pin = owner === undefined ? await deps.pins.pin(wanted, options) : wanted
  // The other peers have the only copy, and protect it from garbage collection only briefly unless they see the pin.
  if (!isAllocatedTo(pin, deps.self)) deps.policy.sync.publish()
  if (sized.size !== undefined) deps.capacity.sizes.known.record(pin, sized.size)
  return pin
}
