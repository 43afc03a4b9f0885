/** A peer that reports this many orphans may have more. */
export const ORPHANS_MAX = 1_000
