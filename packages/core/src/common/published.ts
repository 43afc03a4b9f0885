import { isPublished, nanosOf, type Pin, PinKey } from '@cluster/interface'

/** An upload replaces the options of a pin before the user knows its CID, which must not take a URL offline. */
export function keepPublished(wanted: Pin, existing: Pin | undefined, nowMs: number): Pin {
  if (existing === undefined || !isPublished(existing) || (existing.expireAt ?? Infinity) <= nanosOf(nowMs))
    return wanted
  return { ...wanted, metadata: { [PinKey.published]: wanted.cid, ...wanted.metadata } }
}
