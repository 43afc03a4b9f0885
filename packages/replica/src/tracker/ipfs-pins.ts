import { type AbortOptions, type CidText, IpfsPinStatus, type Pin } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { CidSet } from '@cluster/pinset'
import { asError } from '@cluster/runtime'
import type { Operations } from './operations.ts'

/** All pins in IPFS. Pins that complete later are added, until `release` is called. */
export interface IpfsPins {
  /** Set if IPFS has failed to list its pins. The set is then meaningless. */
  readonly failure: Error | undefined
  has(pin: Pin): boolean
  release(): void
}

export async function listIpfsPins(
  { ipfs, operations }: { readonly ipfs: Pick<IpfsPort, 'pinLs'>; readonly operations: Operations },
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
