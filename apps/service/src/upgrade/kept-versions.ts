import type { RestClient } from '@cluster/rest-api/client'
import { type Finding, warn } from '../doctor/finding.ts'
import { allRequests } from './requests.ts'
import { askRunningPeer } from './running-peer.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

const EFFECT =
  'A lower --keep that would unpin versions will need a confirmation. A backup with the default policy will keep two more versions, and a policy without a count, such as 30d, up to six more'
const FIX =
  'upgrade ipfs-cluster-ctl first, add --yes to scripts that lower a policy, and leave room for those versions in the quotas'

/** Only a running peer can tell whether a name keeps several versions. */
export const keptVersions = async (peer: UpgradedPeer): Promise<Finding | undefined> =>
  peer.config.consensus.raft && askRunningPeer(peer, versionsFinding)

export async function versionsFinding(client: Pick<RestClient, 'requests'>): Promise<Finding | undefined> {
  for await (const { keep = 1 } of allRequests(client))
    if (keep > 1) return warn('versions', `this cluster has names that keep several versions. ${EFFECT}`, FIX)
  return undefined
}
