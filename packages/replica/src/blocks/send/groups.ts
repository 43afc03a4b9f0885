import type { Clock, PeerId } from '@cluster/interface'
import { Batches } from '@cluster/runtime'

/** Destinations that never answer sooner are distant. A group delays the next only this long, so that they have several. */
const DISTANT_MS = 50
/** The longest that a group waits for near destinations. They are busy, and Kubo's cost is per group, not per upload. */
const BUSY_MS = 500

export type UploadGroups = Batches<{ readonly peer: PeerId; readonly send: () => Promise<unknown> }, unknown>

/**
 * Starts the calls of small uploads together, once those before them are answered. They then share an RPC message and
 * a write on each destination, end together, and so go on to share their commits and pins.
 */
export function uploadGroups(clock: Clock): UploadGroups {
  const near = new Set<PeerId>()
  return new Batches(
    Number.MAX_SAFE_INTEGER,
    async (calls) => {
      const sentAt = clock.monotonic()
      await Promise.all(
        calls.map((call) =>
          call.arg.send().then(
            (reply) => {
              if (clock.monotonic() - sentAt < DISTANT_MS) near.add(call.arg.peer)
              call.resolve(reply)
            },
            (err: unknown) => call.reject(err),
          ),
        ),
      )
    },
    { clock, waitMs: (group) => (group.every(({ peer }) => near.has(peer)) ? BUSY_MS : DISTANT_MS) },
  )
}
