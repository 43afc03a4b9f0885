import type { CidText } from '@cluster/interface'
import type { Progress } from '@cluster/pinset/import-plan'
import { affectsAllPins, RestError } from '@cluster/rest-api/client'

/** Maximum number of pins that are imported at a time. Those that are ready to be written form one bulk request. */
export const CONCURRENCY = 64

/**
 * Runs the request for one pin. If the API rejects only this pin, records the failure and returns false. Rethrows
 * errors that would affect every pin.
 */
export async function guarded(
  progress: Progress,
  at: string,
  cid: CidText,
  work: () => Promise<boolean>,
): Promise<boolean> {
  try {
    return await work()
  } catch (err) {
    if (!(err instanceof RestError) || affectsAllPins(err)) throw err
    return progress.fail(at, cid, err.message)
  }
}
