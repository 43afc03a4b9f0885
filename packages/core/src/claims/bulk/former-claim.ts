/** What an undo or a restore makes of a former claim. Both bring back content, and leave links as they are. */

import { higher } from '@cluster/accounts'
import { type Clock, kindOf, modeOfDepth, PUBLIC_BACKUPS, pinMarks, rulesOf } from '@cluster/interface'
import {
  type Claim,
  changedOptions,
  isPast,
  laterExpiry,
  mergedWithOlder,
  type Step,
  stepOf,
  withLinkEndOf,
  withLinkOf,
} from '@cluster/peer-kit'
import { isPart } from '@cluster/pinset'

type Time = Pick<Clock, 'now'>

/** A request that has failed for good has no options to keep or to edit. */
export const unlessFailed = (claim: Claim | undefined): Claim | undefined =>
  claim?.request?.failure === undefined ? claim : undefined

/** Returns the step that writes a former claim exactly, or no step if an identical one is stored. */
export function stepsToRestore(former: Claim, stored: Claim | undefined, clock: Time): readonly Step[] {
  const current = unlessFailed(stored)
  const keys = current && changedOptions(current, former)
  if (keys?.length === 0) return []
  if (former.cid === PUBLIC_BACKUPS.cid && former.request === undefined)
    return [{ change: 'keep', pin: former, what: 'only by `public-backups allow`' }]
  if (isPast(former.expireAt, clock)) return isPart(former) ? [] : [{ change: 'keep', pin: former, what: 'expired' }]
  return [stepOf(stored === undefined ? 'add' : 'change', former, keys?.join(', '))]
}

/** Like `stepsToRestore`, but `adapt` has the last word on the options, and a site or a takedown is never written. */
export function stepsKeepingLinks(
  former: Claim,
  stored: Claim | undefined,
  clock: Time,
  adapt: (former: Claim, current: Claim | undefined, clock: Time) => Claim,
): readonly Step[] {
  const current = unlessFailed(stored)
  const keys = current && changedOptions(current, former)
  if (keys?.length === 0) return []
  const managed = rulesOf(former).managed ?? (current && rulesOf(current).managed)
  if (managed) return [{ change: 'keep', pin: former, what: managed.what, keepsLink: true }]
  const claim = adapt(withLinkOf(current, former), current, clock)
  const [step = stepOf('keep', claim, keys?.join(', '))] = stepsToRestore(claim, stored, clock)
  return [pinMarks(claim).published === pinMarks(former).published ? step : { ...step, keepsLink: true }]
}

/** If the former expiry has passed, the undo does not restore it, since the claim would be removed again at once. */
export const asUndone = (former: Claim, current: Claim | undefined, clock: Time): Claim =>
  isPast(former.expireAt, clock) && kindOf(former) !== 'upload' ? { ...former, expireAt: current?.expireAt } : former

/** A restore takes nothing from a claim that exists. */
export function asRestored(former: Claim, current: Claim | undefined): Claim {
  if (current?.type !== former.type || isPart(current) || kindOf(current) === 'upload') return former
  const maxDepth = higher(current.maxDepth, former.maxDepth)
  const { request } = current
  return withLinkEndOf(current, {
    ...former,
    ...mergedWithOlder(current, former),
    expireAt: laterExpiry(current.expireAt, former.expireAt),
    ...(maxDepth !== former.maxDepth && { maxDepth, mode: modeOfDepth(maxDepth) }),
    // The time decides which claim a name stands for.
    timestamp: current.name === '' ? former.timestamp : current.timestamp,
    ...(request &&
      former.request && {
        request: { ...former.request, id: request.id, createdAt: request.createdAt, keep: request.keep },
      }),
  })
}
