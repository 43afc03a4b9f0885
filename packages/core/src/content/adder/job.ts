import {
  type AddOptions,
  type BlockRef,
  type CidText,
  ClusterError,
  type PeerId,
  type Pin,
  type Requester,
} from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import type { AddDeps } from './deps.ts'
import type { Imported, Outputs } from './outputs.ts'

/** With `isDeclared`, the size is what a client's root block says, which may be false. */
export type Root = { cid: CidText; size?: number; isDeclared?: boolean }

/** The account that an upload belongs to. The administrators own only versions, under an empty name. */
export interface UploadOwner {
  readonly name: string
  /** Peers that probably have most of the content. */
  readonly preferred?: readonly PeerId[] | undefined
  /** The most that the DAGs of the upload may contain. */
  readonly bytesMax: number
  /** Set if a refusal is likely. All results then wait for the commit, so that the refusal can have an HTTP status. */
  readonly isAtLimit?: boolean
  /** Throws if DAGs of this size are too large. */
  assertFits(bytes: number): void
  /** Called before each block is stored. Throws to stop the upload. */
  onBlock(block: Uint8Array, cid: CID): void
  /** Called for each root unless the client has sent all blocks. Throws if stored ones may not complete it. */
  assertMayLeaveOut?(root: CidText): Promise<void>
  /** The request that `pin` would meet. */
  existing?(cid: string): Pin | undefined
  /** Takes the place of the administrator's pin. The root of a CAR file has no size. */
  pin(pin: Pin, root: Omit<Root, 'cid'>): Promise<Pinned | undefined> | Promise<void>
}

export interface Pinned {
  /** The ID of a version. */
  readonly version?: string
  /** What a version of a backup has lost, if that is suspicious. */
  readonly loss?: string
  /** The request that is in effect, if the upload has met one. */
  readonly merged: Pin | undefined
}

/** One request to add content. */
export interface Job {
  readonly deps: AddDeps
  readonly addOptions: AddOptions
  readonly by: Requester | undefined
  readonly owner: UploadOwner | undefined
  /** Set if the client leaves out the blocks that the cluster has. `sample` names some of its first blocks. */
  readonly incremental: { readonly key: string; readonly sample: readonly BlockRef[] } | undefined
  readonly outputs: Outputs
  readonly signal: AbortSignal
}

/** What an importer writes to: an `Upload`, or a `Sharder`, which has one for each shard. */
export interface Sink {
  put(cid: CID, data: Uint8Array): Promise<void>
  emit(output: Imported): Promise<void>
  /** Stores the blocks so far, of DAGs that may lack others. */
  flush(roots: readonly CidText[]): Promise<void>
  /** Stores the remaining blocks, and pins the roots. Resolves when the add can be acknowledged. */
  commit(roots: readonly Root[]): Promise<void>
  /** Releases what a failed add has stored. Never throws. */
  abandon(why: unknown): Promise<void> | void
}

export const refuse = (why: string): never => {
  throw new ClusterError('BAD_REQUEST', { why })
}
