import {
  type AddedOutput,
  ClusterError,
  formatTime,
  isAllocatedTo,
  type Pin,
  PinKey,
  PinType,
  pinMarks,
} from '@cluster/interface'
import { catchUpBriefly, isLasting, now, ownPin } from '@cluster/peer-kit'
import type { Job, Root } from './job.ts'

/** The pin or request of the uploader that a root meets. It may have been written through another peer a moment ago. */
export async function existingPin({ deps, owner, signal }: Job, cid: Pin['cid']): Promise<Pin | undefined> {
  await catchUpBriefly(deps, { signal })
  const pin = owner === undefined ? await ownPin(deps.state, cid) : owner.existing?.(cid)
  return isLasting(pin, deps.clock) ? pin : undefined
}

/** Requests store their expiry less exactly than a client can give it. */
const secondOf = (time: bigint | undefined) => time && time / 1_000_000_000n

/** Tells the user which options of an upload have not taken effect, if any. */
export function keptOf(wanted: Pin, pin: Pin): Pick<AddedOutput, 'kept' | 'keptName'> | undefined {
  const { name, expireAt, replicationFactorMin: min, replicationFactorMax: max } = pin
  const keys = Object.keys(wanted.metadata).filter(
    (key) => pin.metadata[key] !== wanted.metadata[key] && !Object.values<string>(PinKey).includes(key),
  )
  const keepsName = wanted.name !== '' && name !== wanted.name
  const kept = [
    keepsName && `its name${name && ` ${JSON.stringify(name)}`}, not ${JSON.stringify(wanted.name)}`,
    secondOf(expireAt) !== secondOf(wanted.expireAt) &&
      `its expiry (${expireAt === undefined ? 'never' : formatTime(expireAt)})`,
    (min !== wanted.replicationFactorMin || max !== wanted.replicationFactorMax) &&
      `its replication (${min < 0 ? 'every peer' : [...new Set([min, max])].join(' to ')})`,
    keys.length > 0 && `its metadata ${keys.map((key) => JSON.stringify(key)).join(', ')}`,
  ].filter(Boolean)
  if (kept.length === 0) return undefined
  return {
    kept: `This content was pinned already, and keeps ${kept.join('; ')}. To change that, edit the pin.`,
    ...(keepsName && { keptName: name }),
  }
}

/** Pins one root of an upload, and returns the pin that is in effect. An existing one loses nothing. */
export async function commitRoot(job: Job, wanted: Pin, { cid, ...sized }: Root): Promise<Pin> {
  const { deps, owner, outputs, signal, by } = job
  // The ctl of 1.1.0 and 1.2.0 uploads to a temporary pin, and then removes that, even if the pin had existed before.
  if (pinMarks(wanted).uploadFor !== undefined)
    throw new ClusterError('BAD_REQUEST', { why: 'this is an upload of a ctl before 1.3.0: upgrade ipfs-cluster-ctl' })
  const { version, merged, loss } = (await owner?.pin(wanted, sized)) ?? {}
  if (version !== undefined) await outputs.amendLast(cid, { version, ...(loss && { loss }) })
  const pin =
    owner === undefined
      ? await deps.pins.pin(wanted, { signal, isUpload: true, merges: true, ...(by && { by }) })
      : await heldFor(job, wanted, merged)
  const kept = keptOf(wanted, pin)
  if (kept !== undefined) await outputs.amendLast(cid, kept)
  // The other peers have the only copy, and protect it from garbage collection only briefly unless they see the pin.
  if (!isAllocatedTo(pin, deps.self)) deps.policy.sync.publish()
  if (sized.size !== undefined) deps.capacity.sizes.known.record(pin, sized.size)
  // The wait for the copies must not count a failure from before this upload.
  return pin.name === wanted.name ? pin : { ...pin, timestamp: now(deps.clock) }
}

/** A request has no peers of its own. Those that had its content are in the pinset. */
async function heldFor({ deps }: Job, wanted: Pin, merged: Pin | undefined): Promise<Pin> {
  if (merged === undefined) return wanted
  const pin = {
    ...merged,
    timestamp: wanted.timestamp,
    allocations: merged.replicationFactorMax < 0 ? [] : wanted.allocations,
  }
  const stored = pin.replicationFactorMax > 0 ? await deps.state.get(pin.cid) : undefined
  if (stored?.type !== PinType.data) return pin
  return {
    ...pin,
    allocations: stored.allocations.length === 0 ? [] : [...new Set([...pin.allocations, ...stored.allocations])],
  }
}
