import { type AbortOptions, type CidText, ClusterError, isClusterError, type StateChange } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { BlockOwners } from '@cluster/peer-kit/rpc'
import { isIdentity } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import type { BlockIndex, BlockIndexDeps } from './block-index.ts'
import type { ServedPins } from './served-pins.ts'

export type OwnerLookupDeps = BlockIndexDeps & { readonly ipfs: Pick<IpfsPort, 'blockSizes'> }

const NONE: BlockOwners = { owners: [], isIndexing: false, isRuledOut: false }

/** This peer's answer to which pins a block belongs to. A cluster without a gateway never asks, and builds no index. */
export class OwnerLookup {
  readonly #deps: OwnerLookupDeps
  readonly #served: ServedPins
  #index: BlockIndex | undefined
  #isStopped = false

  constructor(deps: OwnerLookupDeps, served: ServedPins) {
    this.#deps = deps
    this.#served = served
  }

  async answer(cid: CID, options: AbortOptions): Promise<BlockOwners> {
    const root = await this.#served.rootOwner(cid)
    const roots = root === undefined ? [] : [root]
    // The root of a private pin may also be inside a published one.
    if (root !== undefined && (await this.#deps.isPublished(root.pin))) return { ...NONE, owners: roots }
    const index = await this.#opened()
    // Read first: the index may get the block, and become current, during the lookup.
    const wasCurrent = index.isCurrent
    const owners = await index.ownersOf(cid, roots).catch((err: unknown) => {
      // The index is being rebuilt.
      if (!isClusterError(err, 'DISK_FAILED')) throw err
      return roots
    })
    if (owners.length > 0) return { ...NONE, owners, isIndexing: !wasCurrent || !index.isCurrent }
    if (wasCurrent && index.isCurrent && !index.hasIncompletePins) return { ...NONE, isRuledOut: true }
    if (!(await this.#has(cid, options))) return NONE
    index.retryIncomplete()
    return { ...NONE, isIndexing: !wasCurrent || !index.isCurrent }
  }

  apply(changes: readonly StateChange[]): void {
    this.#index?.apply(changes)
  }

  fetched(cid: CidText): void {
    this.#index?.fetched(cid)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#index?.stop()
  }

  async #opened(): Promise<BlockIndex> {
    if (this.#index !== undefined) return this.#index
    const { BlockIndex } = await import('./block-index.ts')
    if (this.#isStopped) throw new ClusterError('STOPPED', {})
    this.#index ??= new BlockIndex(this.#deps, this.#served)
    return this.#index
  }

  async #has(cid: CID, options: AbortOptions): Promise<boolean> {
    if (isIdentity(cid)) return true
    return (await this.#deps.ipfs.blockSizes([cid.toString()], options))[0] !== undefined
  }
}
