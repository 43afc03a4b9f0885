/** The call with which a peer pulls blocks from another (docs/internals/content.md#reading-blocks). */

import type { BlockRun, CidText } from '@cluster/interface'
import { array, bytesView, type Codec, field, nullable, struct, uint } from '@cluster/msgpack'
import { requiredCid } from '@cluster/rpc'
import { releaseBuffer } from '@cluster/runtime/buffers'

/** The limits of a run. Only its first block may exceed the bytes. */
const RUN_BLOCKS = 1_024
export const RUN_BYTES = 4 << 20

/** Only calls for one block are batched, since a batch copies its replies. */
export const ONE_CID_BYTES = 64

export interface WantedRun {
  readonly cids: readonly CidText[]
  readonly bytesMax: number
}

export const wantedRun: Codec<WantedRun> = struct('ugorji', {
  cids: field('c', array(requiredCid(), { maxLength: RUN_BLOCKS })),
  bytesMax: field('m', uint()),
})

export const blockRun = array(nullable(bytesView({ isImmutable: true })), { maxLength: RUN_BLOCKS })

export function releaseRun(run: BlockRun): void {
  for (const data of run) if (data !== undefined) releaseBuffer(data)
}
