/** What a merge does with claims (docs/reference/backups.md#merging). */

import type { AbortOptions } from '@cluster/interface'
import { type Claim, type ClaimStore, keptByMerge, REMOVED_HERE, type Step } from '@cluster/peer-kit'
import { isPart } from '@cluster/pinset'
import type { TemporaryStore } from '@cluster/replica'
import type { BulkDeps } from '../deps.ts'
import { besideDenylists, denylistNames } from '../record-pins.ts'

/** Returns an error if the cluster would drop content that the other side has promised to keep. */
function conflictOf(ours: Claim | undefined, theirs: Claim): string | undefined {
  if (ours?.maxDepth === 0 && theirs.maxDepth !== 0)
    return 'it is direct in the cluster, but recursive in the backup: to keep the content, pin it again'
  return ours?.expireAt !== undefined && (theirs.expireAt === undefined || theirs.expireAt > ours.expireAt)
    ? 'it expires earlier in the cluster than in the backup: to keep the content, pin it again'
    : undefined
}

/** Identifies one write of a claim. One that the other side has made anew, or has extended, has another key. */
const keyOf = ({ cid, timestamp, expireAt, request }: Claim): Uint8Array =>
  Buffer.from(
    `${request ? `${request.account} ${request.id} ${request.createdAt}` : `${cid} ${timestamp}`} ${expireAt}`,
  )

export type Merger = (store: ClaimStore, steps: readonly Step[]) => Promise<readonly Step[]>

/** Returns a function that turns the steps of a restore into those of a merge. It indexes the history in `level`. */
export async function mergerOf(
  { state }: BulkDeps,
  stores: readonly ClaimStore[],
  { level }: TemporaryStore,
  { signal }: AbortOptions,
): Promise<Merger> {
  const options = signal ? { signal } : {}
  for (const store of stores)
    for await (const formers of store.history(undefined, options)) {
      const keys = formers.flatMap((former) => (former?.timestamp === undefined ? [] : keyOf(former)))
      await level.batch(keys.map((key) => ({ type: 'put', key, value: new Uint8Array() })))
    }
  const lists = await denylistNames(state, options)
  return async (store, steps) => {
    const superseded = await level.getMany(steps.map(({ pin }) => keyOf(pin)))
    const merged = steps.map(async (step, i): Promise<readonly Step[]> => {
      const { change, pin } = step
      const isNew = superseded[i] === undefined
      if (change === 'add' && isNew) return [{ ...step, pin: besideDenylists(lists, pin), ifMissing: true }]
      if (isPart(pin)) return []
      if (change !== 'change') return [change === 'add' ? keptByMerge(step, REMOVED_HERE) : step]
      // The step of a plain pin names the options that differ.
      const kept: Step = pin.request ? keptByMerge(step, 'differs') : { ...step, change: 'keep' }
      return [{ ...kept, error: isNew ? conflictOf(await store.get(pin), pin) : undefined }]
    })
    return (await Promise.all(merged)).flat()
  }
}
