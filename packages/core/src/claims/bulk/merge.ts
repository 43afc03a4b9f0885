/** What a merge does with the administrator's pins (docs/reference/backups.md#merging). */

import { type AbortOptions, kindOf, type Pin, PinKey, pinMarks } from '@cluster/interface'
import { ownPin, ownPins } from '@cluster/peer-kit'
import { isPart } from '@cluster/pinset'
import type { TemporaryStore } from '@cluster/replica'
import { formerPins } from '@cluster/replica'
import type { BulkDeps } from '../deps.ts'
import type { Step } from './plan.ts'

export const REMOVED_HERE = 'removed here'

/** Returns an error if the cluster would drop content earlier than the other side has promised. */
export const expiryConflict = <T extends bigint | number>(
  ours: T | undefined,
  theirs: T | undefined,
): string | undefined =>
  ours !== undefined && (theirs === undefined || theirs > ours)
    ? 'it expires earlier in the cluster than in the backup: to keep the content, pin it again'
    : undefined

function conflictOf(ours: Pin | undefined, theirs: Pin): string | undefined {
  if (ours?.maxDepth === 0 && theirs.maxDepth !== 0)
    return 'it is direct in the cluster, but recursive in the backup: to keep the content, pin it again'
  return expiryConflict(ours?.expireAt, theirs.expireAt)
}

/** Identifies one write of a pin. A CID that the other side has pinned again, or for longer, has another key. */
const keyOf = ({ cid, timestamp, expireAt }: Pin): Uint8Array => Buffer.from(`${cid} ${timestamp} ${expireAt}`)

const listNameOf = (pin: Pin): string | undefined => (kindOf(pin) === 'denylist' ? pinMarks(pin).recordKey : undefined)

/** Returns a function that turns the steps of a restore into those of a merge. It indexes the history in `level`. */
export async function pinMerger(
  deps: BulkDeps,
  { level }: TemporaryStore,
  { signal }: AbortOptions,
): Promise<(steps: readonly Step[]) => Promise<readonly Step[]>> {
  const options = signal ? { signal } : {}
  for await (const entries of formerPins(deps, options)) {
    const pins = ownPins(entries.map(({ pin }) => pin)).filter(({ timestamp }) => timestamp !== undefined)
    await level.batch(pins.map((pin) => ({ type: 'put', key: keyOf(pin), value: new Uint8Array() })))
  }
  const lists = new Set<string | undefined>()
  for await (const pins of deps.state.list({ criteria: { metadata: [[PinKey.recordKind, 'list']] }, ...options }))
    for (const pin of pins) lists.add(listNameOf(pin))
  return async (steps) => {
    const superseded = await level.getMany(steps.map(({ pin }) => keyOf(pin)))
    const merged = steps.map(async (step, i): Promise<readonly Step[]> => {
      const { change, pin, what } = step
      const isNew = superseded[i] === undefined
      if (change === 'add' && isNew) return [{ ...step, pin: beside(lists, pin), ifMissing: true }]
      if (isPart(pin)) return []
      const error = change === 'change' && isNew ? conflictOf(await ownPin(deps.state, pin.cid), pin) : undefined
      return [{ change: 'keep', pin, what: change === 'add' ? REMOVED_HERE : what, error }]
    })
    return (await Promise.all(merged)).flat()
  }
}

/** Renames a denylist whose name is taken. Only one version of a name is in force, so either side would lose rules. */
function beside(lists: ReadonlySet<string | undefined>, pin: Pin): Pin {
  const taken = listNameOf(pin)
  if (taken === undefined || !lists.has(taken)) return pin
  const name = `${taken.slice(0, 48)}-merged-${pin.cid.slice(-8)}`
  return { ...pin, name: `denylist ${name}`, metadata: { ...pin.metadata, [PinKey.recordKey]: name } }
}
