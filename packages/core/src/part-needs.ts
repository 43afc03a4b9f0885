import { randomUUID } from 'node:crypto'
import { type Pin, PinType } from '@cluster/interface'

/** This key is in the metadata of each part of sharded content. Go peers keep it, but do not understand it. */
const KEY = 'shard-needed-by'
const VERSION = 'version='
const FORMER = 'former='
const ROOTED = 'roots'

/** The roots and adds that need a part of sharded content, which is a shard or a node of a cluster DAG. */
export interface Needs {
  /** Whether the part belongs to a root in the pinset. The cluster DAG of a root tells which parts it has. */
  readonly isRooted: boolean
  /** The adds that need the part and have not ended. */
  readonly adds: readonly string[]
}

/** Reads the needs of a part. Without the key, Go or an earlier release has pinned it. Then it belongs to a root. */
export function needsOf(part: Pin | undefined): Needs {
  const words = part === undefined ? [] : wordsOf(part)
  if (words === undefined) return { isRooted: true, adds: [] }
  return { isRooted: words.includes(ROOTED), adds: words.filter((word) => word !== ROOTED && !word.includes('=')) }
}

/** The pin `part` with these needs, to be written instead of `stored`. */
export const withNeeds = (part: Pin, stored: Pin | undefined, { isRooted, adds }: Needs): Pin => {
  const versions = [`${VERSION}${randomUUID()}`, `${FORMER}${versionOf(stored)}`]
  return {
    ...part,
    metadata: { ...part.metadata, [KEY]: [...versions, ...(isRooted ? [ROOTED] : []), ...adds].join(' ') },
  }
}

/**
 * Keeps the needs of a part whose other fields change. If it was unpinned meanwhile, the write is refused, and it stays
 * unpinned.
 */
export const inPlaceOf = (stored: Pin, changed: Pin): Pin =>
  tellsNeeds(stored) ? withNeeds(changed, stored, needsOf(stored)) : changed

/** Changes each time the needs of a part are written. */
export const versionOf = (part: Pin | undefined): string =>
  part === undefined ? 'none' : (wordAfter(wordsOf(part), VERSION) ?? 'unknown')

/**
 * Whether the needs to be written were derived from the needs that are stored now. A pin without needs may always be
 * written.
 */
export function isUpToDate(written: Pin, stored: Pin | undefined): boolean {
  const words = wordsOf(written)
  if (words === undefined) return true
  const version = versionOf(stored)
  // The versions are equal if a Go peer has changed other fields, and copied the needs.
  return wordAfter(words, VERSION) === version || wordAfter(words, FORMER) === version
}

export const isPart = ({ type }: Pick<Pin, 'type'>): boolean => type === PinType.shard || type === PinType.clusterDag

export const tellsNeeds = (pin: Pin): boolean => wordsOf(pin) !== undefined

/** Undefined if a user has written something else there. */
function wordsOf({ type, metadata }: Pin): readonly string[] | undefined {
  const text = metadata[KEY]
  return isPart({ type }) && text?.startsWith(VERSION) ? text.split(' ') : undefined
}

const wordAfter = (words: readonly string[] | undefined, name: string): string | undefined =>
  words?.find((word) => word.startsWith(name))?.slice(name.length)
