/** The messages with which a peer stores an upload on another (docs/internals/content.md#how-an-upload-travels). */

import type { Block, BlockRef, CidText } from '@cluster/interface'
import { array, bool, bytesView, type Codec, field, mapped, nullable, struct, text, uint } from '@cluster/msgpack'
import { requiredCid } from '@cluster/rpc'

/** Maximum number of blocks in a batch, and in a query for missing blocks. */
export const BATCH_BLOCKS = 1_024
/** A batch ends with the block that reaches this size. */
export const BATCH_BYTES = 8 * 1024 * 1024
/** Maximum size of an upload that is stored in one call. */
export const SMALL_BYTES = 1024 * 1024
/** Maximum size of an upload that shares its message and its write with others. */
export const SHARED_BYTES = 256 * 1024

/** The states of a block on a peer. A reply has one byte for each block. */
export const BLOCK_STATE = { present: 0, missing: 1, corrupt: 2 } as const

export interface BeginUpload {
  /** The ID of the upload, which is new for each attempt. */
  readonly upload: string
  /** The same for all attempts at one incremental upload: its account, a slash and the client's key. Empty for any other. */
  readonly key: string
  /** What is left of the account's quota, which limits its interrupted uploads. */
  readonly bytesMax: number
  /** Makes the peer read all its copies of the blocks, even those verified recently. */
  readonly verifies?: boolean | undefined
}

export interface BatchHeader {
  readonly upload: string
  /** All blocks of the batch, including those that do not follow, which IPFS must already have. */
  readonly blocks: readonly BlockRef[]
  /** The bytes that are expected after this batch, or 0 if that is unknown. */
  readonly restBytes?: number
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

export const beginUpload: Codec<BeginUpload> = mapped(
  struct('ugorji', {
    upload: field('u', text()),
    key: field('k', text()),
    bytesMax: field('m', uint()),
    trusts: field('t', bool()),
  }),
  ({ trusts, ...fields }): BeginUpload => ({ ...fields, verifies: !trusts }),
  ({ upload, key, bytesMax, verifies }) => ({ upload, key, bytesMax, trusts: !verifies }),
)

/** The reply to `Upload.Begin`: the peer takes the upload in batches. Release 2.0.0 expects a text here. */
export const batchSupport = mapped(text(), () => 'push' as const, String)

const block = struct('ugorji', { cid: field('c', requiredCid()), data: field('d', bytesView({ isImmutable: true })) })

export interface SmallUpload {
  readonly upload: string
  readonly blocks: readonly Block[]
}

export const smallUpload: Codec<SmallUpload> = struct('ugorji', {
  upload: field('u', text()),
  blocks: field('b', array(block, { maxLength: BATCH_BLOCKS })),
})

const batchHeader = mapped(
  struct('ugorji', {
    upload: field('u', text()),
    blocks: field('b', blockRefs),
    restBytes: field('r', uint()),
  }),
  (fields): BatchHeader => fields,
  ({ upload, blocks, restBytes = 0 }) => ({ upload, blocks, restBytes }),
)

export const batchMessage: Codec<BatchMessage> = struct('ugorji', {
  header: field('h', nullable(batchHeader)),
  block: field('b', nullable(block)),
})

export interface EndUpload extends UploadRoots {
  /** The upload's key, and the time since this attempt began. They tell a peer without its lease which earlier ones to end. */
  readonly key?: string
  readonly ageMs?: number
}

export const endUpload: Codec<EndUpload> = mapped(
  struct('ugorji', {
    upload: field('u', text()),
    roots: field('r', array(requiredCid())),
    key: field('k', text()),
    ageMs: field('a', uint()),
  }),
  (fields): EndUpload => fields,
  ({ upload, roots, key = '', ageMs = 0 }) => ({ upload, roots, key, ageMs: Math.ceil(ageMs) }),
)

export interface CompleteDags extends UploadRoots {
  /** IPFS stops once it has seen more bytes than this. */
  readonly bytesMax: number
}

export const completeDags: Codec<CompleteDags> = struct('ugorji', {
  upload: field('u', text()),
  roots: field('r', array(requiredCid(), { maxLength: BATCH_BLOCKS })),
  bytesMax: field('m', uint()),
})
