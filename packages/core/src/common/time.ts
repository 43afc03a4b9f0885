import { type Clock, isUnsetTime, nanosOf, type UnixNanos } from '@cluster/interface'

export const now = (clock: Pick<Clock, 'now'>): UnixNanos => nanosOf(clock.now())
export const isPast = (at: UnixNanos | undefined, clock: Pick<Clock, 'now'>): boolean =>
  !isUnsetTime(at) && at <= now(clock)
