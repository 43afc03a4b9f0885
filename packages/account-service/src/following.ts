/**
 * A named pin follows an IPNS name or a DNSLink while its newest version has the mark `PinKey.following`. Each new
 * version takes the mark from the others, so that removing a version never makes a name follow again.
 */

import { queryRequests, type StoredRequest, versionsOf } from '@cluster/accounts'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  ClusterError,
  followedPath,
  PinKey,
  pinMarks,
  type ResolvedName,
  type WantedPin,
} from '@cluster/interface'
import { pathSearch, pinOfRequest } from '@cluster/peer-kit'
import { within } from '@cluster/runtime'
import type { AccountDeps } from './deps.ts'
import { type Put, recordOfPin } from './plan.ts'

const FOLLOWED_MAX = 100
/** A restore can exceed FOLLOWED_MAX, and bring back marks on older versions. */
const MARKS_MAX = 1_000
/** A DNSLink can move between keys, so the sequence numbers of former ones are kept too. */
const SEQUENCES_MAX = 32
const LOOKUP_TIMEOUT_MS = 180_000
const MARK = { [PinKey.following]: 'true' }

const refusal = (path: string, why: string): ClusterError =>
  new ClusterError('BAD_REQUEST', { why: `cannot follow ${JSON.stringify(path)}: ${why}` })

/** The versions of an administrator's named pin, newest first. */
export const adminVersions = ({ store: { tables } }: AccountDeps, name: string): readonly StoredRequest[] =>
  versionsOf(tables, ADMIN_ACCOUNT, name)

/** The newest version of a name, if the name follows a path. */
export function followingVersion(deps: AccountDeps, name: string): StoredRequest | undefined {
  const [newest] = adminVersions(deps, name)
  return followedPath(newest) === undefined ? undefined : newest
}

/** Whether a row may have the mark. Parsing every written row would slow down bulk changes. */
export const mayFollow = (row: string | undefined): boolean => row?.includes(PinKey.following) === true

/** The names with a marked version, from the index of metadata. */
export async function markedNames({ store }: AccountDeps, options: AbortOptions): Promise<readonly string[]> {
  const { requests } = await queryRequests(store.rows, [ADMIN_ACCOUNT], { metadata: MARK, limit: MARKS_MAX }, options)
  return [...new Set(requests.map(({ name }) => name))]
}

/** For a version that a user sets. A rollback, for example, copies the metadata of a version that was looked up. */
export function withoutFollowing(wanted: WantedPin): WantedPin {
  const keys: readonly string[] = [PinKey.following, PinKey.resolvedFrom, PinKey.sequences]
  const entries = Object.entries(wanted.metadata ?? {}).filter(([key]) => !keys.includes(key))
  return { ...wanted, metadata: Object.fromEntries(entries) }
}

/** Throws BAD_REQUEST unless the cluster would keep the name up to date. */
export async function assertCanFollow(
  deps: AccountDeps,
  { account, name, path }: Readonly<Record<'account' | 'name' | 'path', string>>,
  options: AbortOptions,
): Promise<void> {
  if (account !== ADMIN_ACCOUNT)
    throw refusal(path, 'only administrators can. Set the name to this path whenever you want its current content')
  if (!/^\/ipns\/[^/]/.test(path)) throw refusal(path, 'only /ipns/KEY and /ipns/DOMAIN can change')
  await deps.store.assertSupported(options)
  const others = (await markedNames(deps, options)).filter((each) => each !== name && followingVersion(deps, each))
  if (others.length >= FOLLOWED_MAX)
    throw refusal(path, `${FOLLOWED_MAX} names follow a path already, which is the maximum. Set one of them to a CID`)
}

export const lookUp = (deps: AccountDeps, path: string, options: AbortOptions): Promise<ResolvedName> =>
  within(deps.clock, LOOKUP_TIMEOUT_MS, options, (to) => deps.ipfs.resolveName(path, { ...to, ...pathSearch(deps) }))

/** The reserved metadata of a version that was looked up. Throws IPFS_FAILED if `current` has seen a newer record. */
export function marksOf(
  path: string,
  { records }: ResolvedName,
  current: StoredRequest | undefined,
): Readonly<Record<string, string>> {
  const seen = new Map(current && pinMarks(current).sequences)
  for (const { key, sequence } of records) {
    const known = seen.get(key) ?? 0n
    if (sequence < known)
      throw new ClusterError('IPFS_FAILED', {
        why: `the record of ${key} has sequence number ${sequence}, but ${known} was seen before. To accept it, set the name once without following`,
      })
    seen.delete(key)
    seen.set(key, sequence)
  }
  const words = [...seen].slice(-SEQUENCES_MAX).map(([key, sequence]) => `${key}:${sequence}`)
  return { ...MARK, [PinKey.resolvedFrom]: path, ...(words.length > 0 && { [PinKey.sequences]: words.join(' ') }) }
}

/** The command that changes only the metadata of a version. */
export function withMetadata(deps: AccountDeps, version: StoredRequest, metadata: StoredRequest['metadata']): Put {
  const { account, id, createdAt, keep, isWrapped } = version
  const request = { ...recordOfPin(deps, account, id, pinOfRequest(version)), metadata, createdAt, keep, isWrapped }
  return { type: 'put', how: 'restore', request, allocations: [] }
}

/** The commands that take the mark from the other versions. They come after `put`, so that a crash cannot lose it. */
export function unmarkOthers(deps: AccountDeps, put: Put): readonly Put[] {
  if (put.request.account !== ADMIN_ACCOUNT || put.request.keep === undefined) return []
  const puts = adminVersions(deps, put.request.name).flatMap((version): Put[] => {
    const { [PinKey.following]: mark, ...metadata } = version.metadata
    return mark === undefined || version.id === put.request.id ? [] : [withMetadata(deps, version, metadata)]
  })
  // Only `restore` leaves a version in its place, but it suspends `keep` until the newest version is written again.
  return puts.length === 0 ? [] : [...puts, { ...put, operation: undefined, replaces: undefined }]
}
