import { holderOfFolder } from '@cluster/runtime/lock'
import { type Finding, warn } from '../doctor/finding.ts'
import { clientOf } from '../status/own-client.ts'
import { hasAccounts } from './accounts-marker.ts'
import { hasSaved } from './exposed-backups.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 2.0.0, the secret admitted any peer, and no removal was recorded. */
export async function removedPeers({ config, folder, env }: UpgradedPeer): Promise<Finding | undefined> {
  if (config.consensus.raft === undefined) return undefined
  // Only a running peer can tell whether there are backups. If it does not answer, the check of the peers says so.
  const hasBackups = async () => holderOfFolder(folder) !== undefined && hasSaved(clientOf(config, { env }).client)
  if (!hasAccounts(config) && !(await hasBackups().catch(() => false))) return undefined
  return warn(
    'removals',
    'this cluster has backups or accounts. After the upgrade, once you remove a peer, that peer and new ones can no longer join with the secret and --bootstrap alone. Earlier removals do not count',
    'make scripts that add peers use `ipfs-cluster-ctl peers invite` and `daemon --join`. If a peer that you removed earlier still knows the secret, rotate it',
  )
}
