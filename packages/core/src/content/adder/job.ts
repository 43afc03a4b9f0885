import type { UploadOwner } from '@cluster/account-service'
import { type AddOptions, type BlockRef, type CidText, ClusterError, type Requester } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import type { AddDeps } from './deps.ts'
import type { Imported, Outputs } from './outputs.ts'

/** With `isDeclared`, the size is what a client's root block says, which may be false. */
export type Root = { cid: CidText; size?: number; isDeclared?: boolean }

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
  /** The caller may release `data` once this has resolved. */
  put(cid: CID, data: Uint8Array): Promise<void>
  emit(output: Imported): Promise<void>
  /** Stores the blocks so far, of DAGs that may lack others unless `isWhole` is set. */
  flush(roots: readonly CidText[], options?: { isWhole?: boolean }): Promise<void>
  /** Stores the remaining blocks, and pins the roots. Resolves when the add can be acknowledged. */
  commit(roots: readonly Root[]): Promise<void>
  /** Releases what a failed add has stored. Never throws. */
  abandon(why: unknown): Promise<void> | void
}

export const refuse = (why: string): never => {
  throw new ClusterError('BAD_REQUEST', { why })
}
