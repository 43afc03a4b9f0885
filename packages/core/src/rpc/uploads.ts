/** The messages with which a peer stores a large upload on another (docs/internals/content.md#how-an-upload-travels). */

import type { Block, BlockRef, CidText, PeerId } from '@cluster/interface'
import { array, bool, bytesView, type Codec, field, mapped, nullable, struct, text, uint } from '@cluster/msgpack'
import { maybePeerId, requiredCid } from '@cluster/rpc'

/** Maximum number of blocks in a batch, and in a query for missing blocks. */
export const BATCH_BLOCKS = 1_024

/** The states of a block on a peer. A reply has one byte for each block. */
export const BLOCK_STATE = { present: 0, missing: 1, corrupt: 2 } as const

export interface BeginUpload {
  /** The ID of the upload, which is new for each attempt. */
  readonly upload: string
  /** The same for all attempts at one incremental upload: its account, a slash and the client's key. Empty for any other. */
  readonly key: string
  /** What is left of the account's quota, which limits its interrupted uploads. */
  readonly bytesMax: number
  /** The peer that stores each batch first. */
  readonly source: PeerId | undefined
}

/** How a peer takes the batches of an upload: not at all, only from the caller, or also by fetching them with IPFS. */
export type BatchSupport = 'none' | 'push' | 'fetch'

export interface BatchHeader {
  readonly upload: string
  /** All blocks of the batch, including those that do not follow. */
  readonly blocks: readonly BlockRef[]
  /** Whether IPFS fetches the blocks that do not follow. Otherwise it must already have them. */
  readonly fetches: boolean
}

/** A batch is its header, followed by any number of its blocks. */
export type BatchMessage = { readonly header: BatchHeader | undefined; readonly block: Block | undefined }

export interface UploadRoots {
  readonly upload: string
  readonly roots: readonly CidText[]
}

export const blockRefs: Codec<readonly BlockRef[]> = array(
  struct('ugorji', { cid: field('c', requiredCid()), size: field('s', uint()) }),
  { maxLength: BATCH_BLOCKS },
)

export const beginUpload: Codec<BeginUpload> = struct('ugorji', {
  upload: field('u', text()),
  key: field('k', text()),
  bytesMax: field('m', uint()),
  source: field('s', maybePeerId()),
})

export const batchSupport = mapped(
  text(),
  (value): BatchSupport => (value === 'push' || value === 'fetch' ? value : 'none'),
  String,
)

export const batchMessage: Codec<BatchMessage> = struct('ugorji', {
  header: field(
    'h',
    nullable(
      struct('ugorji', {
        upload: field('u', text()),
        blocks: field('b', blockRefs),
        fetches: field('f', bool()),
      }),
    ),
  ),
  block: field('b', nullable(struct('ugorji', { cid: field('c', requiredCid()), data: field('d', bytesView()) }))),
})

export const uploadRoots: Codec<UploadRoots> = struct('ugorji', {
  upload: field('u', text()),
  roots: field('r', array(requiredCid())),
})

export interface CompleteDags extends UploadRoots {
  /** IPFS stops once it has seen more bytes than this. */
  readonly bytesMax: number
}

export const completeDags: Codec<CompleteDags> = struct('ugorji', {
  upload: field('u', text()),
  roots: field('r', array(requiredCid(), { maxLength: BATCH_BLOCKS })),
  bytesMax: field('m', uint()),
})
