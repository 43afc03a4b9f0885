/** The orders of a list of pins. Ties are broken by CID, so that pages neither overlap nor leave gaps. */

import type { Pin } from './pin.ts'

type Sortable = Pick<Pin, 'cid' | 'name' | 'timestamp'> & { readonly size?: number | undefined }
type Order = (a: Sortable, b: Sortable) => number

/** The values of the parameter `sort`. */
export const PIN_SORTS = ['name', 'name-descending', 'oldest', 'smallest'] as const
export type PinSort = (typeof PIN_SORTS)[number]

/** Created on demand, because loading its tables would slow down every start. */
let collator: Intl.Collator | undefined

function byName(a: Sortable, b: Sortable): number {
  collator ??= new Intl.Collator('en', { numeric: true })
  return collator.compare(a.name, b.name)
}

/** Pins written by old peers may have no timestamp. They sort as the oldest. */
const byTime: Order = (a, b) => Number((a.timestamp ?? 0n) - (b.timestamp ?? 0n))
const byCid: Order = (a, b) => (a.cid < b.cid ? -1 : Number(a.cid > b.cid))
const unnamedLast: Order = (a, b) => Number(a.name === '') - Number(b.name === '')

export const pinOrders: Readonly<Record<PinSort | 'newest' | 'largest', Order>> = {
  name: (a, b) => unnamedLast(a, b) || byName(a, b) || byTime(b, a) || byCid(a, b),
  'name-descending': (a, b) => unnamedLast(a, b) || byName(b, a) || byTime(b, a) || byCid(a, b),
  newest: (a, b) => byTime(b, a) || byCid(a, b),
  oldest: (a, b) => byTime(a, b) || byCid(a, b),
  largest: (a, b) => (b.size ?? -1) - (a.size ?? -1) || byCid(a, b),
  smallest: (a, b) => (a.size ?? Number.MAX_VALUE) - (b.size ?? Number.MAX_VALUE) || byCid(a, b),
}
