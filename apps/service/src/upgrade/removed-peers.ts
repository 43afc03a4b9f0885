import { type Finding, warn } from '../doctor/finding.ts'
import { hasBackupsOrAccounts } from './has-backups.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 2.0.0, the secret admitted any peer, and no removal was recorded. */
export async function removedPeers(peer: UpgradedPeer): Promise<Finding | undefined> {
  if (!(await hasBackupsOrAccounts(peer))) return undefined
  return warn(
    'removals',
    'this cluster has backups or accounts. After the upgrade, once you remove a peer, that peer and new ones can no longer join with the secret and --bootstrap alone. Earlier removals do not count',
    'make scripts that add peers use `ipfs-cluster-ctl peers invite` and `daemon --join`. If a peer that you removed earlier still knows the secret, rotate it',
  )
}
