/** What an edit does to one pin. */

import { isDeepStrictEqual } from 'node:util'
import {
  type AbortOptions,
  type CidText,
  type Pin,
  type PinEdit,
  PinType,
  type RestoredPin,
  type WriteOptions,
  withOwnCid,
} from '@cluster/interface'
import { ownPin, readModifyWrite } from '@cluster/peer-kit'
import { differingKeys } from '@cluster/pinset'
import { checkNewLink } from '@cluster/publishing'
import type { WriteDeps } from '../deps.ts'
import { type PlanOptions, planReallocation, refuse, withFactors } from '../pin.ts'
import { assertNoRecord } from '../record-pins.ts'
import { weightOf } from './plan.ts'

/** The limit of a request that creates a pin. Repeated edits must not get around it. */
const WEIGHT_MAX = 64 * 1024

export function withEdit(pin: Pin, edit: PinEdit): Pin {
  const metadata = Object.entries({ ...pin.metadata, ...withOwnCid(pin.cid, edit.metadata ?? {}) })
  return {
    ...pin,
    name: edit.name ?? pin.name,
    replicationFactorMin: edit.replicationFactorMin ?? pin.replicationFactorMin,
    replicationFactorMax: edit.replicationFactorMax ?? pin.replicationFactorMax,
    expireAt: edit.expireAt === null ? undefined : (edit.expireAt ?? pin.expireAt),
    metadata: Object.fromEntries(metadata.filter((entry): entry is [string, string] => entry[1] !== null)),
    origins: edit.origins ?? pin.origins,
  }
}

async function planEdit(deps: WriteDeps, stored: Pin, edit: PinEdit, options: PlanOptions) {
  assertNoRecord(stored)
  const pin = withFactors(deps, withEdit(stored, edit))
  const keys = differingKeys(stored, pin)
  if (weightOf(pin) > Math.max(WEIGHT_MAX, weightOf(stored)))
    throw refuse(`the name, metadata and origins would have ${weightOf(pin)} characters: the maximum is ${WEIGHT_MAX}`)
  await checkNewLink(deps, pin, stored, options)
  const unmoved = { pin, keys, gained: [], size: undefined }
  if (!keys.includes('replication') || pin.replicationFactorMax < 0) return unmoved
  if (pin.type === PinType.meta) {
    // Only the shards have allocations. This refuses factors for which there are too few peers.
    await planReallocation(deps, { ...stored, allocations: deps.peerSet.storagePeers() }, pin, options)
    return unmoved
  }
  const { allocations, gained, size } = await planReallocation(deps, stored, pin, options)
  return { pin: { ...pin, allocations }, keys, gained, size }
}

/**
 * Plans the edit of the administrator's own pin, and returns the function that writes it, if anything changes. If the
 * pin is written in between, the edit applies to the new pin. If it is unpinned, it stays so.
 */
export async function prepareEdit(
  deps: WriteDeps,
  { cid, edit }: { readonly cid: CidText; readonly edit: PinEdit },
  report: (result: Partial<RestoredPin>) => void,
  options: PlanOptions & { readonly isDryRun?: boolean | undefined },
): Promise<((options: WriteOptions) => Promise<void>) | undefined> {
  const gone = () => void report({ change: 'keep', what: 'not pinned' })
  const stored = await ownPin(deps.state, cid)
  if (stored === undefined) return gone()
  const { pin, keys, gained, size } = await planEdit(deps, stored, edit, options)
  if (keys.length === 0) return void report({ change: 'keep' })
  report({ what: keys.join(', ') })
  if (!options.isDryRun) deps.placement.reserve(gained, size)
  const decide = async (attempt: AbortOptions) => {
    const latest = await ownPin(deps.state, cid)
    if (latest === undefined) return gone()
    return isDeepStrictEqual(latest, stored) ? pin : (await planEdit(deps, latest, edit, attempt)).pin
  }
  return (writes) => readModifyWrite(deps, 'logPin', decide, writes)
}
