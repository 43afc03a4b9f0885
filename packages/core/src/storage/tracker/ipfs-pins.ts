/** Questions to IPFS about its pins and blocks. None of them searches the network. */

import {
  type AbortOptions,
  type CidText,
  type IpfsConnector,
  IpfsPinStatus,
  isClusterError,
  type Pin,
} from '@cluster/interface'
import { CidSet } from '@cluster/pinset'
import { asError } from '@cluster/runtime'
import type { Operations } from './operations.ts'

type Pins = Pick<IpfsConnector, 'pinLsCid'>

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

/** Whether IPFS has pinned the CID in the mode of `pin`. */
export async function isPinned(ipfs: Pins, pin: Pick<Pin, 'cid' | 'maxDepth'>, options: AbortOptions) {
  const status = await ipfs.pinLsCid(pin, options)
  return status === IpfsPinStatus.recursive || status === IpfsPinStatus.direct
}

/** Like `isPinned`, but also true for a pin that may lack blocks. It still protects the others. */
export const hasPinRecord = async (ipfs: Pins, pin: Pick<Pin, 'cid' | 'maxDepth'>, options?: AbortOptions) =>
  (await ipfs.pinLsCid(pin, { ...options, includesSuspect: true })) !== IpfsPinStatus.unpinned

export const isPinnedDirectly = async (ipfs: Pins, cid: CidText, options: AbortOptions): Promise<boolean> =>
  (await ipfs.pinLsCid({ cid, maxDepth: 0 }, options)) === IpfsPinStatus.direct

export const isPinnedRecursively = async (ipfs: Pins, cid: CidText, options: AbortOptions): Promise<boolean> =>
  (await ipfs.pinLsCid({ cid, maxDepth: -1 }, options)) === IpfsPinStatus.recursive

export const isRootPinned = async (ipfs: Pins, cid: CidText, options: AbortOptions): Promise<boolean> =>
  (await isPinnedDirectly(ipfs, cid, options)) || isPinnedRecursively(ipfs, cid, options)

/** All pins in IPFS. Pins that complete later are added, until `release` is called. */
export interface IpfsPins {
  /** Set if IPFS has failed to list its pins. The set is then meaningless. */
  readonly failure: Error | undefined
  has(pin: Pin): boolean
  release(): void
}

export async function listIpfsPins(
  { ipfs, operations }: { readonly ipfs: Pick<IpfsConnector, 'pinLs'>; readonly operations: Operations },
  options: AbortOptions,
): Promise<IpfsPins> {
  const recursive = new CidSet()
  const direct = new CidSet()
  const onPinned = (cid: CidText) => recursive.add(cid)
  operations.on('pinned', onPinned)
  const release = () => {
    operations.off('pinned', onPinned)
    recursive.clear()
    direct.clear()
  }
  let failure: Error | undefined
  try {
    for await (const { cid, status } of ipfs.pinLs(options)) {
      if (status === IpfsPinStatus.recursive) recursive.add(cid)
      else if (status === IpfsPinStatus.direct) direct.add(cid)
    }
  } catch (err) {
    release()
    options.signal?.throwIfAborted()
    failure = asError(err)
  }
  return { failure, has: ({ cid, maxDepth }) => recursive.has(cid) || (maxDepth === 0 && direct.has(cid)), release }
}
