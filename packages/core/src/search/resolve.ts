import { type AbortOptions, type CidText, type Clock, ClusterError, type IpfsConnector } from '@cluster/interface'
import { Deadline } from '@cluster/runtime'
import { parentIn } from './mark.ts'

const RESOLVE_MS = 15_000

/**
 * Resolves a path. Only pins are searched for, and a path resolves before its pin exists, also for a dry run or an
 * unpin. Users of a node that searches would not expect that, so they are told instead of being kept waiting.
 */
export async function resolveWithoutSearch(
  { ipfs, clock }: { readonly ipfs: Pick<IpfsConnector, 'resolve' | 'canSearch'>; readonly clock: Clock },
  path: string,
  options?: AbortOptions,
): Promise<CidText> {
  const parent = ipfs.canSearch ? parentIn(path) : undefined
  if (parent === undefined) return ipfs.resolve(path, options)
  const expired = () =>
    new ClusterError('IPFS_FAILED', {
      why: `cannot resolve ${path}: no peer has sent its directories within ${RESOLVE_MS / 1_000} s, and the IPFS network is not searched for paths. Pin ${parent} first, or pin the CID at the end of the path`,
    })
  using deadline = new Deadline(clock, RESOLVE_MS, { ...options, expired })
  return await ipfs.resolve(path, { signal: deadline.signal })
}
