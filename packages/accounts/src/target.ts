import { ADMIN_ACCOUNT, type Pin, PinType } from '@cluster/interface'
import { cidFromBytes, parseCid } from '@cluster/runtime/forms'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import type { RequestRecord } from './records.ts'

type Target = Pick<RequestRecord, 'cid' | 'mode'>

/**
 * The pins of sharded content cannot be combined with a request. Only an administrator's named pin relies on the
 * shards, since the content may not fit on one peer.
 */
export const needsWrapper = (account: string, stored: Pick<Pin, 'type'> | undefined): boolean =>
  stored !== undefined && stored.type !== PinType.data && (stored.type !== PinType.meta || account !== ADMIN_ACCOUNT)

/**
 * What the cluster pins for a request: its CID, or a wrapper. That is an identity CID whose node links to the content.
 * It is a key of the pinset, so its encoding must never change.
 */
export function targetOf({ cid, mode, isWrapped }: Target & Pick<RequestRecord, 'isWrapped'>): Target {
  if (!isWrapped) return { cid, mode }
  const root = parseCid(cid)
  // Blocks are stored by multihash, so the raw codec selects the same block without its links.
  const link = mode === 'direct' ? CID.createV1(raw.code, root.multihash) : root
  return {
    cid: cidFromBytes(CID.createV1(dagCbor.code, identity.digest(dagCbor.encode([link]))).bytes),
    mode: 'recursive',
  }
}
