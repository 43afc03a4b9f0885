import { formatTime, isAllocatedTo, type Pin, PinKey, PinType, pinMarks } from '@cluster/interface'
import { within } from '@cluster/runtime'
import { isLasting, mergedPin } from '../../../common/merged-options.ts'
import { ownPin } from '../../../common/own-pins.ts'
import { now } from '../../../common/time.ts'
import type { Job, Root } from './job.ts'

/** A leader that takes longer is probably gone. The write then waits for the next one, and reports its own errors. */
const CATCH_UP_MS = 2_000

/** The pin or request of the uploader that a root meets. It may have been written through another peer a moment ago. */
export async function existingPin({ deps, owner, signal }: Job, cid: Pin['cid']): Promise<Pin | undefined> {
  await within(deps.clock, CATCH_UP_MS, { signal }, (to) => deps.policy.catchUp(to)).catch(() =>
    signal.throwIfAborted(),
  )
  const pin = owner === undefined ? await ownPin(deps.state, cid) : owner.existing?.(cid)
  return isLasting(pin, deps.clock) ? pin : undefined
}

/** Tells the user which options of an upload have not taken effect, if any. */
export function keptText(wanted: Pin, pin: Pin): string | undefined {
  const { name, expireAt, replicationFactorMin: min, replicationFactorMax: max } = pin
  const keys = Object.keys(wanted.metadata).filter(
    (key) => pin.metadata[key] !== wanted.metadata[key] && !Object.values<string>(PinKey).includes(key),
  )
  const kept = [
    wanted.name !== '' &&
      name !== wanted.name &&
      `its name ${JSON.stringify(name)}, not ${JSON.stringify(wanted.name)}`,
    expireAt !== wanted.expireAt && `its expiry (${expireAt === undefined ? 'never' : formatTime(expireAt)})`,
    (min !== wanted.replicationFactorMin || max !== wanted.replicationFactorMax) &&
      `its replication (${min < 0 ? 'every peer' : [...new Set([min, max])].join(' to ')})`,
    keys.length > 0 && `its metadata ${keys.map((key) => JSON.stringify(key)).join(', ')}`,
  ].filter(Boolean)
  return kept.length === 0
    ? undefined
    : `This content was pinned already, and keeps ${kept.join('; ')}. To change that, edit the pin.`
}

/** The peers that have just taken the content come first. Those of the existing pin fill up its replication. */
function allocationsOf({ deps }: Job, existing: Pin, { allocations, replicationFactorMax: max }: Pin) {
  const { up = [], down = [] } = Object.groupBy(existing.allocations, (peer) =>
    deps.placement.isUp(peer) ? 'up' : 'down',
  )
  return max < 0 ? [] : [...new Set([...allocations, ...up, ...down])].slice(0, max)
}

/** Pins one root of an upload, and returns the pin that is in effect. An existing one loses nothing. */
export async function commitRoot(job: Job, given: Pin, { cid, ...sized }: Root): Promise<Pin> {
  const { deps, owner, outputs, signal, by } = job
  const existing = await existingPin(job, cid)
  // ctl 1.1.0 and 1.2.0 upload to a temporary pin, and remove it unless they are told that it is another one.
  const isTemporary = existing !== undefined && pinMarks(given).uploadFor !== undefined
  const wanted = isTemporary ? { ...given, name: '', metadata: {}, expireAt: existing.expireAt } : given
  const merged = existing === undefined ? wanted : mergedPin(existing, wanted)
  const placed = existing === undefined ? merged : { ...merged, allocations: allocationsOf(job, existing, merged) }
  const version = await owner?.pin(wanted, sized)
  if (version !== undefined) await outputs.amendLast(cid, { version })
  // A new time would make the pin the newest of a name that the user has not mentioned.
  const options = { signal, isUpload: true, keepsTimestamp: merged.name !== wanted.name, ...(by && { by }) }
  const pin = owner === undefined ? await deps.pins.pin(placed, options) : await heldFor(job, placed, existing)
  const kept = keptText(wanted, merged)
  if (isTemporary)
    await outputs.push({ name: '', cid, bytes: undefined, size: undefined, allocations: [], existed: true }, true)
  else if (kept !== undefined) await outputs.amendLast(cid, { kept })
  // The other peers have the only copy, and protect it from garbage collection only briefly unless they see the pin.
  if (!isAllocatedTo(pin, deps.self)) deps.policy.sync.publish()
  if (sized.size !== undefined) deps.capacity.sizes.known.record(pin, sized.size)
  // The wait for the copies must not count a failure from before this upload.
  return options.keepsTimestamp ? { ...pin, timestamp: now(deps.clock) } : pin
}

/** A request has no peers of its own. Those that had its content are in the pinset. */
async function heldFor({ deps }: Job, pin: Pin, existing: Pin | undefined): Promise<Pin> {
  const stored = existing && pin.replicationFactorMax > 0 ? await deps.state.get(pin.cid) : undefined
  if (stored?.type !== PinType.data) return pin
  return {
    ...pin,
    allocations: stored.allocations.length === 0 ? [] : [...new Set([...pin.allocations, ...stored.allocations])],
  }
}
