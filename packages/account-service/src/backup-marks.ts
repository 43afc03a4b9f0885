/** What the peer checks and records when `save` adds a version (docs/reference/retention.md). */

import querystring from 'node:querystring'
import { differingOptions, isUnreleased, type RequestRecord, type StoredRequest } from '@cluster/accounts'
import { dateOf } from '@cluster/accounts/versions'
import { type AddOptions, ClusterError, PinKey, pinMarks } from '@cluster/interface'

type Metadata = AddOptions['metadata']

const SOURCE_KEYS: readonly string[] = [PinKey.savedFrom, PinKey.savedOn]
const SCHEDULE_KEYS: readonly string[] = [PinKey.savedAt, PinKey.savedEvery]
const CONTENT_KEYS: readonly string[] = [
  PinKey.edited,
  PinKey.incomplete,
  PinKey.loss,
  PinKey.savedBytes,
  PinKey.savedFiles,
  PinKey.savedMounts,
  PinKey.savedOwner,
]

const picked = (version: StoredRequest | undefined, keys: readonly string[]): Metadata =>
  Object.fromEntries(Object.entries(version?.metadata ?? {}).filter(([key]) => keys.includes(key)))

const latestSaved = (versions: readonly StoredRequest[]): StoredRequest | undefined =>
  versions.find((version) => pinMarks(version).savedFrom !== undefined)

/** A backup has one source. Throws VERSION_REFUSED for an upload from elsewhere. */
export function assertSameSource(versions: readonly StoredRequest[], given: AddOptions): void {
  const latest = latestSaved(versions)
  if (latest === undefined || given.ifCurrent !== undefined) return
  const [known, { savedFrom, savedOn }] = [pinMarks(latest), pinMarks(given)]
  const refusal = (why: string) =>
    new ClusterError('VERSION_REFUSED', {
      why: `${JSON.stringify(given.name)} is the backup of ${known.savedFrom}${why}`,
    })
  if (savedFrom === undefined) throw refusal('. Fix: choose another name, or use "save"')
  if (given.takesOver) return
  const fix = 'Fix: choose another --name or, if that backup has moved here, add --take-over'
  if (savedFrom !== known.savedFrom) throw refusal(`, not of ${savedFrom}. ${fix}`)
  if (savedOn !== undefined && savedOn !== (known.savedOn ?? savedOn))
    throw refusal(` on another machine with this host name. ${fix}`)
}

/** The marks that a rollback to `same` keeps. The source and the schedule belong to the name. */
export const marksOfRollback = (versions: readonly StoredRequest[], same: StoredRequest | undefined): Metadata => ({
  ...picked(same, CONTENT_KEYS),
  ...(same && latestSaved([same]) && picked(latestSaved(versions), SOURCE_KEYS)),
  ...picked(versions[0], SCHEDULE_KEYS),
})

interface Night {
  readonly versions: readonly StoredRequest[]
  readonly given: AddOptions
  /** The version that has the same content. */
  readonly same: StoredRequest | undefined
  /** The size that the root declares. */
  readonly bytes: number | undefined
  readonly nowMs: number
}

/** The metadata of an uploaded version, and what it has lost if that is suspicious. */
export function marksOfUpload(night: Night): { readonly metadata: Metadata; readonly loss?: string | undefined } {
  const { versions, given, same, bytes, nowMs } = night
  const own: readonly string[] = [PinKey.loss, PinKey.savedAt, PinKey.savedBytes]
  const sent = Object.fromEntries(Object.entries(given.metadata).filter(([key]) => !own.includes(key)))
  if (pinMarks(given).savedFrom === undefined) return { metadata: sent }
  const sized = bytes !== undefined && { [PinKey.savedBytes]: `${bytes}` }
  const inherited = {
    ...picked(versions[0], SCHEDULE_KEYS),
    ...(!given.takesOver && picked(latestSaved(versions), SOURCE_KEYS)),
  }
  // An edit is no run of `save`, and its user has seen what it removes.
  if (given.ifCurrent !== undefined) {
    const edited = versions.find(({ cid }) => cid === given.ifCurrent)
    return {
      metadata: {
        ...sent,
        ...inherited,
        ...picked(edited, [PinKey.loss, PinKey.savedFiles, PinKey.savedMounts, PinKey.savedOwner]),
        ...sized,
        [PinKey.edited]: 'true',
      },
    }
  }
  const metadata = { ...inherited, ...sent, ...sized, [PinKey.savedAt]: `${nowMs}` }
  const good = versions.find((version) => isUnreleased(version) && pinMarks(version).loss === undefined)
  const loss = good === undefined || good === same || given.acceptsLoss ? undefined : lossOf(good, metadata)
  // A version that was good once must not lose its place among the good ones.
  const wasGood = same !== undefined && isUnreleased(same) && pinMarks(same).loss === undefined
  return { metadata: loss === undefined || wasGood ? metadata : { ...metadata, [PinKey.loss]: loss }, loss }
}

function lossOf(good: StoredRequest, metadata: Metadata): string | undefined {
  const [before, now] = [pinMarks(good), pinMarks({ metadata })]
  const ifMostLost = (had: number | undefined, has: number | undefined, unit: string) =>
    had !== undefined && has !== undefined && 2 * has < had ? `it has ${has} of ${had} ${unit}` : []
  // The backup of a stream reports neither files nor mount points.
  const knowsMounts = now.savedFiles !== undefined
  const unmounted = knowsMounts ? before.savedMounts.filter((path) => !now.savedMounts.includes(path)) : []
  const losses = [
    unmounted.length > 0
      ? `no disk with files is mounted at ${unmounted
          .slice(0, 3)
          .map((path) => JSON.stringify(querystring.unescape(path)))
          .join(', ')}`
      : [],
    ifMostLost(before.savedFiles, now.savedFiles, 'files'),
    ifMostLost(before.savedBytes ?? good.size, now.savedBytes, 'bytes'),
  ].flat()
  return losses.length > 0
    ? `compared with that of ${new Date(dateOf(good)).toISOString()}, ${losses.join(', and ')}`
    : undefined
}

export function withVersionMarks(marked: Metadata, given: AddOptions, { isIncomplete }: { isIncomplete: boolean }) {
  const { [PinKey.incomplete]: _, ...metadata }: Record<string, string> = marked
  if (isIncomplete) metadata[PinKey.incomplete] = 'true'
  // On an upload that is to be published, `hidden=true` also allows the gateway to serve the hidden entries.
  if (given.hidden && pinMarks(given).isFromPublish) metadata[PinKey.publishHidden] = 'true'
  return metadata
}

/** A night without changes only records its time, which is nothing to undo. */
export function onlyRenews(before: StoredRequest, after: RequestRecord): boolean {
  const timeless = (request: RequestRecord) => ({
    ...request,
    createdAt: 0,
    metadata: { ...request.metadata, [PinKey.savedAt]: '' },
  })
  return differingOptions(timeless(before), timeless(after)).length === 0
}
