/** Repeats an upload that has left out a block which the cluster then lacked (docs/internals/save.md). */

import { RestError } from '@cluster/rest-api/client'

const ATTEMPTS_MAX = 4

export interface Attempts {
  onWarning(text: string): void
  /** Called if the cluster lacks a block. Returns whether another attempt can send it. */
  prepareResend(): boolean
  /** Whether another attempt would get past any other failure. */
  mustRestart?(): boolean
}

export async function withResends<T>(attempts: Attempts, upload: () => Promise<T>): Promise<T> {
  const lacked = new Set<string>()
  for (let attempt = 1; ; attempt++) {
    try {
      return await upload()
    } catch (err) {
      if (attempt === ATTEMPTS_MAX) throw err
      const cid = err instanceof RestError ? err.missingBlock : undefined
      // A block that is lacking again is not in the input either, as with an incomplete CAR file.
      if (cid !== undefined && !lacked.has(cid) && attempts.prepareResend()) {
        lacked.add(cid)
        attempts.onWarning(`warning: the cluster could not supply block ${cid}, so the input is read again`)
      } else if (!attempts.mustRestart?.()) throw err
    }
  }
}
