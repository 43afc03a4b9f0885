import type { Clock, Pin } from '@cluster/interface'
import { differingKeys, isPart } from '@cluster/pinset'
import { isPast } from '../../../common/time.ts'
import type { Step } from './plan.ts'

/** Returns the step that restores a pin from a backup or the history, or no step if the pinset has an identical pin. */
export function stepsToRestore(former: Pin, stored: Pin | undefined, clock: Pick<Clock, 'now'>): readonly Step[] {
  const keys = stored === undefined ? [] : differingKeys(stored, former)
  if (stored !== undefined && keys.length === 0) return []
  if (isPast(former.expireAt, clock)) return isPart(former) ? [] : [{ change: 'keep', pin: former, what: 'expired' }]
  return [{ change: stored === undefined ? 'add' : 'change', pin: former, what: keys.join(', ') }]
}
