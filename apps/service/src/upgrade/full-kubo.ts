import { type Finding, warn } from '../doctor/finding.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 1.3.0, a missing `gc_when_full` meant true for Kubo too. */
export function fullKubo({ config: { informer, ipfs_connector } }: UpgradedPeer): Finding | undefined {
  const { ipfshttp } = ipfs_connector
  if (ipfshttp === undefined || ipfshttp.unpin_disable || informer.disk?.gc_when_full !== undefined) return undefined
  return warn(
    'garbage',
    "after the upgrade, this peer no longer deletes Kubo's unpinned blocks when it runs out of room",
    'if that Kubo has no unpinned content that you need, set informer.disk.gc_when_full to true. Otherwise set it to false',
  )
}
