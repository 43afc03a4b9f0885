/** A minimum and a maximum replication factor. Both are -1 for every peer. */
export interface Factors {
  readonly min: number
  readonly max: number
}

export const FACTORS_SYNTAX = 'a number of replicas such as 2, a range such as 2-3, or all'

/** Reads `2`, `2-3`, and `all` or `-1`. Returns undefined for anything else. */
export function parseFactors(text: string): Factors | undefined {
  if (text === 'all' || text === '-1') return { min: -1, max: -1 }
  const [, min, max = min] = /^([1-9]\d{0,5})(?:-([1-9]\d{0,5}))?$/.exec(text) ?? []
  return Number(min) <= Number(max) ? { min: Number(min), max: Number(max) } : undefined
}

export function formatFactors({ min, max }: Factors): string {
  if (min !== max) return `${min}-${max}`
  return min === -1 ? 'all' : `${min}`
}

/** The advice for a lack of space while the default replication factor is -1. */
export const FEWER_COPIES =
  'every peer stores everything, so another peer adds no space. To keep fewer copies, run `ipfs-cluster-ctl replication set N --existing`'
