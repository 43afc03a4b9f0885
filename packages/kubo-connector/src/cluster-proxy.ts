/** The "daemon" may be the IPFS proxy of another cluster, which lists a pin as soon as it is committed. */

import type { IncomingHttpHeaders } from 'node:http'
import type { CidText } from '@cluster/interface'
import { isNotPinned } from './names.ts'
import { lookupPath } from './pin-ls.ts'
import { isFromClusterProxy, type KuboRpc, STORED_HEADER } from './rpc.ts'

/**
 * - `stored`: a peer of that cluster holds the pin.
 * - `pending`: one has queued it, or is pinning it. The proxy waits 10 seconds before it says so.
 * - `unpinned`: the pin is not in its pinset.
 * - `unknown`: the proxy is Go's, or the content is sharded there.
 */
type ProxiedPin = 'stored' | 'pending' | 'unpinned' | 'unknown'

/** Returns undefined if a real daemon answers. Throws IPFS_FAILED if the peers behind the proxy cannot pin the CID. */
export async function proxiedPin(
  rpc: KuboRpc,
  { cid, maxDepth }: { readonly cid: CidText; readonly maxDepth: number },
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<ProxiedPin | undefined> {
  const path = lookupPath(cid, maxDepth, { requiresStored: true })
  using deadline = rpc.deadline(path, timeoutMs, signal)
  let headers: IncomingHttpHeaders = {}
  const onHeaders = (received: IncomingHttpHeaders) => {
    headers = received
  }
  const isExpectedError = (message: string) => headers[STORED_HEADER] === 'pending' || isNotPinned(message)
  await rpc.bytes({ path, deadline, kind: 'long', onHeaders, isExpectedError })
  if (!isFromClusterProxy(headers)) return undefined
  const state = headers[STORED_HEADER]
  if (state === 'true') return 'stored'
  if (state === 'false') return 'unpinned'
  return state === 'pending' ? state : 'unknown'
}
