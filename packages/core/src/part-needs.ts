import { randomUUID } from 'node:crypto'
import { type Pin, PinType } from '@cluster/interface'

/** The metadata key on each part of sharded content. Go peers preserve it, but do not interpret it. */
const KEY = 'shard-needed-by'
const VERSION = 'version='
const FORMER = 'former='
const ROOTED = 'roots'

/** The roots and adds that need a part of sharded content: a shard or a cluster DAG node. */
export interface Needs {
  /** Whether the part belongs to a root in the pinset. A root's cluster DAG lists its parts. */
  readonly isRooted: boolean
  /** The unfinished adds that need the part. */
  readonly adds: readonly string[]
}

/** Reads the needs of a part. A part without the key was pinned by Go or an earlier release, and belongs to a root. */
export function needsOf(part: Pin | undefined): Needs {
  const tokens = part === undefined ? [] : tokensOf(part)
  if (tokens === undefined) return { isRooted: true, adds: [] }
  return { isRooted: tokens.includes(ROOTED), adds: tokens.filter((token) => token !== ROOTED && !token.includes('=')) }
}

/** Returns `part` with these needs, to be written in place of `stored`. */
export const withNeeds = (part: Pin, stored: Pin | undefined, { isRooted, adds }: Needs): Pin => {
  const versions = [`${VERSION}${randomUUID()}`, `${FORMER}${versionOf(stored)}`]
  return {
    ...part,
    metadata: { ...part.metadata, [KEY]: [...versions, ...(isRooted ? [ROOTED] : []), ...adds].join(' ') },
  }
}

/**
 * Preserves the needs of a part when its other fields change. If the part was unpinned meanwhile, the write is rejected
 * and the part stays unpinned.
 */
export const inPlaceOf = (stored: Pin, changed: Pin): Pin =>
  hasNeeds(stored) ? withNeeds(changed, stored, needsOf(stored)) : changed

/** Changes each time the needs of a part are written. */
export const versionOf = (part: Pin | undefined): string =>
  part === undefined ? 'none' : (tokenValue(tokensOf(part), VERSION) ?? 'unknown')

/**
 * The compare-and-swap check: whether the needs being written were derived from those stored now. A pin without needs
 * can always be written.
 */
export function isUpToDate(written: Pin, stored: Pin | undefined): boolean {
  const tokens = tokensOf(written)
  if (tokens === undefined) return true
  const version = versionOf(stored)
  // The versions are equal if a Go peer has changed other fields and copied the needs.
  return tokenValue(tokens, VERSION) === version || tokenValue(tokens, FORMER) === version
}

export const isPart = ({ type }: Pick<Pin, 'type'>): boolean => type === PinType.shard || type === PinType.clusterDag

export const hasNeeds = (pin: Pin): boolean => tokensOf(pin) !== undefined

/** Undefined if the key is missing or a user has set it to something else. */
function tokensOf({ type, metadata }: Pin): readonly string[] | undefined {
  const text = metadata[KEY]
  return isPart({ type }) && text?.startsWith(VERSION) ? text.split(' ') : undefined
}

const tokenValue = (tokens: readonly string[] | undefined, name: string): string | undefined =>
  tokens?.find((token) => token.startsWith(name))?.slice(name.length)
