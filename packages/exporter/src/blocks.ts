import type { BlockGetter } from '@cluster/connector-kit'
import type { CID } from 'multiformats/cid'

export interface DagBlock {
  readonly cid: CID
  readonly bytes: Uint8Array
}

/** Returns a block. It is also asked for identity CIDs, whose block is their digest. */
export interface GetBlock extends BlockGetter {}
