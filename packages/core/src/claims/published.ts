import { nanosOf, type Pin, type PinEdit, PinKey, pinMarks, publishedMark, publishedUntil } from '@cluster/interface'

/**
 * The metadata that a pin inherits from the one that it overwrites. Pinning or adding content again replaces all of its
 * options, which must not take its URL offline, unless the request has its own value for the key.
 */
export function keptPublication(
  asked: Pin['metadata'],
  existing: Pin | undefined,
  nowMs: number,
): Pin['metadata'] | undefined {
  const until = (existing && publishedUntil(existing)) ?? 0
  if (existing === undefined || until <= nowMs || pinMarks({ metadata: asked }).published !== undefined)
    return undefined
  return (existing.expireAt ?? Infinity) > nanosOf(nowMs)
    ? { [PinKey.published]: publishedMark(existing.cid, until) }
    : undefined
}

/** What an edit is, if it only starts or stops a share. */
export function sharingOf({ metadata = {}, ...others }: PinEdit): 'share' | 'unshare' | undefined {
  const { [PinKey.published]: mark, [PinKey.publishHidden]: _, ...rest } = metadata
  if (mark === undefined || Object.values({ ...others, ...rest }).some((value) => value !== undefined)) return undefined
  return mark === null ? 'unshare' : 'share'
}
