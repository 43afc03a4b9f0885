import { type AbortOptions, type CidText, type IpfsConnector, isClusterError } from '@cluster/interface'
import { isIpfsUnreachable } from '../ipfs-unreachable.ts'
import type { IpfsWatch } from './ipfs-watch.ts'
import type { Operation } from './operation.ts'
import type { Operations } from './operations.ts'

const CONCURRENCY = 8

/** Whether IPFS stores the root block locally. Does not search the network. */
export async function hasRoot(ipfs: Pick<IpfsConnector, 'blockGet'>, cid: CidText, options: AbortOptions) {
  try {
    await ipfs.blockGet(cid, { ...options, isOffline: true })
    return true
  } catch (err) {
    if (isClusterError(err, 'CONTENT_NOT_HERE')) return false
    // If the lookup fails, IPFS may still have the block.
    if (isClusterError(err, 'IPFS_FAILED')) return true
    throw err
  }
}

export interface RootChecksDeps {
  ipfs: Pick<IpfsConnector, 'blockGet'>
  operations: Pick<Operations, 'queue' | 'checked'>
  watch: Pick<IpfsWatch, 'report'>
  wake: () => void
}

/**
 * Filters out pins whose content is not local, with one cheap request each. A check is not an attempt: the pin still
 * counts as queued, and takes no slot.
 */
export class RootChecks {
  readonly #deps: RootChecksDeps
  /** One controller per check, since more than ten listeners on one signal trigger a warning. */
  readonly #running = new Set<AbortController>()

  constructor(deps: RootChecksDeps) {
    this.#deps = deps
  }

  get hasRoom(): boolean {
    return this.#running.size < CONCURRENCY
  }

  stop(): void {
    for (const control of this.#running) control.abort()
  }

  /** Never throws. */
  async run(operation: Operation): Promise<void> {
    const { ipfs, operations, watch, wake } = this.#deps
    const { cid, rank } = operation
    const control = new AbortController()
    this.#running.add(control)
    const mayBeHere = await hasRoot(ipfs, cid, { signal: control.signal }).catch((err: unknown) => {
      if (isIpfsUnreachable(err)) watch.report(err)
      // If the error persists, the offline pin that follows reports it.
      return true
    })
    this.#running.delete(control)
    // The result is stale if the pin was requeued meanwhile, since an add may have stored the content.
    if (operations.queue.isBeingChecked(operation) && operation.rank === rank) operations.checked(operation, mayBeHere)
    wake()
  }
}
