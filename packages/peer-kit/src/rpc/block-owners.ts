/** The reply to a gateway that asks which pins a block belongs to. */

import type { CidText } from '@cluster/interface'
import { array, bool, type Codec, field, struct, uint } from '@cluster/msgpack'
import { requiredCid } from '@cluster/rpc'

export const OWNERS_MAX = 8

/** A pin that includes a block. */
export interface BlockOwner {
  readonly pin: CidText
  /** The codec under which the pin includes the block. Under another, the same bytes may have other links. */
  readonly codec: number
  readonly isRoot: boolean
}

export interface BlockOwners {
  readonly owners: readonly BlockOwner[]
  /** The peer has the block, but has not indexed all of its pins yet. */
  readonly isIndexing: boolean
  /** No pin that is allocated to the peer includes the block. */
  readonly isRuledOut: boolean
}

const owner = struct('ugorji', {
  pin: field('p', requiredCid()),
  codec: field('c', uint()),
  isRoot: field('r', bool()),
})

export const blockOwners: Codec<BlockOwners> = struct('ugorji', {
  owners: field('o', array(owner, { maxLength: OWNERS_MAX })),
  isIndexing: field('i', bool()),
  isRuledOut: field('x', bool()),
})
