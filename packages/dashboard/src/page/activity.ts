import { ADMIN_ACCOUNT, millisOf, type Pin, pinViews, type StateChange } from '@cluster/interface'

export interface SeenChange {
  readonly change: StateChange
  /** Undefined if the change was made before the page was opened. */
  readonly seenAt: number | undefined
  /** Whether an existing pin was edited or reallocated. The repeated writes of a new pin do not count. */
  readonly isUpdate?: boolean
}

const MAX_CHANGES = 50
/** A pin is no longer new at this age. */
const NEW_MS = 60_000

/** Whether the pin is a version of one of the administrators' named pins. */
export const isVersion = (pin: Pin): boolean => pinViews(pin).requesters.includes(ADMIN_ACCOUNT)

export const cidOf = (change: StateChange): string | undefined =>
  change.type === 'pin' ? change.pin.cid : change.type === 'unpin' ? change.cid : undefined

const writtenAt = ({ timestamp = 0n }: Pin): number => millisOf(timestamp)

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
  const isUpdate =
    change.type === 'pin' &&
    change.isUpdate === true &&
    (before === undefined ||
      listed?.isUpdate === true ||
      (seenAt ?? writtenAt(change.pin)) - writtenAt(before) > NEW_MS)
  // One upload may write its pin several times.
  const others = activity.filter((each) => each.change.type !== change.type || cidOf(each.change) !== cidOf(change))
  return [{ ...seen, isUpdate }, ...others].slice(0, MAX_CHANGES)
}

/**
 * Corrects a list of the pins with the newest timestamps by a change from before it was read, oldest first. A repair
 * renews the timestamp of a pin without a name, so the first write of about that time tells whether the pin is new.
 */
export const withEarlierChange = (activity: readonly SeenChange[], earlier: StateChange): readonly SeenChange[] =>
  activity.map((each) => {
    const { change } = each
    if (change.type !== 'pin' || earlier.type !== 'pin' || each.isUpdate !== undefined) return each
    const { pin, isUpdate = false } = earlier
    const isOfLine = pin.cid === change.pin.cid && writtenAt(change.pin) - writtenAt(pin) <= NEW_MS
    return isOfLine && pin.name === '' ? { ...each, isUpdate } : each
  })
