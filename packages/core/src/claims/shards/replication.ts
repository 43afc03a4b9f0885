import { higher } from '@cluster/accounts'
import { type AbortOptions, type CidText, type Pin, PinType } from '@cluster/interface'
import { ownPin } from '@cluster/peer-kit'
import { inPlaceOf, isPart, versionOf } from '@cluster/pinset'
import type { WriteDeps } from '../deps.ts'
import { planReallocation, refuse } from '../pin.ts'
import { changePart, liveAddsOf, type PartChange } from './part-changes.ts'
import { partsOfRoot, shardedRoots } from './roots.ts'

/** Only roots expire, but a restore leaves out the parts whose own expiry has passed. */
type Retention = Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax' | 'expireAt'>

const later = (a: bigint, b: bigint): bigint => (a > b ? a : b)

const highest = (a: Retention, b: Retention = a): Retention => ({
  replicationFactorMin: higher(a.replicationFactorMin, b.replicationFactorMin),
  replicationFactorMax: higher(a.replicationFactorMax, b.replicationFactorMax),
  expireAt: a.expireAt && b.expireAt && later(a.expireAt, b.expireAt),
})

const haveSameReplication = (a: Retention, b: Retention): boolean =>
  a.replicationFactorMin === b.replicationFactorMin && a.replicationFactorMax === b.replicationFactorMax

const areSame = (a: Retention, b: Retention): boolean => haveSameReplication(a, b) && a.expireAt === b.expireAt

/** The nodes of the cluster DAG stay on every peer. */
const neededBy = (root: Pin, part: Pin): Retention =>
  part.type === PinType.shard ? root : { ...part, expireAt: root.expireAt }

/**
 * Gives each part of these roots the highest replication and the latest expiry among the roots that share it. The
 * history needs only the roots, since an undo calls this again.
 */
export async function alignShards(
  deps: WriteDeps,
  roots: readonly CidText[],
  { mayLower, ...options }: { readonly mayLower: boolean } & AbortOptions,
): Promise<void> {
  await deps.policy.catchUp(options)
  const shards = new Map<CidText, { readonly seen: Pin; retention: Retention }>()
  for (const root of await Promise.all(roots.map((cid) => deps.state.get(cid)))) {
    if (root?.type !== PinType.meta) continue
    for (const cid of await partsOfRoot(deps, root, options)) {
      const seen = await ownPin(deps.state, cid)
      if (seen === undefined || !isPart(seen)) continue
      const isKept = !mayLower || liveAddsOf(deps, seen).length > 0
      shards.set(cid, {
        seen,
        retention: highest(root, shards.get(cid)?.retention ?? (isKept ? seen : neededBy(root, seen))),
      })
    }
  }
  const lowers = shards.values().some(({ seen, retention }) => !areSame(retention, highest(seen, retention)))
  for await (const root of lowers ? shardedRoots(deps, options) : [])
    for (const cid of await partsOfRoot(deps, root, options)) {
      const shard = shards.get(cid)
      if (shard !== undefined) shard.retention = highest(root, shard.retention)
    }
  for (const { seen, retention } of shards.values())
    if (!areSame(seen, retention)) await changePart(deps, seen.cid, (_, to) => plan(deps, seen, retention, to), options)
}

async function plan(deps: WriteDeps, seen: Pin, retention: Retention, options: AbortOptions): Promise<PartChange> {
  const stored = await ownPin(deps.state, seen.cid)
  if (stored === undefined || areSame(stored, retention)) return undefined
  // Another root may have come to share the shard since the roots were read.
  if (versionOf(stored) !== versionOf(seen))
    throw refuse(`the shard ${seen.cid} was changed at the same time: run the command again`)
  if (haveSameReplication(stored, retention))
    return { type: 'pin', pin: inPlaceOf(stored, { ...stored, ...retention }) }
  const pin = inPlaceOf(stored, { ...stored, ...retention, allocations: [] })
  if (retention.replicationFactorMax < 0) return { type: 'pin', pin }
  const { allocations, gained, size } = await planReallocation(deps, stored, pin, options)
  deps.placement.reserve(gained, size)
  return { type: 'pin', pin: { ...pin, allocations } }
}
