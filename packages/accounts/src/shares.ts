/**
 * From version 3 on, a version of a named pin is charged only what it adds to another version of the name, its base.
 *
 * Invariant: the charge of a version is at least the bytes of its blocks that its base lacks, every base is charged
 * itself, and following the bases leads to no cycle. So the charges of a name cover each of its blocks.
 */

import { type Charged, chargeChange, ownCharge } from './charges.ts'
import type { Difference } from './commands.ts'
import { versionsOf } from './displaced.ts'
import type { Share, StoredRequest } from './records.ts'
import type { Tables } from './tables.ts'

type Maybe = StoredRequest | undefined

const GROWTH_MIN = 0.05

/** Whether a request can have a base, and be one. The size must be final, since it has to cover all blocks. */
export const canShare = (request: Maybe): boolean =>
  request?.keep !== undefined &&
  request.state === undefined &&
  request.mode === 'recursive' &&
  request.isSizeFinal === true &&
  request.size !== undefined

export const keptShare = (before: Maybe, after: Maybe): Share | undefined =>
  canShare(after) ? before?.share : undefined

/** A credit assumes that the bytes are freed if the version fails, but a dependent would inherit them. */
const canBeBase = (request: StoredRequest): boolean => canShare(request) && request.credit === undefined

/** The versions that a new one can depend on, newest first. */
export const possibleBases = (tables: Tables, account: string, name: string): readonly StoredRequest[] =>
  tables.version > 2 ? versionsOf(tables, account, name).filter(canBeBase) : []

/**
 * Which of `others`, nearest first, a version of this size is worth comparing with. If it has grown much, it may have
 * got back what a farther one has, as after a night with an unmounted disk.
 */
export function likelyBases(others: readonly StoredRequest[], size: number): readonly StoredRequest[] {
  const [nearest, ...farther] = others
  if (nearest === undefined) return []
  const growth = size - (nearest.size ?? 0)
  const fuller =
    growth > size * GROWTH_MIN ? farther.find((other) => (other.size ?? 0) >= size - growth / 2) : undefined
  return fuller === undefined ? [nearest] : [nearest, fuller]
}

function dependsOn(find: (id: string) => Maybe, version: StoredRequest, id: string): boolean {
  for (let next: Maybe = version; next !== undefined; next = next.share?.base ? find(next.share.base) : undefined)
    if (next.id === id) return true
  return false
}

/** The share of a version once its difference from another is known. Its charge never rises by that. */
export function shareAfter(tables: Tables, version: StoredRequest, { base: id, bytes }: Difference): Share | undefined {
  const { account, name, share } = version
  const find = (id: string) => tables.request(account, id)
  const base = find(id)
  const isValid = tables.version > 2 && canShare(version) && base?.name === name && canBeBase(base)
  if (!isValid || dependsOn(find, base, version.id)) return share
  const charge = ownCharge(version)
  if (share?.base !== undefined && bytes >= charge) return { ...share, comparedWith: id }
  return { base: id, bytes: Math.min(bytes, charge), comparedWith: id }
}

/** A version whose base goes away may need all blocks that the base was charged for. */
export const inheritedShare = (version: StoredRequest, base: StoredRequest): Share => ({
  base: base.share?.base,
  bytes: Math.min(version.size ?? 0, ownCharge(version) + ownCharge(base)),
})

export const dependentsOf = (tables: Tables, base: StoredRequest): readonly StoredRequest[] =>
  tables.version > 2 && canShare(base)
    ? versionsOf(tables, base.account, base.name).filter(({ share }) => share?.base === base.id)
    : []

/** How removing and adding requests changes an account's bytes, including what their dependents inherit. */
export function bytesChange(tables: Tables, removed: readonly Maybe[], added?: StoredRequest): number {
  const gone = new Map(removed.flatMap((each) => (each && each.id !== added?.id ? [[each.id, each] as const] : [])))
  const inheriting = (version: StoredRequest): Charged => {
    const base = gone.get(version.share?.base ?? '')
    return base === undefined ? version : inheriting({ ...version, share: inheritedShare(version, base) })
  }
  const heirs = [...gone.values()]
    .flatMap((base) => dependentsOf(tables, base))
    .filter(({ id }) => !gone.has(id) && id !== added?.id)
  return chargeChange(tables, [...removed, ...heirs], ...heirs.map(inheriting), added && inheriting(added)).bytes
}

/**
 * A pending version with a credit is judged again once it is pinned, by what it frees then. Lower charges could change
 * that, so they wait.
 */
export const awaitsVerdict = (versions: readonly StoredRequest[]): boolean =>
  versions.some(({ credit }) => credit !== undefined)

/** The versions of a name that have yet to be compared with a likely base, newest first. */
export function* openComparisons(
  tables: Tables,
  account: string,
  name: string,
): Generator<{ readonly version: StoredRequest; readonly base: StoredRequest }> {
  const all = versionsOf(tables, account, name)
  if (tables.version < 3 || awaitsVerdict(all)) return
  const versions = all.filter(canShare)
  const byId = new Map(versions.map((version) => [version.id, version]))
  for (const [at, version] of versions.entries()) {
    // After a rollback or an undo, only a newer version may be left.
    const others = [...versions.slice(at + 1), ...versions.slice(0, at).reverse()].filter(
      (other) => !dependsOn((id) => byId.get(id), other, version.id),
    )
    const { base = '', comparedWith } = version.share ?? {}
    const [nearest, fuller] = likelyBases(others, version.size ?? 0)
    // The nearest comes last, since only the latest comparison is recorded.
    const next = comparedWith === undefined ? (byId.get(base) ?? fuller ?? nearest) : nearest
    if (next !== undefined && next.id !== comparedWith) yield { version, base: next }
  }
}
