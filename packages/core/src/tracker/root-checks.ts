import {
  type AbortOptions,
  type CidText,
  type IpfsConnector,
  IpfsPinStatus,
  isClusterError,
  ownPinOf,
  type Pin,
} from '@cluster/interface'
import { isIpfsUnreachable } from '../common/ipfs-unreachable.ts'
import type { TrackerDeps } from './deps.ts'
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
    // If the lookup itself fails, the block may still be there, so assume that it is.
    if (isClusterError(err, 'IPFS_FAILED')) return true
    throw err
  }
}

/** Whether IPFS has a direct or a recursive pin of the CID. */
export async function isRootPinned(ipfs: Pick<IpfsConnector, 'pinLsCid'>, cid: CidText, options: AbortOptions) {
  return (
    (await ipfs.pinLsCid({ cid, maxDepth: 0 }, options)) === IpfsPinStatus.direct ||
    (await isPinnedRecursively(ipfs, cid, options))
  )
}

/** Whether a grace period covers, or may cover, the blocks below a CID's root. */
export const isHeldWhole = ({ isHeld, heldPin }: Pick<TrackerDeps, 'isHeld' | 'heldPin'>, cid: CidText): boolean =>
  isHeld?.(cid) === true && heldPin?.(cid)?.maxDepth !== 0

export const isPinnedRecursively = async (
  ipfs: Pick<IpfsConnector, 'pinLsCid'>,
  cid: CidText,
  options: AbortOptions,
): Promise<boolean> => (await ipfs.pinLsCid({ cid, maxDepth: -1 }, options)) === IpfsPinStatus.recursive

/** Whether IPFS stores all blocks of a pin, pinned or not. */
export async function hasAllBlocks(
  ipfs: Pick<IpfsConnector, 'blockGet' | 'readBack'>,
  pin: Pin,
  options: AbortOptions,
) {
  if (!(await hasRoot(ipfs, pin.cid, options))) return false
  const read = await ipfs.readBack?.(pin, { ...options, isWhole: true })
  return read === undefined || read.bad === 0
}

/** Whether a departing peer has anything to hand over: all blocks, or the root of a direct pin that became recursive. */
export async function hasContentToHandOver(
  ipfs: Pick<IpfsConnector, 'blockGet' | 'readBack' | 'pinLsCid'>,
  pin: Pin,
  options: AbortOptions,
): Promise<boolean> {
  if (await hasAllBlocks(ipfs, pin, options)) return true
  if (ownPinOf(pin)?.maxDepth !== -1) return false
  return (await ipfs.pinLsCid({ cid: pin.cid, maxDepth: 0 }, options)) === IpfsPinStatus.direct
}

export interface RootChecksDeps {
  ipfs: Pick<IpfsConnector, 'blockGet'>
  operations: Pick<Operations, 'queue' | 'checked'>
  watch: Pick<IpfsWatch, 'report'>
  wake: () => void
}

/**
 * Finds the pins whose content is not local, with one cheap request for the root block of each. Such a check is not a
 * pin attempt: the pin still counts as queued, and does not count against `concurrent_pins`.
 */
export class RootChecks {
  readonly #deps: RootChecksDeps
  /** One `AbortController` per running check, since Node warns about more than ten listeners on one signal. */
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

  /** Checks whether IPFS has the pin's root block, and reports the result to `operations`. Never throws. */
  async run(operation: Operation): Promise<void> {
    const { ipfs, operations, watch, wake } = this.#deps
    const { cid, rank } = operation
    const control = new AbortController()
    this.#running.add(control)
    const mayBeHere = await hasRoot(ipfs, cid, { signal: control.signal }).catch((err: unknown) => {
      if (isIpfsUnreachable(err)) watch.report(err)
      // On an error, assume that the block is local. If the error persists, the offline pin attempt that follows
      // reports it.
      return true
    })
    this.#running.delete(control)
    // Discard the result if the pin was requeued during the check, since an add may have stored the content meanwhile.
    if (operations.queue.isBeingChecked(operation) && operation.rank === rank) operations.checked(operation, mayBeHere)
    wake()
  }
}
