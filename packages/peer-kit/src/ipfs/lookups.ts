/** Questions to IPFS about its pins and blocks. None of them searches the network. */

import { type AbortOptions, type CidText, IpfsPinStatus, isClusterError, type Pin } from '@cluster/interface'
import type { IpfsPort } from './port.ts'

type Pins = Pick<IpfsPort, 'pinLsCid'>

/** Reads a block from the local disk. Returns undefined unless IPFS has an intact copy. */
export async function storedBlock(
  ipfs: Pick<IpfsPort, 'blockGet'>,
  cid: CidText,
  options?: AbortOptions,
): Promise<Uint8Array | undefined> {
  try {
    return await ipfs.blockGet(cid, { ...options, isOffline: true })
  } catch (err) {
    if (!isClusterError(err, 'CONTENT_NOT_HERE')) throw err
    return undefined
  }
}

export async function hasRoot(ipfs: Pick<IpfsPort, 'blockGet'>, cid: CidText, options: AbortOptions) {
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
