/** The pace and the timeouts of a request that waits for the replicas of its pin, in core or in the proxy. */

import type { Clock, Replica } from '@cluster/interface'
import { pause } from './abort.ts'

const POLL_MIN_MS = 25
const POLL_MAX_MS = 1_000

/** For how many milliseconds a wait goes on while a replica is in each state. */
export const REPLICA_TIMEOUTS: Readonly<Record<Exclude<Replica['state'], 'pinned'>, number>> = {
  // The pin has yet to reach the peer and leave its queue.
  queued: 300_000,
  // The peer's `pin_timeout` applies.
  pinning: Number.POSITIVE_INFINITY,
  // A peer may still report the error of an earlier attempt until the new pin reaches it.
  failed: 10_000,
  unreachable: 10_000,
}

/** Yields the number of each poll, from 0, with growing pauses in between. Throws once `signal` aborts. */
export async function* replicaPolls(clock: Clock, signal: AbortSignal): AsyncGenerator<number, never> {
  for (let poll = 0; ; poll++) {
    yield poll
    await pause(clock, Math.min(POLL_MIN_MS * 2 ** poll, POLL_MAX_MS), signal)
  }
}
