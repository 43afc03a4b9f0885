import { isHolding, type StoredRequest } from '@cluster/accounts'
import { isIncompleteVersion } from '@cluster/interface'

/** How a new version displaces the others. */
export interface Retention {
  readonly keep: number
  /** The version that is released once the new one is pinned, in place of the oldest. */
  readonly replaces?: string | undefined
  /** Still older incomplete versions, which are left over from a higher `keep`. */
  readonly surplus: readonly StoredRequest[]
}

const isPinned = ({ status }: StoredRequest): boolean => status === 'pinned'

/**
 * The state machine keeps the newest `keep` versions, complete or not. So an incomplete version replaces an earlier
 * one, or else raises `keep`, to leave the last complete version among them. `others` are newest first.
 */
export function retentionOfIncomplete(others: readonly StoredRequest[], keep: number): Retention {
  const held = others.filter(isHolding)
  const complete = held.filter((version) => !isIncompleteVersion(version))
  const last = complete.find(isPinned) ?? complete[0]
  if (last === undefined) return { keep, surplus: [] }
  const newer = held.slice(0, held.indexOf(last))
  // The new version and the complete one take two of the places.
  const excess = newer.filter(isIncompleteVersion).slice(Math.max(0, keep - 2))
  const replaced = excess.find(isPinned) ?? excess[0]
  return {
    keep: Math.max(keep, newer.length + (replaced === undefined ? 2 : 1)),
    replaces: replaced?.id,
    surplus: excess.filter((version) => version !== replaced),
  }
}
