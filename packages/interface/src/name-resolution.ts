/** Which content a name stands for (docs/reference/ctl.md#names-in-commands). Peers and clients share this rule. */

import type { PinRequest } from './accounts.ts'
import type { SizedPin } from './pin.ts'
import { isUnsetTime, millisOf } from './time.ts'

/** A pin with a name. Versions and the pins of accounts are requests. An administrator's other pins are in the pinset. */
export type NameHolder = Pick<PinRequest, 'cid'> & { readonly addedAt: number } & (
    | { readonly request: PinRequest; readonly pin?: undefined }
    | { readonly pin: SizedPin; readonly request?: undefined }
  )

export function nameHolderOf(from: PinRequest | SizedPin): NameHolder {
  if ('createdAt' in from) return { cid: from.cid, addedAt: from.createdAt, request: from }
  return { cid: from.cid, addedAt: isUnsetTime(from.timestamp) ? 0 : millisOf(from.timestamp), pin: from }
}

/**
 * What a name stands for: the newest of its pins, except for failed versions. There are several if the times of the
 * pinset do not tell which one that is, since a guess could return outdated content.
 */
export function currentPins(holders: readonly NameHolder[]): readonly NameHolder[] {
  const usable = holders.filter(({ request }) => request?.keep === undefined || request.status !== 'failed')
  const latest = usable.reduce((most, { addedAt }) => Math.max(most, addedAt), -Infinity)
  const newest = usable.filter(({ addedAt }) => addedAt === latest)
  const requested = newest.find(({ request }) => request !== undefined)
  return requested === undefined ? newest : [requested]
}
