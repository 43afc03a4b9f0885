/** Which content a name stands for (docs/reference/ctl.md#names-in-commands). Peers and clients share this rule. */

import type { PinRequest, SizedPin } from '@cluster/interface'
import { isUnsetTime, millisOf, PinKey, pinMarks, wordsOf } from '@cluster/interface'
import { dateOf } from './dates.ts'

/** Each part of a path that may be a name takes a lookup. */
const SLASHES_MAX = 8

/** A pin with a name. Versions and the pins of accounts are requests. An administrator's other pins are in the pinset. */
export type NameHolder = Pick<PinRequest, 'cid'> & {
  /** Orders the pins of a name. It is no date to show, since it stays ahead after a wrong clock. */
  readonly addedAt: number
  /** When the pin got the name, in Unix milliseconds. 0 if that is not known. */
  readonly date: number
} & (
    | { readonly request: PinRequest; readonly pin?: undefined }
    | { readonly pin: SizedPin; readonly request?: undefined }
  )

function exactTimeOf(pin: SizedPin): number | undefined {
  const [text = ''] = wordsOf(pin, PinKey.addedAt) ?? []
  return /^\d{1,13}$/.test(text) ? Number(text) : undefined
}

export function nameHolderOf(from: PinRequest | SizedPin): NameHolder {
  if ('createdAt' in from) return { cid: from.cid, addedAt: from.createdAt, date: dateOf(from), request: from }
  const stored = isUnsetTime(from.timestamp) ? 0 : millisOf(from.timestamp)
  const addedAt = Math.max(stored, exactTimeOf(from) ?? 0)
  return { cid: from.cid, addedAt, date: addedAt < stored + 1_000 ? addedAt : stored, pin: from }
}

/**
 * What a name stands for: the newest of its pins, except for failed versions. There are several if the times of the
 * pinset do not tell which one that is, since a guess could return outdated content.
 */
export function currentPins(holders: readonly NameHolder[]): readonly NameHolder[] {
  const all = holders.filter(({ request }) => request?.keep === undefined || request.status !== 'failed')
  const versions = all.filter(({ request }) => request?.keep !== undefined)
  // A pin that merely has the name of a backup must not be restored in its place.
  const usable = versions.some(({ request }) => request && pinMarks(request).savedFrom !== undefined) ? versions : all
  const latest = usable.reduce((most, { addedAt }) => Math.max(most, addedAt), -Infinity)
  const newest = usable.filter(({ addedAt }) => addedAt === latest)
  const requested = newest.find(({ request }) => request !== undefined)
  if (requested !== undefined) return [requested]
  // Only the first upload of a second lacks an exact time. A further such pin may have come after all uploads.
  const ofSecond = usable.filter(({ pin, addedAt }) => pin && addedAt >= latest - (latest % 1_000))
  return ofSecond.filter(({ pin }) => pin && exactTimeOf(pin) === undefined).length > 1 ? ofSecond : newest
}

/**
 * The pin to download in place of the `current` one. A followed path may point to content that never arrives, so its
 * versions count once they are pinned. A version that a user has set counts at once, since older content would be wrong.
 */
export function pinToRead(current: NameHolder, holders: readonly NameHolder[]): NameHolder {
  if (current.request === undefined || !pinMarks(current.request).resolvedFrom) return current
  return currentPins(holders.filter(({ request }) => request?.status === 'pinned'))[0] ?? current
}

/** The beginnings of a path that may be names, the longest first, since a name can contain slashes. */
export function namesInPath(text: string): readonly string[] {
  const ends = [...text.matchAll(/(?<=.)\//g)].slice(0, SLASHES_MAX).map(({ index }) => index)
  return [text, ...ends.reverse().map((end) => text.slice(0, end))]
}
