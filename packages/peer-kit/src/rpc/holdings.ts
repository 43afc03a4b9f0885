import type { CidText } from '@cluster/interface'
import { mapInParallel } from '@cluster/runtime/parallel'

/** How much of a DAG a peer has: nothing useful, at least the `root` block, or a complete `pin`. */
export const HOLDINGS = ['none', 'root', 'pin'] as const
export type Holding = (typeof HOLDINGS)[number]

/** Maximum number of CIDs in one request that asks a member which content it holds. */
export const HOLDINGS_MAX = 32

const LOOKUP_CONCURRENCY = 4

export const lookUpHoldings = (
  cids: readonly CidText[],
  holding: (cid: CidText) => Promise<Holding>,
): Promise<readonly Holding[]> => mapInParallel(cids, LOOKUP_CONCURRENCY, holding)
