/**
 * The mark that tells a pin by CID from an upload (docs/reference/ipfs-network.md#which-pins-are-searched-for). It
 * permits searches instead of forbidding them, so whatever loses it, or has never set it, reveals nothing.
 */

import { queryRequests, Tables } from '@cluster/accounts'
import { type CidText, type ConsensusSession, type Pin, PinKey, PinType, type StateReader } from '@cluster/interface'
import { parseCid } from '@cluster/interface/forms'
import type { IpfsPort } from '../../common/ipfs/index.ts'
import { isRequested } from '../../common/own-pins.ts'

/** The cluster sets `auto`. Only a user sets `always`. */
type Mark = 'auto' | 'always'

export interface MarkDeps {
  readonly state: Pick<StateReader, 'get'>
  readonly consensus: Pick<ConsensusSession, 'accountLog'>
  readonly ipfs: Pick<IpfsPort, 'searchesNetwork'>
}

/** Where the CID of a pin comes from, unless a user has simply named it. */
export interface Provenance {
  readonly isUpload?: boolean
  /** The path that has resolved to the CID. */
  readonly path?: string | undefined
  /** The CID below which it was found, if `path` does not tell. */
  readonly parent?: CidText | undefined
}

export function ownMark({ metadata }: Pick<Pin, 'metadata'>): Mark | undefined {
  const value = metadata[PinKey.search]
  return value === 'auto' || value === 'always' ? value : undefined
}

/** The strongest mark of an effective pin and the requests behind it. */
export async function markOf({ consensus }: Pick<MarkDeps, 'consensus'>, pin: Pin): Promise<Mark | undefined> {
  const rows = consensus.accountLog?.rows
  if (rows === undefined || !isRequested(pin)) return ownMark(pin)
  const accounts = new Set(new Tables(rows).needs(pin.cid).map(([account]) => account))
  const { requests } = await queryRequests(rows, [...accounts].sort(), { cids: [pin.cid] })
  const marks = [pin, ...requests].map(ownMark)
  return marks.includes('always') ? 'always' : marks.find(Boolean)
}

const BELOW_NAME = /^\/ipns\/[^/]+\/+[^/]/

/** The CID in `/ipfs/CID/more`. Undefined for any other path. */
const parentIn = (path: string): string | undefined => /^(?:\/ip(?:fs|ld)\/)?([^/]+)\/+[^/]/.exec(path)?.[1]

/**
 * Returns the metadata to store for a pin or a request. `stored` is the effective pin of its CID, and `asked` is the
 * mark that the client has sent.
 */
export async function markedMetadata(
  deps: MarkDeps,
  pin: Pin,
  { stored, asked }: { readonly stored: Pin | undefined; readonly asked: Mark | undefined },
  { isUpload, path = '', parent = parentIn(path) }: Provenance,
): Promise<Pin['metadata']> {
  const { [PinKey.search]: given, ...others } = pin.metadata
  if (given === 'never') return others
  const plain = ownMark(pin) === undefined ? pin.metadata : others
  if (isUpload || pin.type !== PinType.data) return plain
  if (asked === 'always') return { ...plain, [PinKey.search]: asked }
  if (!deps.ipfs.searchesNetwork()) return plain
  // The root behind the name is unknown here. A peer has its directories, so it may be an upload.
  if (stored === undefined && BELOW_NAME.test(path)) return plain
  // Only a CID that is new to the cluster gets the mark by itself. Any other inherits it.
  if (stored !== undefined || parent !== undefined) {
    const source = stored ?? (await deps.state.get(parseCid(parent ?? '').toString()))
    if (source === undefined || (await markOf(deps, source)) === undefined) return plain
  }
  return { [PinKey.search]: 'auto', ...plain }
}
