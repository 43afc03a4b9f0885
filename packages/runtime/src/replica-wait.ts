/** The pace and the timeouts of a request that waits for the replicas of its pin, in core or in the proxy. */

import type { Clock, Replica } from '@cluster/interface'
import { pause } from './abort.ts'

const POLL_MIN_MS = 25
const POLL_MAX_MS = 1_000
/** A pause is this share of the time waited so far, which is the most that it can add to a request. */
const POLL_SHARE = 1 / 16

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
  const start = clock.monotonic()
  for (let poll = 0; ; poll++) {
    yield poll
    const shareMs = Math.floor((clock.monotonic() - start) * POLL_SHARE)
    await pause(clock, Math.min(Math.max(shareMs, POLL_MIN_MS), POLL_MAX_MS), signal)
  }
}
