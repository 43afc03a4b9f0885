import { randomUUID } from 'node:crypto'
import { type Pin, PinKey, PinType, pinMarks } from '@cluster/interface'

const VERSION = 'version='
const FORMER = 'former='
const ROOTED = 'roots'

/**
 * Who needs a "part" of sharded content, that is, a shard or a cluster DAG node. A part that nobody needs is unpinned.
 */
export interface Needs {
  /** Whether the shard or cluster DAG node is needed by sharded content whose root CID is in the pinset. */
  readonly isRooted: boolean
  /** The names of the unfinished adds that need the shard or cluster DAG node. */
  readonly adds: readonly string[]
}

/**
 * Returns which roots and unfinished adds need a shard or cluster DAG pin, according to its metadata. A pin without
 * that metadata was written by Go or a release before 1.0.0, and is assumed to belong to a root.
 */
export function needsOf(part: Pin | undefined): Needs {
  const tokens = part === undefined ? [] : tokensOf(part)
  if (tokens === undefined) return { isRooted: true, adds: [] }
  return { isRooted: tokens.includes(ROOTED), adds: tokens.filter((token) => token !== ROOTED && !token.includes('=')) }
}

/**
 * Returns a copy of `part`, the pin of a shard or cluster DAG node. The copy's metadata says which roots and unfinished
 * adds need the pin. For the compare-and-swap check, it also contains the version of `stored`, the pin to be
 * overwritten.
 */
export const withNeeds = (part: Pin, stored: Pin | undefined, { isRooted, adds }: Needs): Pin => {
  const versions = [`${VERSION}${randomUUID()}`, `${FORMER}${versionOf(stored)}`]
  return {
    ...part,
    metadata: { ...part.metadata, [PinKey.neededBy]: [...versions, ...(isRooted ? [ROOTED] : []), ...adds].join(' ') },
  }
}

/**
 * Prepares the pin `changed` to overwrite `stored`. For a shard or cluster DAG node, this copies the `shard-needed-by`
 * metadata from `stored`. The write then becomes a compare-and-swap, which fails if `stored` was unpinned meanwhile.
 */
export const inPlaceOf = (stored: Pin, changed: Pin): Pin =>
  hasNeeds(stored) ? withNeeds(changed, stored, needsOf(stored)) : changed

/** The compare-and-swap version of a shard or cluster DAG pin. It changes whenever `shard-needed-by` is rewritten. */
export const versionOf = (part: Pin | undefined): string =>
  part === undefined ? 'none' : (tokenValue(tokensOf(part), VERSION) ?? 'unknown')

/**
 * The compare-and-swap check for shard and cluster DAG pins: whether the `shard-needed-by` metadata of `written` was
 * derived from the pin that is stored now. A pin without that metadata can always be written.
 */
export function isUpToDate(written: Pin, stored: Pin | undefined): boolean {
  const tokens = tokensOf(written)
  if (tokens === undefined) return true
  const version = versionOf(stored)
  // Also accept an unchanged version. That happens when a Go peer changes other fields of the pin and copies the
  // metadata.
  return tokenValue(tokens, VERSION) === version || tokenValue(tokens, FORMER) === version
}

export const isPart = ({ type }: Pick<Pin, 'type'>): boolean => type === PinType.shard || type === PinType.clusterDag

export const hasNeeds = (pin: Pin): boolean => tokensOf(pin) !== undefined

/**
 * Splits a pin's `shard-needed-by` metadata into tokens. Returns undefined if that key is missing, or if a user has set
 * its value.
 */
function tokensOf({ type, metadata }: Pin): readonly string[] | undefined {
  const tokens = isPart({ type }) ? pinMarks({ metadata }).neededBy : undefined
  return tokens?.[0]?.startsWith(VERSION) ? tokens : undefined
}

const tokenValue = (tokens: readonly string[] | undefined, name: string): string | undefined =>
  tokens?.find((token) => token.startsWith(name))?.slice(name.length)
