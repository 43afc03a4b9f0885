import type { AbortOptions, CidText } from '@cluster/interface'
import { ORPHANS_MAX } from '@cluster/peer-kit/rpc'
import type { Orphans } from './store.ts'

/** Waits for the peer's scan of IPFS, and returns up to `ORPHANS_MAX` of its orphans. */
export async function firstOrphans(orphans: Orphans | undefined, options: AbortOptions): Promise<CidText[]> {
  await orphans?.whenScanned(options)
  const cids: CidText[] = []
  for await (const cid of orphans?.list(options) ?? []) if (cids.push(cid) === ORPHANS_MAX) break
  return cids
}
