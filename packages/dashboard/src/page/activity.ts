import { ADMIN_ACCOUNT, isRecord, kindOf, millisOf, type Pin, pinViews, type StateChange } from '@cluster/interface'

export interface SeenChange {
  readonly change: StateChange
  /** Undefined if the change was made before the page was opened. */
  readonly seenAt: number | undefined
  /** Whether an existing pin was edited or reallocated. The change itself looks like that of a new pin. */
  readonly isUpdate?: boolean
}

const MAX_CHANGES = 50
/** A pin is no longer new at this age. */
const NEW_MS = 60_000

/** Whether the cluster has made the pin for its own use: a record, or the temporary pin of an upload. */
export const isInternal = (pin: Pin): boolean => isRecord(pin) || kindOf(pin) === 'upload'

/** Whether the pin is a version of one of the administrators' named pins. */
export const isVersion = (pin: Pin): boolean => pinViews(pin).requesters.includes(ADMIN_ACCOUNT)

export const cidOf = (change: StateChange): string | undefined =>
  change.type === 'pin' ? change.pin.cid : change.type === 'unpin' ? change.cid : undefined

/** Adds a change to the recent activity, which is newest first. */
export function withChange(activity: readonly SeenChange[], seen: SeenChange): readonly SeenChange[] {
  const { change, seenAt } = seen
  // An old `replaced` event only means that the peer has discarded its older pinset changes.
  if (change.type === 'replaced' && seenAt === undefined) return activity
  const listed = activity.find((each) => cidOf(each.change) === cidOf(change))
  const before = listed?.change.type === 'pin' ? listed.change.pin : undefined
  // A move or an edit keeps the timestamp, so the line that says when the pin was made is still true.
  if (change.type === 'pin' && before !== undefined && before.timestamp === change.pin.timestamp && !listed?.isUpdate)
    return activity.map((each) => (each === listed ? { ...each, change } : each))
  const madeAt = change.type === 'pin' && listed?.change.type !== 'unpin' ? (before ?? change.pin).timestamp : undefined
  const isUpdate = madeAt !== undefined && seenAt !== undefined && seenAt - millisOf(madeAt) > NEW_MS
  // One upload may write its pin several times.
  const others = activity.filter((each) => each.change.type !== change.type || cidOf(each.change) !== cidOf(change))
  return [{ ...seen, isUpdate }, ...others].slice(0, MAX_CHANGES)
}
