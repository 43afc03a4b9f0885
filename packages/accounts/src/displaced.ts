/** Which requests go away once another is pinned. */

import { pinMarks } from '@cluster/interface'
import { KEEP_MAX, type RequestRecord, type StoredRequest } from './records.ts'
import type { Tables } from './tables.ts'

/** Beyond this many versions of a name, the oldest that never got pinned are retired. */
const VERSIONS_MAX = 2 * KEEP_MAX
/** Bounds the work for one command. Earlier requests in a chain of replacements earn no credit. */
const CHAIN_MAX = 100
const UPLOAD_LIFETIME_MAX_MS = 7 * 86_400_000

type Version = Pick<StoredRequest, 'status' | 'keep'>
type Upload = Pick<RequestRecord, 'account' | 'metadata' | 'createdAt' | 'expiresAt'>

/** Newest first. */
export const versionsOf = (tables: Tables, account: string, name: string): readonly StoredRequest[] =>
  tables.named(account, name).versions.flatMap((at) => tables.requestAt(account, at) ?? [])

/** Only pinned versions count or lower `keep`, so that failed deployments never displace a good one. */
export function outdated<T extends Version>(versions: readonly T[], keepOfName: number): readonly T[] {
  const keep = Math.max(keepOfName, versions.find(({ status }) => status === 'pinned')?.keep ?? 0)
  let newerPinned = 0
  let newerOthers = 0
  return versions.filter(({ status }) => {
    const isPinned = status === 'pinned'
    if (newerPinned >= keep || (!isPinned && ++newerOthers > VERSIONS_MAX - keep)) return true
    if (isPinned) newerPinned++
    return false
  })
}

/** The request that `request` replaces, the one that that replaces, and so on. `first` is about to be replaced. */
export function replacedBy(tables: Tables, request: StoredRequest, first?: StoredRequest): readonly StoredRequest[] {
  const chain = first === undefined ? [] : [first]
  for (let last = first ?? request; last.replaces !== undefined && chain.length < CHAIN_MAX;) {
    const earlier = tables.request(last.account, last.replaces)
    if (earlier?.state !== 'replaced' || earlier.replacedBy !== last.id) break
    chain.push(earlier)
    last = earlier
  }
  return chain
}

/** The versions that are outdated once `version` is pinned, if its name keeps `keep`. */
export function outdatedBy(tables: Tables, version: StoredRequest, keep: number): readonly StoredRequest[] {
  const pinned: StoredRequest = { ...version, status: 'pinned' }
  const others = versionsOf(tables, version.account, version.name).filter(({ id }) => id !== version.id)
  const all = [pinned, ...others].sort((a, b) => b.createdAt - a.createdAt)
  return outdated(all, keep).filter((other) => other !== pinned)
}

/** The name of which a temporary upload is to become a version. */
export const uploadTargetOf = ({ metadata, createdAt, expiresAt }: Upload): string | undefined =>
  expiresAt !== undefined && expiresAt - createdAt <= UPLOAD_LIFETIME_MAX_MS
    ? pinMarks({ metadata }).uploadFor
    : undefined

/** The versions that are outdated once a temporary upload has become a pinned version. */
export function outdatedByUpload(tables: Tables, upload: Upload): readonly StoredRequest[] {
  const name = uploadTargetOf(upload)
  if (name === undefined) return []
  const asked = pinMarks(upload).uploadKeep
  const isValid = Number.isInteger(asked) && asked >= 1 && asked <= KEEP_MAX
  const keep = isValid ? asked : tables.named(upload.account, name).keep
  return outdatedByNext(versionsOf(tables, upload.account, name), keep)
}

/** Those of a name's versions that are outdated once a new one with this `keep` is pinned. */
export function outdatedByNext(versions: readonly StoredRequest[], keep: number): readonly StoredRequest[] {
  const found = new Set(outdated<Version>([{ status: 'pinned', keep }, ...versions], keep))
  return versions.filter((version) => found.has(version))
}
