/** An account is charged once for a CID: the largest `ownCharge` among its requests for it, apart from retired ones. */

import type { CidText } from '@cluster/interface'
import type { StoredRequest } from './records.ts'
import type { Tables } from './tables.ts'

export type Charged = Pick<StoredRequest, 'account' | 'cid' | 'size' | 'state' | 'sharesCharge' | 'share'>

export const ownCharge = ({ share, size = 0 }: Charged): number => share?.bytes ?? size

/** The number of requests with each size. */
type Sizes = Map<number, number>

const largest = (sizes: Sizes): number => sizes.keys().reduce((a, b) => Math.max(a, b), 0)

export const chargeOf = (tables: Tables, { account, cid }: Charged): number =>
  largest(new Map(tables.sizes(account, cid)))

/** How removing and adding requests of one account changes its bytes, and the new sizes of their CIDs. Writes nothing. */
export function chargeChange(
  tables: Tables,
  removed: readonly (Charged | undefined)[],
  ...added: readonly (Charged | undefined)[]
): { readonly bytes: number; readonly sizes: ReadonlyMap<CidText, Sizes> } {
  const changed = new Map<CidText, Sizes>()
  const count = (request: Charged | undefined, sign: 1 | -1): number => {
    const size = request && ownCharge(request)
    if (!size) return 0
    const { account, cid, state, sharesCharge } = request
    if (!sharesCharge) return sign * size
    if (state === 'retired') return 0
    const sizes = changed.get(cid) ?? new Map(tables.sizes(account, cid))
    changed.set(cid, sizes)
    const before = largest(sizes)
    const requests = (sizes.get(size) ?? 0) + sign
    if (requests > 0) sizes.set(size, requests)
    else sizes.delete(size)
    return largest(sizes) - before
  }
  const freed = removed.reduce((sum, request) => sum + count(request, -1), 0)
  return { bytes: added.reduce((sum, request) => sum + count(request, 1), freed), sizes: changed }
}
