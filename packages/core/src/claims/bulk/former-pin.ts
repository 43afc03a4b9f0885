/** What an undo or a restore makes of a former pin. Both bring back content, and leave links as they are. */

import { higher } from '@cluster/accounts'
import { type Clock, kindOf, modeOfDepth, type Pin, PUBLIC_BACKUPS, pinMarks, rulesOf } from '@cluster/interface'
import { isPast, laterExpiry, mergedWithOlder, withLinkEndOf, withLinkOf } from '@cluster/peer-kit'
import { differingKeys, isPart } from '@cluster/pinset'
import type { Step } from './plan.ts'

type Time = Pick<Clock, 'now'>

/** Returns the step that writes a former pin exactly, or no step if the pinset has an identical pin. */
export function stepsToRestore(former: Pin, stored: Pin | undefined, clock: Time): readonly Step[] {
  const keys = stored === undefined ? [] : differingKeys(stored, former)
  if (stored !== undefined && keys.length === 0) return []
  if (former.cid === PUBLIC_BACKUPS.cid)
    return [{ change: 'keep', pin: former, what: 'only by `public-backups allow`' }]
  if (isPast(former.expireAt, clock)) return isPart(former) ? [] : [{ change: 'keep', pin: former, what: 'expired' }]
  return [{ change: stored === undefined ? 'add' : 'change', pin: former, what: keys.join(', ') }]
}

/** Like `stepsToRestore`, but `adapt` has the last word on the options, and a site or a takedown is never written. */
export function stepsKeepingLinks(
  former: Pin,
  stored: Pin | undefined,
  clock: Time,
  adapt: (former: Pin) => Pin,
): readonly Step[] {
  const keys = stored && differingKeys(stored, former)
  if (keys?.length === 0) return []
  const managed = rulesOf(former).managed ?? (stored && rulesOf(stored).managed)
  if (managed) return [{ change: 'keep', pin: former, what: managed.what, keepsLink: true }]
  const pin = adapt(withLinkOf(stored, former))
  const [step = { change: 'keep', pin, what: keys?.join(', ') ?? '' }] = stepsToRestore(pin, stored, clock)
  return [pinMarks(pin).published === pinMarks(former).published ? step : { ...step, keepsLink: true }]
}

/** An undo asks for the content back, so an expiry that has passed does not return with it. */
export const asUndone = (former: Pin, stored: Pin | undefined, clock: Time): Pin =>
  isPast(former.expireAt, clock) && kindOf(former) !== 'upload' ? { ...former, expireAt: stored?.expireAt } : former

/** A restore takes nothing from a pin that exists. */
export function asRestored(former: Pin, stored: Pin | undefined): Pin {
  if (stored?.type !== former.type || isPart(stored) || kindOf(stored) === 'upload') return former
  const maxDepth = higher(stored.maxDepth, former.maxDepth)
  return withLinkEndOf(stored, {
    ...former,
    ...mergedWithOlder(stored, former),
    expireAt: laterExpiry(stored.expireAt, former.expireAt),
    ...(maxDepth !== former.maxDepth && { maxDepth, mode: modeOfDepth(maxDepth) }),
    // The time decides which pin a name stands for.
    timestamp: stored.name === '' ? former.timestamp : stored.timestamp,
  })
}
