/**
 * Each version of an imported list is one record, which pins a directory with the file `NAME.deny`. The directory
 * keeps its CID apart from those of other lists, and from a user's pin of the same file.
 */

import { linksOf } from '@cluster/connector-kit'
import { type AbortOptions, type AddOptions, addOptionsOf, type BlockReader } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import type { GatewayRecord } from '../records.ts'

export const listAddOptions = (sizeHint: number): AddOptions =>
  addOptionsOf({
    replicationFactorMin: -1,
    replicationFactorMax: -1,
    sizeHint,
    wrap: true,
    chunker: 'size-1048576',
    cidVersion: 1,
  })

/** Yields the bytes of the list, which are the raw leaves of its DAG. */
export async function* readList(read: BlockReader, cid: CID, options: AbortOptions): AsyncGenerator<Uint8Array> {
  const block = await read(cid.toString(), options)
  if (cid.code === raw.code) yield block
  else for (const link of linksOf(cid, block)) yield* readList(read, link, options)
}

export const createdAtOf = ({ fields }: GatewayRecord): number => {
  const time = Number(fields['created-at'])
  return Number.isNaN(new Date(time).getTime()) ? 0 : time
}

export const oldestFirst = (versions: Iterable<GatewayRecord>): GatewayRecord[] =>
  [...versions].sort((a, b) => createdAtOf(a) - createdAtOf(b) || (a.cid < b.cid ? -1 : 1))

/**
 * The newest version of each list, in the order of the names. An older one is left by an interrupted import or a
 * restore, until the next import or removal.
 */
export const currentLists = (versions: Iterable<GatewayRecord>): GatewayRecord[] =>
  [...new Map(oldestFirst(versions).map((record) => [record.key, record])).values()].sort((a, b) =>
    a.key < b.key ? -1 : 1,
  )
