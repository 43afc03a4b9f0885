import { higher } from '@cluster/accounts'
import { type AbortOptions, type CidText, type Pin, PinType } from '@cluster/interface'
import { inPlaceOf, versionOf } from '@cluster/pinset'
import { ownPin } from '../../common/own-pins.ts'
import type { WriteDeps } from '../deps.ts'
import { planReallocation, refuse } from '../pin.ts'
import { changePart, liveAddsOf, type PartChange } from './part-changes.ts'
import { partsOfRoot, shardedRoots } from './roots.ts'

type Factors = Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax'>

const highest = (a: Factors, b: Factors = a): Factors => ({
  replicationFactorMin: higher(a.replicationFactorMin, b.replicationFactorMin),
  replicationFactorMax: higher(a.replicationFactorMax, b.replicationFactorMax),
})

const areSame = (a: Factors, b: Factors): boolean =>
  a.replicationFactorMin === b.replicationFactorMin && a.replicationFactorMax === b.replicationFactorMax

/**
 * Gives each shard of these roots the highest replication factors among the roots that share it. The history needs only
 * the roots, since an undo calls this again.
 */
export async function alignShards(
  deps: WriteDeps,
  roots: readonly CidText[],
  { mayLower, ...options }: { readonly mayLower: boolean } & AbortOptions,
): Promise<void> {
  await deps.policy.catchUp(options)
  const shards = new Map<CidText, { readonly seen: Pin; factors: Factors }>()
  for (const root of await Promise.all(roots.map((cid) => deps.state.get(cid)))) {
    if (root?.type !== PinType.meta) continue
    for (const cid of await partsOfRoot(deps, root, options)) {
      const seen = await ownPin(deps.state, cid)
      if (seen?.type !== PinType.shard) continue
      const isKept = !mayLower || liveAddsOf(deps, seen).length > 0
      shards.set(cid, { seen, factors: highest(root, shards.get(cid)?.factors ?? (isKept ? seen : root)) })
    }
  }
  const lowers = shards.values().some(({ seen, factors }) => !areSame(factors, highest(seen, factors)))
  for await (const root of lowers ? shardedRoots(deps, options) : [])
    for (const cid of await partsOfRoot(deps, root, options)) {
      const shard = shards.get(cid)
      if (shard !== undefined) shard.factors = highest(root, shard.factors)
    }
  for (const { seen, factors } of shards.values())
    if (!areSame(seen, factors)) await changePart(deps, seen.cid, (_, to) => plan(deps, seen, factors, to), options)
}

async function plan(deps: WriteDeps, seen: Pin, factors: Factors, options: AbortOptions): Promise<PartChange> {
  const stored = await ownPin(deps.state, seen.cid)
  if (stored === undefined || areSame(stored, factors)) return undefined
  // Another root may have come to share the shard since the roots were read.
  if (versionOf(stored) !== versionOf(seen))
    throw refuse(`the shard ${seen.cid} was changed at the same time: run the command again`)
  const pin = inPlaceOf(stored, { ...stored, ...factors, allocations: [] })
  if (factors.replicationFactorMax < 0) return { type: 'pin', pin }
  const { allocations, gained, size } = await planReallocation(deps, stored, pin, options)
  deps.placement.reserve(gained, size)
  return { type: 'pin', pin: { ...pin, allocations } }
}
