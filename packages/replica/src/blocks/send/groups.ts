import type { Clock } from '@cluster/interface'
import { Batches } from '@cluster/runtime'

/** A group that is unanswered for this long delays the next no further, so that a distant destination has several. */
const WAIT_MS = 50

export type UploadGroups = Batches<() => Promise<unknown>, unknown>

/**
 * Starts the calls of small uploads together, once those before them are answered. They then share an RPC message and
 * a write on each destination, end together, and so go on to share their commits and pins.
 */
export const uploadGroups = (clock: Clock): UploadGroups =>
  new Batches(
    Number.MAX_SAFE_INTEGER,
    async (calls) => {
      for (const call of calls)
        call.arg().then(
          (reply) => call.resolve(reply),
          (err: unknown) => call.reject(err),
        )
    },
    { clock, waitMs: WAIT_MS },
  )
