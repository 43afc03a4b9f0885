/**
 * The metadata keys in which the cluster keeps its own facts about a pin, the kinds of pin that they mark, and what
 * each kind allows. The keys are stored formats, which Go peers preserve without interpreting them. Many values start
 * with the pin's CID, because `pin update` copies metadata to another CID.
 */

import { type Pin, PinType } from './pin.ts'
import { isUnsetTime } from './time.ts'

export const PinKey = {
  /** `CID`: the pin stores a site, a takedown, a denylist or a setting. */
  record: 'pin-record',
  recordKind: 'pin-record-kind',
  recordKey: 'pin-record-key',
  /** `CID` or `CID UNIX_MS`: the content is published without a site, until that time. */
  published: 'pin-published',
  /** `true`: the content may become public with its hidden entries. */
  publishHidden: 'pin-publish-hidden',
  /** `true`: `publish` has made this version, and not another job, such as a backup. It serves nothing by itself. */
  fromPublish: 'published',
  /** The name of the uploaded file or folder, which its CID lacks. Downloads and links have this name. */
  fileName: 'pin-file-name',
  /** `NAME/NAME...`: the files that were uploaded together, for searches. It may lack some of many. */
  fileList: 'pin-file-list',
  /** `CID ACCOUNT...`: some of the accounts that request the CID, and then `(objects)` if only objects need it. */
  requestedBy: 'pin-requested-by',
  /** `CID OPTION...`: the administrator's own pin of a CID that accounts request. */
  ownOptions: 'pin-own-options',
  /** `CID NEW_CID`: the pin is removed once enough peers hold the new one. */
  replacedBy: 'pin-replaced-by',
  /** `CID`: the pin was taken over from a Go cluster. */
  adopted: 'pin-adopted',
  /** `manual`: a user has put the pin into fewer failure domains than possible. */
  placement: 'pin-placement',
  /** `auto`, or a user's `always`: an embedded node may search the IPFS network for the content. A client sends `never` to get no mark. */
  search: 'pin-search',
  /** The roots and unfinished adds that need a shard or a cluster DAG. */
  neededBy: 'shard-needed-by',
  /** `CID UNIX_MS`: the place of a pin in its name, if its time in whole seconds would not make it the newest. */
  addedAt: 'pin-added-at',
  /** `true`: that place is beyond the pin's second, as after a wrong clock. The index finds the pin by this key. */
  addedAhead: 'pin-added-ahead',
  /** `true`: this version lacks files that its folder had. */
  incomplete: 'pin-incomplete',
  /** `HOST:PATH`: `save` has made this version. Its name cannot become a site. */
  savedFrom: 'pin-saved-from',
  /** A hash of the ID of that machine, if it has one. */
  savedOn: 'pin-saved-on',
  /** `UNIX_MS`: when `save` last ran, as of this version. */
  savedAt: 'pin-saved-at',
  /** `MS`: how often `save` is meant to run. 0 for no schedule. */
  savedEvery: 'pin-saved-every',
  /** The size that the root of a backup declares. */
  savedBytes: 'pin-saved-bytes',
  /** The number of files that `save` has found. */
  savedFiles: 'pin-saved-files',
  /** The mount points that `save` has found, each relative to the source, encoded as a URI, and separated by spaces. */
  savedMounts: 'pin-saved-mounts',
  /** `USER GROUP`, as in a side file: the owner of what `save` has stored, unless a side file names another. */
  savedOwner: 'pin-saved-owner',
  /** `true`: an edit has made this version of a backup, so its side files may not match its entries. */
  edited: 'pin-edited',
  /** What this incomplete version has lost since the last good one, as a text for the user. */
  loss: 'pin-loss',
  /** The name's retention policy, as of this version, unless `keep` says it all. */
  retention: 'pin-keep',
  /** `UNIX_MS CREATED_AT:UNIX_MS...`: when this version became the newest, and the earlier times that it did. */
  dates: 'pin-dates',
  /** The named pin that a stored temporary upload of ctl 1.1.0 or 1.2.0 is for. If it expires within a week, the quota judges it like a version. */
  uploadFor: 'publish-upload',
  /** The `keep` that this version will have. The default is that of the name. */
  uploadKeep: 'publish-keep',
  /** The `/ipns/` path whose lookup has made this version of a named pin. */
  resolvedFrom: 'pin-resolved-from',
  /** `KEY:NUMBER...`: the highest sequence numbers of the IPNS records that those lookups have found. */
  sequences: 'pin-ipns-sequences',
  /** `true`, on the newest version: the leader keeps looking up its path. */
  following: 'pin-following',
  /** Only in API responses: the names of the named pins that have the CID as a version, as JSON. */
  namedPins: 'pin-named-pins',
  /** Only in API responses: the name that an unnamed pin has borrowed from a named pin. */
  borrowedName: 'pin-borrowed-name',
  /** Only in an account's view: the pin is just a version of this named pin, and a later one will release it. */
  versionOf: 'pin-version-of',
} as const

/** The values of `PinKey.recordKind`: a site, a takedown, a denylist and a setting of the cluster. */
export const RECORD_KINDS = ['site', 'block', 'list', 'setting'] as const

const USER_CHOICES: readonly string[] = [
  PinKey.fileName,
  PinKey.fileList,
  PinKey.placement,
  PinKey.published,
  PinKey.publishHidden,
  PinKey.fromPublish,
  PinKey.search,
]

/** Whether an edit must leave the key alone. Users may revise the keys that only store a choice of theirs. */
export const isReservedKey = (key: string): boolean =>
  Object.values<string>(PinKey).includes(key) && !USER_CHOICES.includes(key)

/** Removes the search mark and the exact time that the cluster has added, for clients that compare metadata with what they have sent. */
export function withoutSearchMark(metadata: Pin['metadata']): Pin['metadata'] {
  const isMarked = metadata[PinKey.search] === 'auto' || metadata[PinKey.search] === 'never'
  if (!isMarked && metadata[PinKey.addedAt] === undefined) return metadata
  const isAdded = (key: string) =>
    key === PinKey.addedAt || key === PinKey.addedAhead || (isMarked && key === PinKey.search)
  return Object.fromEntries(Object.entries(metadata).filter(([key]) => !isAdded(key)))
}

/** A pin, a status or a pin request. */
type Marked = Pick<Pin, 'cid' | 'metadata'> & Partial<Pick<Pin, 'type' | 'expireAt'>>

/** The words after the CID in the value of a key. Undefined if the key is missing, or was copied from another CID. */
export function wordsOf({ cid, metadata }: Marked, key: string): readonly string[] | undefined {
  const words = metadata[key]?.split(' ')
  return words?.[0] === cid ? words.slice(1) : undefined
}

/** What the reserved keys say about a pin. `PinKey` explains each. Those that are bound to its CID go through `wordsOf`. */
export interface PinMarks {
  readonly recordKind: (typeof RECORD_KINDS)[number] | undefined
  readonly recordKey: string | undefined
  /** As it was sent: `publishedUntil` tells whether it applies. */
  readonly published: string | undefined
  readonly allowsHidden: boolean
  readonly fileName: string | undefined
  readonly fileList: readonly string[]
  readonly isFromPublish: boolean
  readonly savedFrom: string | undefined
  readonly savedOn: string | undefined
  readonly savedAt: number | undefined
  /** Undefined without a schedule. */
  readonly everyMs: number | undefined
  readonly savedBytes: number | undefined
  readonly savedFiles: number | undefined
  /** Still encoded. */
  readonly savedMounts: readonly string[]
  readonly savedOwner: string | undefined
  readonly isEdited: boolean
  readonly loss: string | undefined
  readonly retention: string | undefined
  /** `dateOf` falls back on the time of creation. */
  readonly date: number | undefined
  readonly formerTerms: readonly (readonly [order: number, date: number])[]
  readonly isPlacedByUser: boolean
  readonly search: string | undefined
  readonly neededBy: readonly string[] | undefined
  readonly uploadFor: string | undefined
  /** NaN if the key is missing or no number. */
  readonly uploadKeep: number
  readonly resolvedFrom: string | undefined
  readonly sequences: readonly (readonly [key: string, sequence: bigint])[]
  readonly isFollowing: boolean
  readonly versionOf: string | undefined
}

function sequenceOf(word: string): PinMarks['sequences'] {
  const [, key, sequence] = /^(\w+):(\d{1,20})$/.exec(word) ?? []
  return key === undefined || sequence === undefined ? [] : [[key, BigInt(sequence)]]
}

const countOf = (text = ''): number | undefined => (/^\d{1,15}$/.test(text) ? Number(text) : undefined)

function formerTermOf(word: string): PinMarks['formerTerms'] {
  const [order, date] = word.split(':').map(countOf)
  return order === undefined || date === undefined ? [] : [[order, date]]
}

/** Decodes the reserved keys. Other packages write them, but read them only through this one. Never throws. */
export const pinMarks = ({ metadata }: Pick<Pin, 'metadata'>): PinMarks => ({
  recordKind: RECORD_KINDS.find((kind) => kind === metadata[PinKey.recordKind]),
  recordKey: metadata[PinKey.recordKey],
  published: metadata[PinKey.published],
  allowsHidden: metadata[PinKey.publishHidden] === 'true',
  fileName: metadata[PinKey.fileName] || undefined,
  fileList: metadata[PinKey.fileList]?.split('/') ?? [],
  isFromPublish: metadata[PinKey.fromPublish] === 'true',
  savedFrom: metadata[PinKey.savedFrom],
  savedOn: metadata[PinKey.savedOn],
  savedAt: countOf(metadata[PinKey.savedAt]),
  everyMs: countOf(metadata[PinKey.savedEvery]) || undefined,
  savedBytes: countOf(metadata[PinKey.savedBytes]),
  savedFiles: countOf(metadata[PinKey.savedFiles]),
  savedMounts: metadata[PinKey.savedMounts]?.split(' ').filter(Boolean) ?? [],
  savedOwner: metadata[PinKey.savedOwner],
  isEdited: metadata[PinKey.edited] === 'true',
  loss: metadata[PinKey.loss],
  retention: metadata[PinKey.retention],
  date: countOf(metadata[PinKey.dates]?.split(' ')[0]),
  formerTerms: metadata[PinKey.dates]?.split(' ').flatMap(formerTermOf) ?? [],
  isPlacedByUser: metadata[PinKey.placement] === 'manual',
  search: metadata[PinKey.search],
  neededBy: metadata[PinKey.neededBy]?.split(' '),
  uploadFor: metadata[PinKey.uploadFor],
  uploadKeep: Number(metadata[PinKey.uploadKeep]),
  resolvedFrom: metadata[PinKey.resolvedFrom],
  sequences: metadata[PinKey.sequences]?.split(' ').flatMap(sequenceOf) ?? [],
  isFollowing: metadata[PinKey.following] === 'true',
  versionOf: metadata[PinKey.versionOf],
})

/** Whether the CID is published without an expiry. */
export const isPublished = ({ cid, metadata }: Marked): boolean => metadata[PinKey.published] === cid

/** When the publication of a CID ends, in Unix milliseconds: Infinity for never, and undefined if there is none. */
export function publishedUntil(pin: Marked): number | undefined {
  const words = wordsOf(pin, PinKey.published)
  if (words?.length === 0) return Infinity
  return words?.length === 1 && /^\d{1,15}$/.test(words[0] ?? '') ? Number(words[0]) : undefined
}

/** The value of `PinKey.published`. */
export const publishedMark = (cid: Pin['cid'], until = Infinity): string =>
  until === Infinity ? cid : `${cid} ${Math.floor(until)}`

/** Puts the CID in the place of `pin-published=true`, which is all that the client of an upload can send. */
export const withOwnCid = <T extends string | null>(
  cid: Pin['cid'],
  asked: Readonly<Record<string, T>>,
): Readonly<Record<string, T | string>> =>
  asked[PinKey.published] === 'true' ? { ...asked, [PinKey.published]: cid } : asked

export const isIncompleteVersion = ({ metadata }: Pick<Pin, 'metadata'>): boolean =>
  metadata[PinKey.incomplete] === 'true'

/** Whether the pin stores a site, a takedown, a denylist or a setting. A request never does, nor a pin that only accounts request. */
export const isRecord = (pin: Pick<Pin, 'cid' | 'metadata'>): boolean =>
  pin.metadata[PinKey.record] === pin.cid &&
  !('request' in pin && pin.request !== undefined) &&
  (!wordsOf(pin, PinKey.requestedBy)?.length || wordsOf(pin, PinKey.ownOptions) !== undefined)

/** A backup is no kind of pin: pinning a CID again drops every mark, so gateways recognize backups by their content. */
export type PinKind = 'content' | 'upload' | 'part' | 'site' | 'takedown' | 'denylist' | 'setting'

export function kindOf(pin: Marked): PinKind {
  const { type, metadata, expireAt } = pin
  if (isRecord(pin)) {
    const stored = metadata[PinKey.recordKind]
    if (stored === 'site' || stored === 'setting') return stored
    return stored === 'list' ? 'denylist' : 'takedown'
  }
  if (type === PinType.shard || type === PinType.clusterDag) return 'part'
  return metadata[PinKey.uploadFor] !== undefined && !isUnsetTime(expireAt) ? 'upload' : 'content'
}

export interface PinRules {
  /** Whether a gateway may serve it. Parts are served through their meta pin, which an interrupted upload lacks. */
  readonly isServed: boolean
  /** Whether a public node announces its root on the IPFS network, unless the content is a backup. */
  readonly isAnnounced: boolean
  /** Whether the filter of an edit can select it. */
  readonly matchesFilters: boolean
  /** Overrides the minimum replication factor. */
  readonly minReplicas?: number
  /** Set if it is complete in the pinset, and has no blocks to replicate. */
  readonly isInline?: true
  /** If set, only this command changes or removes it: a script that unpins what it does not know must not. */
  readonly managed?: { readonly what: string; readonly command: string }
}

const SITE = { what: 'a site', command: 'sites' }
const TAKEDOWN = { what: 'a takedown', command: 'denylist' }
const SETTING = { what: 'the default replication', command: 'replication' }

const RULES: Readonly<Record<PinKind, PinRules>> = {
  content: { isServed: true, isAnnounced: true, matchesFilters: true },
  upload: { isServed: true, isAnnounced: false, matchesFilters: false },
  part: { isServed: false, isAnnounced: false, matchesFilters: false },
  site: { isServed: false, isAnnounced: false, matchesFilters: false, minReplicas: 1, isInline: true, managed: SITE },
  takedown: {
    isServed: false,
    isAnnounced: false,
    matchesFilters: false,
    minReplicas: 1,
    isInline: true,
    managed: TAKEDOWN,
  },
  // A denylist is pinned on all peers only so that gateways need not fetch it. One replica serves them all.
  denylist: { isServed: false, isAnnounced: false, matchesFilters: false, minReplicas: 1, managed: TAKEDOWN },
  setting: {
    isServed: false,
    isAnnounced: false,
    matchesFilters: false,
    minReplicas: 1,
    isInline: true,
    managed: SETTING,
  },
}

export const rulesOf = (pin: Marked): PinRules => RULES[kindOf(pin)]
