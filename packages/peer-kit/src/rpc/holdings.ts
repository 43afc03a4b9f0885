/** How much of a DAG a peer has: nothing useful, at least the `root` block, or a complete `pin`. */
export const HOLDINGS = ['none', 'root', 'pin'] as const
export type Holding = (typeof HOLDINGS)[number]

/** Maximum number of CIDs in one request that asks a member which content it holds. */
export const HOLDINGS_MAX = 32
